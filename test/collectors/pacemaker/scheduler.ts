import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import {
  parseRebootSimulation,
  parseSimulatedObstacles,
  parseSimulatedResourceRisks,
} from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import { findFailoverBlockers } from '../../../exporter/collectors/pacemaker/services/failover.ts';
import type {
  PacemakerState,
  RebootSimulation,
} from '../../../exporter/collectors/pacemaker/state.ts';
import type {
  FailoverBlocker,
  HaServiceStatus,
} from '../../../exporter/model/service.ts';
import { adaptToInstalledPacemaker } from '../../lab/pacemaker-release.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { type Assessment, assess, findStatus } from './assess.ts';

/** The name-value pairs of an attribute set in the CIB. */
export type Attributes = Readonly<Record<string, string | number>>;

interface ClusterDefinition {
  readonly options?: Attributes;
  readonly resources: string;
  readonly constraints?: string;
  /** The node attributes by node ID. */
  readonly attributes?: Readonly<Record<number, Attributes>>;
  readonly capacity?: Attributes;
  readonly defaults?: Attributes | undefined;
  readonly tickets?: string;
  readonly nodes?: number;
}

const buildAttributeSet = (
  tag: string,
  owner: string,
  values: Attributes = {},
): string => {
  const id = `${owner}-${tag}`;
  const pairs = Object.entries(values).map(
    ([name, value], i) => `<nvpair id="${id}-${i}" name="${name}" value="${value}"/>`,
  );
  return pairs.length > 0 ? `<${tag} id="${id}">${pairs.join('')}</${tag}>` : '';
};

interface PrimitiveOptions {
  readonly type?: string;
  readonly meta?: Attributes;
  readonly parameters?: Attributes;
  readonly utilization?: Attributes;
  readonly operations?: string;
}

const monitor = '<op id="ID-monitor" name="monitor" interval="10s"/>';

/** Builds the XML of a primitive resource, by default a Dummy with a recurring monitor. */
export function primitive(id: string, parts: PrimitiveOptions = {}): string {
  const { type = 'Dummy', meta, parameters, utilization, operations = monitor } = parts;
  const agent = type.startsWith('fence_')
    ? `class="stonith" type="${type}"`
    : `class="ocf" provider="pacemaker" type="${type}"`;
  return `<primitive id="${id}" ${agent}>${buildAttributeSet('instance_attributes', id, parameters)}
    ${buildAttributeSet('meta_attributes', id, meta)}${buildAttributeSet('utilization', id, utilization)}
    <operations>${operations.replaceAll('ID', id)}</operations></primitive>`;
}

/** Builds the XML of a resource group. */
export const group = (id: string, ...members: readonly string[]): string =>
  `<group id="${id}">${members.join('')}</group>`;

/** Builds the XML of a clone of a primitive or a group. */
export const clone = (id: string, member: string, meta: Attributes = {}): string =>
  `<clone id="${id}">${buildAttributeSet('meta_attributes', id, meta)}${member}</clone>`;

const buildCib = ({ nodes = 2, ...parts }: ClusterDefinition): string => {
  const ids = Array.from({ length: nodes }, (_, i) => i + 1);
  const buildNode = (id: number) => `<node id="${id}" uname="node${id}">
    ${buildAttributeSet('instance_attributes', `node${id}`, parts.attributes?.[id])}
    ${buildAttributeSet('utilization', `node${id}`, parts.capacity)}</node>`;
  const buildNodeState = (id: number) =>
    `<node_state id="${id}" uname="node${id}" in_ccm="true" crmd="online" join="member" expected="member"/>`;
  const options = { 'stonith-enabled': 'false', ...parts.options };
  return `<cib crm_feature_set="3.16.0" validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config>${buildAttributeSet('cluster_property_set', 'options', options)}</crm_config>
<nodes>${ids.map(buildNode).join('')}</nodes><resources>${parts.resources}</resources>
<constraints>${parts.constraints ?? ''}</constraints>
<rsc_defaults>${buildAttributeSet('meta_attributes', 'defaults', parts.defaults)}</rsc_defaults></configuration>
<status>${ids.map(buildNodeState).join('')}<tickets>${parts.tickets ?? ''}</tickets></status></cib>`;
};

const sections =
  'summary,options,nodes,resources,attributes,bans,tickets,failures,failcounts,operations';

/** The interpreter itself. A wrapper, such as that of pyenv, takes longer than most steps. */
const PYTHON = execFileSync('python3', ['-c', 'import sys; print(sys.executable)'], {
  encoding: 'utf8',
}).trim();

/** Runs one step of pacemaker-status on the files in the working directory. */
const HELPER_STEP = resolve('test/helpers/run_pacemaker_step.py');

/**
 * A simulated cluster: a CIB file on which Pacemaker's real scheduler and tools operate. No
 * resource agent runs.
 */
export class Scheduler {
  readonly #directory = mkdtempSync(join(tempDir, 'cluster-'));
  readonly #file = join(this.#directory, 'cib.xml');

