import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Lab } from '../../test/lab/lab.ts';

/** Pacemaker's digest of an operation without parameters. Any other value causes a restart. */
const EMPTY_PARAMETERS_DIGEST = 'f2317cad3d54cec5d7d7aa7d0bf35cf8';
const TRANSITION_UUID = '00000000-0000-0000-0000-000000000000';

/**
 * Adds the resources service1 to service`count` to a running Pacemaker, spread over all
 * nodes. Probing and starting them would take many minutes, so the same update records in
 * the CIB that they are already running. They have no monitor that would find out otherwise.
 */
export async function addRunningResources(lab: Lab, count: number): Promise<void> {
  const numbers = Array.from({ length: count }, (_, index) => index + 1);
  const nodeStates = lab.nodes.map(({ nodeid }) => {
    const history = numbers.map((number) =>
      renderHistory(number, (number % lab.nodes.length) + 1 === nodeid),
    );
    return `<node_state id="${nodeid}"><lrm id="${nodeid}"><lrm_resources>${history.join('')}</lrm_resources></lrm></node_state>`;
  });
  const primitives = numbers.map((number) => `<primitive ${renderAgent(number)}/>`);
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

/** Renders a successful start, or a probe that found the resource not running. */
function renderHistory(number: number, isRunning: boolean): string {
  const [operation, code] = isRunning ? ['start', 0] : ['monitor', 7];
  const key = `${number}:1:${code}:${TRANSITION_UUID}`;
  const anHourAgo = Math.floor(Date.now() / 1000) - 3600;
  return `<lrm_resource ${renderAgent(number)}><lrm_rsc_op id="service${number}_last_0"
 operation_key="service${number}_${operation}_0" operation="${operation}" interval="0" call-id="${number + 100}"
 transition-key="${key}" transition-magic="0:${code};${key}" rc-code="${code}" op-status="0"
 last-rc-change="${anHourAgo}" exec-time="10" queue-time="0" op-digest="${EMPTY_PARAMETERS_DIGEST}"/></lrm_resource>`;
}
