import { setTimeout as sleep } from 'node:timers/promises';
import { bootNodes, type ClusterStack, cutPower } from '../../lab/cluster-stack.ts';
import { Exporter } from '../../lab/exporter.ts';
import { runMayRebootOnNode } from '../../lab/may-reboot.ts';
import { pollUntil } from '../../lab/processes.ts';
import type { ClusterSetup } from '../monitored-cluster.ts';
import type { Scenario } from '../scheduler.ts';
import { createScenario, listFailures, type Measurement } from './scenario.ts';

/** Longer than a scrape, an evaluation, the `group_wait` and the short delays of the checks. */
const OBSERVATION_SECONDS = 75;

/** A fault or planned work, from its start to the recovery. */
interface Incident {
  readonly name: string;
  /** The time between `begin` and `end`. */
  readonly seconds: number;
  /** What a message must say before the recovery. Planned work has none, and sends nothing. */
  readonly message?: RegExp;
  readonly setup?: ClusterSetup;
  begin(site: ClusterStack): unknown;
  end?(site: ClusterStack): unknown;
}

/** The lab's fence device resets no node, so it must not be used on one that is running. */
async function enableFencing({ run }: ClusterStack): Promise<void> {
  await run(
    1,
    `cibadmin --create --scope resources --xml-text '<primitive id="fence" class="stonith" type="fence_legacy"><instance_attributes id="f"><nvpair id="f-hosts" name="pcmk_host_list" value="node1 node2 node3"/></instance_attributes></primitive>'`,
    'crm_attribute --name stonith-enabled --update true',
  );
}

async function shutDownWithApproval(site: ClusterStack): Promise<void> {
  let answer = '';
  const isApproved = async (): Promise<boolean> => {
    answer = await runMayRebootOnNode(site.lab, 1);
    return answer.startsWith('0 ');
  };
  if (!(await pollUntil(isApproved, 120_000, 5_000))) throw new Error(answer);
  await shutDown(site, 1);
}

async function shutDown(site: ClusterStack, nodeid: number): Promise<void> {
  await site.pacemakers[nodeid - 1]?.stop();
  await site.exporters[nodeid - 1]?.stop('SIGTERM');
  await site.lab.node(nodeid).stop();
  site.lab.setScrapesBlocked(nodeid, true);
}

function startExporter(
  { lab, exporters, createExporterOptions }: ClusterStack,
  nodeid: number,
): void {
  lab.setScrapesBlocked(nodeid, false);
  exporters[nodeid - 1] = new Exporter(lab, nodeid, createExporterOptions(lab, nodeid));
}

async function editConfig(
  { lab, run }: ClusterStack,
  nodeids: number[],
  edit: (text: string) => string,
): Promise<void> {
  for (const nodeid of nodeids) lab.node(nodeid).configure(edit);
  await run(1, 'corosync-cfgtool -R');
}

