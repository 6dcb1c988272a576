import type { Lab } from '../../test/lab/lab.ts';
import { Pacemaker } from '../../test/lab/pacemaker.ts';
import { pollUntil } from '../../test/lab/processes.ts';

export const RESOURCE_COUNT = 500;
/** The resources that prefer the last node, and so move twice with each flap. */
export const MOVING_RESOURCE_COUNT = 20;

const OPTIONS = {
  'stonith-enabled': 'false',
  // All nodes share one machine, so Pacemaker would throttle itself for the load of the others.
  'load-threshold': '10000%',
  'node-action-limit': '20',
  'dc-deadtime': '5s',
};

/** Starts Pacemaker on all nodes, and waits until all resources are running. */
export async function startPacemakerWithManyResources(lab: Lab): Promise<void> {
  for (const { nodeid } of lab.nodes) new Pacemaker(lab, nodeid, renderCib(lab));
  await waitUntilPacemakerIsIdle(lab);
}

/** Waits until all nodes are online, all resources are running, and no transition is active. */
export async function waitUntilPacemakerIsIdle(lab: Lab): Promise<void> {
  const isIdle = async (): Promise<boolean> => {
    const command = 'crmadmin --status "$(crmadmin --dc_lookup --quiet)"';
    const controller = await lab.exec(1, 'timeout', ['10', 'sh', '-c', command]);
    if (!controller.stdout.includes('S_IDLE')) return false;
    const { stdout } = await lab.exec(1, 'crm_mon', ['--output-as=xml']);
    return (
      stdout.match(/<resource [^>]*role="Started"/g)?.length === RESOURCE_COUNT &&
      stdout.match(/<node [^>]* online="true"/g)?.length === lab.nodes.length
    );
  };
  if (!(await pollUntil(isIdle, 600_000, 2_000)))
    throw new Error(`${lab.name}: Pacemaker did not start all resources`);
}

/**
 * Each result of an operation makes every node update its CIB, which is what costs CPU time.
 * So the resources have no monitors and no probes, and pending operations are not recorded.
 */
function renderCib({ nodes }: Lab): string {
  const last = nodes.at(-1)?.name;
  const options = Object.entries(OPTIONS).map(
    ([name, value]) => `<nvpair id="${name}" name="${name}" value="${value}"/>`,
  );
  const primitives = Array.from({ length: RESOURCE_COUNT }, (_, index) => {
    const id = `${index < MOVING_RESOURCE_COUNT ? 'moving' : 'service'}${index + 1}`;
    return `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"/>`;
  });
  const renderLocation = (prefix: string, node: string, score: number): string =>
    `<rsc_location id="${prefix}-${node}" rsc-pattern="^${prefix}" node="${node}" score="${score}" resource-discovery="never"/>`;
  const locations = nodes.flatMap(({ name }) => [
    renderLocation('moving', name, name === last ? 1000 : 10),
    renderLocation('service', name, name === last ? 1 : 10),
  ]);
  return `<cib validate-with="pacemaker-3.0" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="options">${options.join('')}</cluster_property_set></crm_config>
<nodes>${nodes.map(({ nodeid, name }) => `<node id="${nodeid}" uname="${name}"/>`).join('')}</nodes>
<resources>${primitives.join('')}</resources>
<constraints>${locations.join('')}</constraints>
<rsc_defaults><meta_attributes id="resource-defaults"><nvpair id="stickiness" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults>
<op_defaults><meta_attributes id="operation-defaults"><nvpair id="pending" name="record-pending" value="false"/><nvpair id="timeout" name="timeout" value="120s"/></meta_attributes></op_defaults>
</configuration><status/></cib>`;
}