  /** `faults` are operation results in the syntax of `crm_simulate --op-fail`. */
  constructor(configuration: ClusterDefinition, ...faults: readonly string[]) {
    writeFileSync(this.#file, adaptToInstalledPacemaker(buildCib(configuration)));
    this.settle(...faults.map((fault) => `--op-fail=${fault}`));
  }

  /** Executes the pending transitions. `options` are passed to crm_simulate for the first one. */
  settle(...options: readonly string[]): void {
    const next = join(this.#directory, 'next.xml');
    for (const more of [options, [], []]) {
      this.#simulate(this.#file, ...more, `--save-output=${next}`);
      renameSync(next, this.#file);
    }
  }

  /** Lists the actions of the next transition, such as "Move vip ( node1 -> node2 )". */
  listNextActions(...options: readonly string[]): string[] {
    const actions =
      /^ +\* (Start|Stop|Move|Restart|Recover|Promote|Demote|Fence) .*(?<!blocked\)?)$/gm;
    return Array.from(
      this.#simulate(this.#file, ...options).matchAll(actions),
      ([line]) => line.replace('*', '').replace(/\s+/g, ' ').trim(),
    );
  }

  /** Runs a shell command whose Pacemaker tools operate on the file. */
  runCommand(command: string): string {
    // There are no agents to probe, so a cleanup or refresh is imitated.
    if (/--(cleanup|refresh)/.test(command)) {
      this.#clearFailures();
      return '';
    }
    const { status, stdout, stderr } = this.#run('sh', ['-c', command]);
    if (status !== 0) throw new Error(`${command}\n${stderr}`);
    return stdout;
  }

  /** Sets the fail count of a resource on a node to INFINITY. */
  exceedFailCount(resource: string, node: string): void {
    const name = `fail-count-${resource}#start_0`;
    this.runCommand(
      `crm_attribute --lifetime reboot --node ${node} --name '${name}' --update INFINITY`,
    );
  }

  #clearFailures(): void {
    const failures =
      /<nvpair [^>]* name="(fail-count|last-failure)-[^>]*>|<lrm_rsc_op id="[^"]*_last_failure_0"[^>]*>/g;
    const text = readFileSync(this.#file, 'utf8').replace(failures, '');
    // The result "not installed" becomes "not running".
    writeFileSync(this.#file, text.replaceAll('rc-code="5"', 'rc-code="7"'));
  }

  /** Returns the services and problems as a cluster with an exporter on each node reports them. */
  assess(): Assessment {
    const state = this.readState();
    const { services, problems } = assess(state, (node) => {
      if (!state.nodes.some(({ name, online }) => name === node && online)) return {};
      const losses = this.findFailoverBlockers(node, state);
      return {
        blockedResources: losses.flatMap(({ resources }) => resources),
        failoverBlockers: losses,
      };
    });
    // Most of these clusters have no fence device.
    return {
      services,
      problems: problems.filter(({ check }) => check.id !== 'PacemakerFencingDisabled'),
    };
  }

  /** Returns why the resources on a node could not fail over. */
  findFailoverBlockers(node: string, state = this.readState()): FailoverBlocker[] {
    const causes = parseSimulatedObstacles(this.#search('explain', node));
    return findFailoverBlockers(state, { node, causes, quorate: true });
  }

  /** Returns the status of one service. */
  getStatus(service: string): HaServiceStatus | undefined {
    return findStatus(this.assess(), service);
  }

  /** Returns the snapshot that the exporter would read. */
  readState(): PacemakerState {
    const reasons = this.#search('explain');
    const status = readFileSync(join(this.#directory, 'status.xml'), 'utf8');
    const filtered = this.#runHelper('configuration');
    return parsePacemakerStatus(status, filtered, undefined, reasons) as PacemakerState;
  }

  /** Lists the resources that a clean shutdown of the node would stop, unlike its failure. */
  listStoppedByShutdown(node: string): string[] {
    return parseSimulatedResourceRisks(this.#search('stops', node)).map(
      ({ resource }) => resource,
    );
  }

  /** Returns the result of a node's simulated reboot. */
  simulateReboot(node: string): RebootSimulation | undefined {
    return parseRebootSimulation(this.#search('proof', node));
  }

  /** Lists the risks of a node's simulated reboot, such as "stops db". */
  listRebootRisks(node: string): string[] | undefined {
    return this.simulateReboot(node)?.risks.map(
      ({ kind, resource }) => `${kind} ${resource}`,
    );
  }

  /** Runs the helper's search, optionally for the failure of a node. */
  #search(step: 'explain' | 'stops' | 'proof', failedNode = ''): string {
    const show = `crm_mon --output-as=xml --inactive --exclude=all --include=${sections}`;
    this.#run('sh', ['-c', `${show} >status.xml`]);
    return this.#runHelper(step, failedNode);
  }

  #runHelper(...args: readonly string[]): string {
    const { status, stdout, stderr } = this.#run(PYTHON, [HELPER_STEP, ...args]);
    if (status !== 0) throw new Error(stderr);
    return stdout;
  }

  #simulate(file: string, ...options: readonly string[]): string {
    return this.#run('crm_simulate', [`--xml-file=${file}`, '--simulate', ...options])
      .stdout;
  }

  #run(command: string, args: readonly string[], file = this.#file) {
    const env = { ...process.env, CIB_file: file, CIB_shadow_dir: this.#directory };
    return spawnSync(command, args, { cwd: this.#directory, env, encoding: 'utf8' });
  }
}
