import { setTimeout as sleep } from 'node:timers/promises';
import type { Lab } from '../../test/lab/lab.ts';
import { Pacemaker } from '../../test/lab/pacemaker.ts';
import { pollUntil } from '../../test/lab/processes.ts';
import { addRunningResources, renderMonitor } from './many-resources.ts';

const renderPrimitive = (id: string): string =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy">${renderMonitor(id, 10)}</primitive>`;

/** The resources that Pacemaker starts itself. Any further ones get a generated history. */
export const RESOURCES_IN_CIB = 10;
// All nodes share one machine, whose load must not make Pacemaker throttle itself.
const CIB = `<cib validate-with="pacemaker-3.7" admin_epoch="1" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="options">
  <nvpair id="deadtime" name="dc-deadtime" value="5s"/>
  <nvpair id="load" name="load-threshold" value="100000%"/>
  <nvpair id="startup" name="startup-fencing" value="false"/>
</cluster_property_set></crm_config>
<nodes/>
<resources>
  <primitive id="fence" class="stonith" type="fence_legacy"><instance_attributes id="fence-options">
    <nvpair id="hosts" name="pcmk_host_list" value="node1 node2 node3"/>
  </instance_attributes>${renderMonitor('fence', 60)}</primitive>
  <clone id="db-clone">
    <meta_attributes id="db-options"><nvpair id="promotable" name="promotable" value="true"/></meta_attributes>
    <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"><operations>
      <op id="db-primary" name="monitor" role="Promoted" interval="9s" timeout="120s"/>
      <op id="db-replica" name="monitor" role="Unpromoted" interval="10s" timeout="120s"/>
    </operations></primitive>
  </clone>
  <clone id="ping-clone">${renderPrimitive('ping')}</clone>
  <group id="web">${['fs', 'vip', 'app', 'proxy'].map(renderPrimitive).join('')}</group>
  ${['mail', 'dns', 'backup'].map(renderPrimitive).join('')}
</resources>
<constraints>
  <rsc_location id="primary" rsc="db-clone" role="Promoted" node="node1" score="100"/>
  <rsc_order id="order" first="db-clone" first-action="promote" then="web" then-action="start"/>
</constraints>
</configuration><status/></cib>`;

/** Starts Pacemaker with fencing and a replicated database on three nodes, and waits until it is idle. */
export async function startPacemaker(
  lab: Lab,
  resources: number,
): Promise<Pacemaker[]> {
  const pacemakers = lab.nodes.map(({ nodeid }) => new Pacemaker(lab, nodeid, CIB));
  await waitUntilIdle(lab);
  if (resources > RESOURCES_IN_CIB) {
    await addRunningResources(lab, resources - RESOURCES_IN_CIB);
    await waitUntilIdle(lab);
  }
  // The daemons exchange one more round of messages about 30 seconds after their start.
  await sleep(30_000);
  return pacemakers;
}

/** Waits until the database has replicas on exactly these nodes, and Pacemaker has nothing to do. */
export async function waitUntilIdle(
  lab: Lab,
  replicas: readonly string[] = ['node2', 'node3'],
): Promise<void> {
  const isIdle = async (): Promise<boolean> =>
    (await readStatus(lab)).includes(`Unpromoted: [ ${replicas.join(' ')} ]`) &&
    (await lab.exec(1, 'crm_resource', ['--wait', '--timeout=60'])).code === 0;
  if (!(await pollUntil(isIdle, 600_000, 2_000)))
    throw new Error(`Pacemaker did not become idle:\n${await readStatus(lab)}`);
}

/** Keeps changing the promotion score of a replica, as an agent does with replication lag. */
export function startChangingScore(
  lab: Lab,
  nodeid: number,
  periodMs: number,
): Disposable {
  let count = 0;
  return setInterval(() => {
    // The agent gives the primary a score of 10, and a replica 5.
    const score = 6 + (count++ % 3);
    void lab.exec(nodeid, 'attrd_updater', ['--name=master-db', `--update=${score}`]);
  }, periodMs);
}

/** Returns a replica that is not the DC, so that no run includes an election. */
export const findNodeToCrash = async (lab: Lab): Promise<number> =>
  (await readStatus(lab)).includes('DC: node3') ? 2 : 3;

const readStatus = async (lab: Lab): Promise<string> =>
  (await lab.exec(1, 'crm_mon', ['--one-shot'])).stdout;
