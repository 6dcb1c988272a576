import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Lab } from '../../test/lab/lab.ts';

/** Pacemaker's digest of an operation without parameters. Any other value causes a restart. */
const EMPTY_PARAMETERS_DIGEST = 'f2317cad3d54cec5d7d7aa7d0bf35cf8';
/** The digest of a monitor with the timeout of `renderMonitor()`. */
const MONITOR_DIGEST = '0e121d086272acfe9236910e5fe2e8cd';
const MONITOR_SECONDS = 60;
const TRANSITION_UUID = '00000000-0000-0000-0000-000000000000';

/** Renders the operations of a resource that has one monitor. */
export const renderMonitor = (id: string, intervalSeconds: number): string =>
  `<operations><op id="${id}-monitor" name="monitor" interval="${intervalSeconds}s" timeout="120s"/></operations>`;

/**
 * Adds the resources service1 to service`count` to a running Pacemaker, spread over all
 * nodes. Probing and starting them would take many minutes, so the same update records in
 * the CIB that they and their monitors are already running. An exporter sees no difference,
 * because Pacemaker records only the first result of a successful monitor.
 */
export async function addRunningResources(lab: Lab, count: number): Promise<void> {
  const numbers = Array.from({ length: count }, (_, index) => index + 1);
  const nodeStates = lab.nodes.map(({ nodeid }) => {
    const history = numbers.map((number) =>
      renderHistory(number, (number % lab.nodes.length) + 1 === nodeid),
    );
    return `<node_state id="${nodeid}"><lrm id="${nodeid}"><lrm_resources>${history.join('')}</lrm_resources></lrm></node_state>`;
  });
  const primitives = numbers.map(
    (number) =>
      `<primitive ${renderAgent(number)}>${renderMonitor(`service${number}`, MONITOR_SECONDS)}</primitive>`,
  );
  const file = join(lab.node(1).runDir, 'resources.xml');
  writeFileSync(
    file,
    `<cib><configuration><resources>${primitives.join('')}</resources>
<rsc_defaults><meta_attributes id="defaults"><nvpair id="stickiness" name="resource-stickiness" value="1000"/></meta_attributes></rsc_defaults>
</configuration><status>${nodeStates.join('')}</status></cib>`,
  );
  const args = ['--modify', '--allow-create', '--timeout=240', '--xml-file', file];
  const { code, stderr } = await lab.exec(1, 'cibadmin', args);
  if (code !== 0) throw new Error(`Cannot add the resources: ${stderr}`);
}

const renderAgent = (number: number): string =>
  `id="service${number}" class="ocf" provider="pacemaker" type="Dummy"`;

/** Renders a successful start and monitor, or a probe that found the resource not running. */
function renderHistory(number: number, isRunning: boolean): string {
  const anHourAgo = Math.floor(Date.now() / 1000) - 3600;
  const render = (operation: string, intervalMs: number, code: number): string => {
    const operationKey = `service${number}_${operation}_${intervalMs}`;
    const [id, callId, digest] = intervalMs
      ? [operationKey, 2 * number + 101, MONITOR_DIGEST]
      : [`service${number}_last_0`, 2 * number + 100, EMPTY_PARAMETERS_DIGEST];
    const key = `${callId}:1:${code}:${TRANSITION_UUID}`;
    return `<lrm_rsc_op id="${id}"
 operation_key="${operationKey}" operation="${operation}" interval="${intervalMs}" call-id="${callId}"
 transition-key="${key}" transition-magic="0:${code};${key}" rc-code="${code}" op-status="0"
 last-rc-change="${anHourAgo}" exec-time="10" queue-time="0" op-digest="${digest}"/>`;
  };
  const operations = isRunning
    ? render('start', 0, 0) + render('monitor', 1000 * MONITOR_SECONDS, 0)
    : render('monitor', 0, 7);
  return `<lrm_resource ${renderAgent(number)}>${operations}</lrm_resource>`;
}
