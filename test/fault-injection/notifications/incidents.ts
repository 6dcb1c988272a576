import { setTimeout as sleep } from 'node:timers/promises';
import { bootNodes, type ClusterStack, cutPower } from '../../lab/cluster-stack.ts';
import { EXPORTER_PATH } from '../../lab/exporter.ts';
import { runMayRebootOnNode } from '../../lab/may-reboot.ts';
import { pollUntil } from '../../lab/processes.ts';
import type { Scenario } from '../scheduler.ts';
import { createScenario, listFailures, type Measurement } from './scenario.ts';

/** The headings for the rows of the incident scenarios. */
export const INCIDENT_COLUMNS = [
  'incident',
  'lasts',
  'notifications',
  'sent after',
  'firing after the recovery',
];

/** Longer than the longest `group_wait`, a scrape and an evaluation. */
const OBSERVATION_SECONDS = 170;

/** A fault or planned work, from its start to the recovery. */
interface Incident {
  readonly name: string;
  readonly seconds: number;
  readonly maxNotifications: number;
  /** The lab's fence device resets no node, so it must not be used on one that is running. */
  readonly hasFencing?: boolean;
  begin(site: ClusterStack): unknown;
  end(site: ClusterStack): unknown;
}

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
  await site.pacemakers[0]?.stop();
  await site.exporters[0]?.stop('SIGTERM');
  await site.lab.node(1).stop();
  site.lab.setScrapesBlocked(1, true);
}

async function readStatus({ lab }: ClusterStack): Promise<string> {
  const variable = `STATE_DIRECTORY=${lab.node(2).stateDir}`;
  return (await lab.exec(2, 'env', [variable, EXPORTER_PATH, 'status'])).stdout;
}

const createIncidentScenario = (incident: Incident): Scenario<Measurement> =>
  createScenario(
    `incident: ${incident.name}, for ${incident.seconds} s`,
    incident.seconds + OBSERVATION_SECONDS,
    { pacemaker: true, ...(incident.hasFencing && { prepare: enableFencing }) },
    async ({ site, alertmanager }) => {
      const { name, seconds, maxNotifications } = incident;
      await incident.begin(site);
      const beganAtMs = Date.now();
      await sleep(60_000);
      console.log(`${name}, after a minute:\n${await readStatus(site)}`);
      await sleep(beganAtMs + 1000 * seconds - Date.now());
      await incident.end(site);
      const recoveredAtMs = Date.now();
      await sleep(1000 * OBSERVATION_SECONDS);

      const messages = alertmanager.listMessages('telegram');
      const late = alertmanager.delivered.filter(
        ({ status, receivedAtMs }) =>
          status === 'firing' && receivedAtMs > recoveredAtMs,
      );
      const times = messages.map(
        ({ receivedAtMs }) => `${Math.ceil((receivedAtMs - beganAtMs) / 1000)} s`,
      );
      return {
        row: [
          name,
          `${seconds} s`,
          `${messages.length}`,
          times.join(', ') || '-',
          `${late.length}`,
        ],
        messages: messages.map(({ fields }) => `${fields.text}`),
        failures: listFailures({
          [`more than ${maxNotifications} notifications`]:
            messages.length <= maxNotifications,
          'no notification': maxNotifications === 0 || messages.length > 0,
          'an alert fired after the recovery': late.length === 0,
          'the receivers got different numbers of messages':
            alertmanager.messages.length === 3 * messages.length,
        }),
      };
    },
  );

const FAULTS: readonly Pick<Incident, 'name' | 'hasFencing' | 'begin' | 'end'>[] = [
  {
    name: 'a node crashes and is fenced',
    hasFencing: true,
    begin: (site) => cutPower(site, 1),
    end: (site) => bootNodes(site, 1),
  },
  {
    name: 'a node is isolated',
    begin: ({ lab }) => lab.partition([1, 2], [3]),
    end: ({ lab }) => lab.heal(),
  },
  {
    name: 'two nodes lose power',
    begin: (site) => cutPower(site, 1, 3),
    end: (site) => bootNodes(site, 1, 3),
  },
];

/** An approved reboot, and three faults that end before and after the warnings' five minutes. */
export const incidentScenarios: readonly Scenario<Measurement>[] = [
  createIncidentScenario({
    name: 'an approved reboot',
    seconds: 480,
    maxNotifications: 0,
    hasFencing: true,
    begin: shutDownWithApproval,
    end: (site) => bootNodes(site, 1),
  }),
  ...FAULTS.flatMap((fault) =>
    [120, 480].map((seconds) =>
      createIncidentScenario({ ...fault, seconds, maxNotifications: 3 }),
    ),
  ),
];
