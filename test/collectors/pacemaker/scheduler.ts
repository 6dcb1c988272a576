import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import {
  lossesIn,
  type Prediction,
} from '../../../exporter/collectors/pacemaker/failover.ts';
import { parseStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import {
  readFindings,
  readReasons,
} from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import { managerOf } from '../../../exporter/collectors/pacemaker/services.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import type { ResourceManager } from '../../../exporter/model/service.ts';
import { translated } from '../../lab/pacemaker-release.ts';
import { tempDir } from '../../support/temp-dir.ts';

export type Values = Readonly<Record<string, string | number>>;

interface Configuration {
  readonly options?: Values;
  readonly resources: string;
  readonly constraints?: string;
  /** Attributes of each node, by its id. */
  readonly attributes?: Readonly<Record<number, Values>>;
  readonly capacity?: Values;
  readonly defaults?: Values | undefined;
  readonly tickets?: string;
  readonly nodes?: number;
}

const block = (tag: string, owner: string, values: Values = {}): string => {
  const id = `${owner}-${tag}`;
  const pairs = Object.entries(values).map(
    ([name, value], i) => `<nvpair id="${id}-${i}" name="${name}" value="${value}"/>`,
  );
  return pairs.length > 0 ? `<${tag} id="${id}">${pairs.join('')}</${tag}>` : '';
};

interface Parts {
  readonly type?: string;
  readonly meta?: Values;
  readonly parameters?: Values;
  readonly needs?: Values;
  readonly operations?: string;
}

const monitor = '<op id="ID-monitor" name="monitor" interval="10s"/>';

/** A resource with a monitor. */
export function primitive(id: string, parts: Parts = {}): string {
  const { type = 'Dummy', meta, parameters, needs, operations = monitor } = parts;
  const agent = type.startsWith('fence_')
    ? `class="stonith" type="${type}"`
    : `class="ocf" provider="pacemaker" type="${type}"`;
  return `<primitive id="${id}" ${agent}>${block('instance_attributes', id, parameters)}
    ${block('meta_attributes', id, meta)}${block('utilization', id, needs)}
    <operations>${operations.replaceAll('ID', id)}</operations></primitive>`;
}

export const group = (id: string, ...members: readonly string[]): string =>
  `<group id="${id}">${members.join('')}</group>`;

export const clone = (id: string, member: string, meta: Values = {}): string =>
  `<clone id="${id}">${block('meta_attributes', id, meta)}${member}</clone>`;

const cibOf = ({ nodes = 2, ...parts }: Configuration): string => {
  const ids = Array.from({ length: nodes }, (_, i) => i + 1);
  const nodeOf = (id: number) => `<node id="${id}" uname="node${id}">
    ${block('instance_attributes', `node${id}`, parts.attributes?.[id])}
    ${block('utilization', `node${id}`, parts.capacity)}</node>`;
  const stateOf = (id: number) =>
    `<node_state id="${id}" uname="node${id}" in_ccm="true" crmd="online" join="member" expected="member"/>`;
  const options = { 'stonith-enabled': 'false', ...parts.options };
  return `<cib crm_feature_set="3.16.0" validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config>${block('cluster_property_set', 'options', options)}</crm_config>
<nodes>${ids.map(nodeOf).join('')}</nodes><resources>${parts.resources}</resources>
<constraints>${parts.constraints ?? ''}</constraints>
<rsc_defaults>${block('meta_attributes', 'defaults', parts.defaults)}</rsc_defaults></configuration>
<status>${ids.map(stateOf).join('')}<tickets>${parts.tickets ?? ''}</tickets></status></cib>`;
};

const sections =
  'summary,options,nodes,resources,attributes,bans,tickets,failures,failcounts,operations';

/** Runs one step of pacemaker-status on the files in the working directory. */
const HELPER_STEP = resolve('test/helpers/run_pacemaker_step.py');

/**
 * A cluster in a file, on which Pacemaker's scheduler does what it would do on a real
 * one. No service runs.
 */
export class Scheduler {
  readonly #folder = mkdtempSync(join(tempDir, 'cluster-'));
  readonly #file = join(this.#folder, 'cib.xml');

  /** `faults` are results of operations, as crm_simulate(8) takes them. */
  constructor(configuration: Configuration, ...faults: readonly string[]) {
    writeFileSync(this.#file, translated(cibOf(configuration)));
    this.settle(...faults.map((fault) => `--op-fail=${fault}`));
  }

  /** Does what Pacemaker wants to, until nothing is left. */
  settle(...options: readonly string[]): void {
    const next = join(this.#folder, 'next.xml');
    for (const more of [options, [], []]) {
      this.#simulate(this.#file, ...more, `--save-output=${next}`);
      renameSync(next, this.#file);
    }
  }

  /** What Pacemaker would do next, such as "Move vip ( node1 -> node2 )". */
  next(...options: readonly string[]): string[] {
    const actions =
      /^ +\* (Start|Stop|Move|Restart|Recover|Promote|Demote|Fence) .*(?<!blocked\)?)$/gm;
    return Array.from(
      this.#simulate(this.#file, ...options).matchAll(actions),
      ([line]) => line.replace('*', '').replace(/\s+/g, ' ').trim(),
    );
  }

  /** Runs a command of Pacemaker on the file. */
  type(command: string): void {
    // A file has no agents that could be asked again.
    if (/--(cleanup|refresh)/.test(command)) return this.#forgetFailures();
    const { status, stderr } = this.#run('sh', ['-c', command]);
    if (status !== 0) throw new Error(`${command}\n${stderr}`);
  }

  /** The resource has failed too often on the node. */
  fail(resource: string, node: string): void {
    const name = `fail-count-${resource}#start_0`;
    this.type(
      `crm_attribute --lifetime reboot --node ${node} --name '${name}' --update INFINITY`,
    );
  }

  #forgetFailures(): void {
    const failures =
      /<nvpair [^>]* name="(fail-count|last-failure)-[^>]*>|<lrm_rsc_op id="[^"]*_last_failure_0"[^>]*>/g;
    const text = readFileSync(this.#file, 'utf8').replace(failures, '');
    // What was not installed is now, and does not run.
    writeFileSync(this.#file, text.replaceAll('rc-code="5"', 'rc-code="7"'));
  }

  /** What the exporter says: each node has one. */
  manager(): ResourceManager {
    const state = this.state();
    const predictions = new Map(
      state.nodes
        .filter(({ online }) => online)
        .map(({ id, name }) => [id, this.#without(name)]),
    );
    const manager = managerOf(state, (id) => {
      const prediction = predictions.get(id);
      const losses = prediction && lossesIn(state, prediction);
      return {
        notReady: losses?.flatMap(({ resources }) => resources),
        losses,
      };
    });
    // These clusters have no fence device.
    const problems = manager.problems.filter(({ what }) => what !== 'does not fence');
    return { ...manager, problems };
  }

  /** What the exporter knows. */
  state(): PacemakerState {
    const reasons = this.#search('explain');
    const status = readFileSync(join(this.#folder, 'status.xml'), 'utf8');
    const filtered = this.#call('configuration');
    return parseStatus(status, filtered, undefined, reasons) as PacemakerState;
  }

  /** What only a shutdown of the node takes away. */
  stoppedWith(node: string): string[] {
    return readFindings(this.#search('stops', node)).map(({ resource }) => resource);
  }

  #without(node: string): Prediction {
    return { node, reasons: readReasons(this.#search('explain', node)), quorate: true };
  }

  /** As pacemaker-status does it. */
  #search(question: 'explain' | 'stops', without = ''): string {
    const show = `crm_mon --output-as=xml --inactive --exclude=all --include=${sections}`;
    this.#run('sh', ['-c', `${show} >status.xml`]);
    return this.#call(question, without);
  }

  #call(...args: readonly string[]): string {
    const { status, stdout, stderr } = this.#run('python3', [HELPER_STEP, ...args]);
    if (status !== 0) throw new Error(stderr);
    return stdout;
  }

  #simulate(file: string, ...options: readonly string[]): string {
    return this.#run('crm_simulate', [`--xml-file=${file}`, '--simulate', ...options])
      .stdout;
  }

  #run(command: string, args: readonly string[], file = this.#file) {
    const env = { ...process.env, CIB_file: file, CIB_shadow_dir: this.#folder };
    return spawnSync(command, args, { cwd: this.#folder, env, encoding: 'utf8' });
  }
}