const setConfigVersion = (version: number) => (text: string) =>
  text.replace(
    /totem \{\n(.*config_version.*\n)?/,
    `totem {\n  config_version: ${version}\n`,
  );

const createIncidentScenario = (incident: Incident): Scenario<Measurement> =>
  createScenario(
    `incident: ${incident.name}`,
    incident.seconds + OBSERVATION_SECONDS,
    incident.setup ?? {},
    async ({ site, alertmanager }) => {
      const { seconds, message } = incident;
      await incident.begin(site);
      await sleep(1000 * seconds);
      const duringFault = alertmanager.listMessages('telegram');
      alertmanager.allowAllClear();
      await incident.end?.(site);
      await sleep(1000 * OBSERVATION_SECONDS);
      const lastText = `${alertmanager.listMessages('telegram').at(-1)?.fields.text}`;
      return {
        failures: listFailures(
          message
            ? {
                [`no message matches ${message}`]: duringFault.some(({ fields }) =>
                  message.test(`${fields.text}`),
                ),
                'the last message after the recovery is critical':
                  !lastText.startsWith('[CRITICAL]'),
              }
            : {
                'planned work sent a notification': alertmanager.messages.length === 0,
              },
        ),
      };
    },
  );

const WITH_FENCING: ClusterSetup = { pacemaker: true, prepare: enableFencing };

const PLANNED_WORK: readonly Incident[] = [
  {
    name: 'an approved reboot of seven minutes',
    seconds: 420,
    setup: WITH_FENCING,
    begin: shutDownWithApproval,
    end: (site) => bootNodes(site, 1),
  },
  {
    name: 'an approved reboot, after which Corosync starts late',
    seconds: 330,
    begin: shutDownWithApproval,
    async end(site) {
      site.lab.node(1).reboot();
      startExporter(site, 1);
      await sleep(60_000);
      await site.lab.node(1).start();
    },
  },
  {
    name: 'a quick plain reboot',
    seconds: 90,
    begin: (site) => shutDown(site, 3),
    end: (site) => bootNodes(site, 3),
  },
  {
    name: 'an upgrade of the exporters',
    seconds: 0,
    setup: { releases: ['0.8.0', '0.8.0', '0.8.0'] },
    async begin(site) {
      for (const exporter of site.exporters) {
        await exporter.stop('SIGTERM');
        startExporter(site, exporter.nodeid);
        await sleep(20_000);
      }
    },
  },
  {
    name: 'a node is removed, and added again',
    seconds: 150,
    async begin(site) {
      await shutDown(site, 3);
      await editConfig(site, [1, 2], (text) =>
        text.replace(/ {2}node \{\s+nodeid: 3[^}]*\}/, (node) =>
          node.replace(/^/gm, '#'),
        ),
      );
    },
    async end(site) {
      await editConfig(site, [1, 2], (text) => text.replace(/^#/gm, ''));
      await sleep(30_000);
      await bootNodes(site, 3);
    },
  },
];

/** A fault of six minutes outlasts the delay of the warnings, which then take over. */
const FAULTS: readonly Incident[] = [
  {
    name: 'a node crashes and is fenced',
    seconds: 360,
    message: /node1 left the cluster/,
    setup: WITH_FENCING,
    begin: (site) => cutPower(site, 1),
    end: (site) => bootNodes(site, 1),
  },
  {
    name: 'a node is isolated',
    seconds: 360,
    message: /node3 has no quorum/,
    begin: ({ lab }) => lab.partition([1, 2], [3]),
    end: ({ lab }) => lab.heal(),
  },
  {
    name: 'an isolated Proxmox VE node is reset by its watchdog',
    seconds: 90,
    message: /node2 has no quorum\n.*watchdog/,
    setup: { proxmox: true },
    async begin(site) {
      site.lab.partition([1, 3], [2]);
      await sleep(66_000);
      await cutPower(site, 2);
      site.lab.heal();
    },
    end: (site) => bootNodes(site, 2),
  },
  {
    name: 'Corosync exits at boot over an outdated corosync.conf',
    seconds: 100,
    message: /^\[CRITICAL\].* Corosync on node3/,
    async begin(site) {
      await editConfig(site, [1, 2, 3], setConfigVersion(1));
      await shutDown(site, 3);
      await editConfig(site, [1, 2], setConfigVersion(2));
      site.lab.node(3).reboot();
      await site.lab.exec(3, 'timeout', ['60', 'corosync', '-f']);
      startExporter(site, 3);
    },
    end({ lab }) {
      lab.node(3).configure(setConfigVersion(2));
      return lab.node(3).start();
    },
  },
  {
    name: 'two nodes lose power, and return in turn',
    seconds: 120,
    message: /quorum lost/,
    async begin(site) {
      await cutPower(site, 1, 3);
      await sleep(90_000);
      await bootNodes(site, 1);
    },
    end: (site) => bootNodes(site, 3),
  },
  {
    name: 'all nodes lose power, and two return together',
    seconds: 90,
    message: /node3 is offline/,
    async begin(site) {
      await cutPower(site, 1, 2, 3);
      await sleep(110_000);
      await bootNodes(site, 1, 2);
    },
    end: (site) => bootNodes(site, 3),
  },
  {
    name: 'all nodes lose power, and return in turn',
    seconds: 120,
    message: /quorum lost/,
    async begin(site) {
      await cutPower(site, 1, 2, 3);
      for (const nodeid of [1, 2]) {
        await sleep(100_000);
        await bootNodes(site, nodeid);
      }
    },
    end: (site) => bootNodes(site, 3),
  },
];

/** Planned work, and faults during which one alert takes over from another. */
export const incidentScenarios: readonly Scenario<Measurement>[] = [
  ...PLANNED_WORK,
  ...FAULTS,
].map(createIncidentScenario);
