import { bootNodes, type ClusterStack } from '../lab/cluster-stack.ts';
import { pollUntil } from '../lab/processes.ts';
import { startQdevice, startQnetd } from '../lab/qdevice.ts';
import { buildRelease } from '../lab/releases.ts';

/** How long an operator repeats the question while waiting may help. */
const PATIENCE_MS = 30_000;
/** The same for a cluster that has to be approved in the end. */
export const LONG_PATIENCE_MS = 180_000;
const SETTLING_MS = 60_000;

/** Repeats `may-reboot` on a node, as the manual does. Resolves to the refusal, if it remains. */
export async function waitForApproval(
  { lab, releases }: ClusterStack,
  nodeid: number,
  patienceMs = PATIENCE_MS,
): Promise<string | undefined> {
  const { exporter } = buildRelease(releases[nodeid - 1] ?? 'current');
  const command = [
    `STATE_DIRECTORY=${lab.node(nodeid).stateDir}`,
    exporter,
    'may-reboot',
  ];
  let refusal: string | undefined;
  const isFinal = async (): Promise<boolean> => {
    const { code, stdout, stderr } = await lab.exec(nodeid, 'env', command);
    refusal = code === 0 ? undefined : (stdout || stderr).split('\n')[0];
    return code === 0 || stdout.includes('Waiting will not help');
  };
  await pollUntil(isFinal, patienceMs, 5_000);
  return refusal;
}

/** Lists the Pacemaker resources that are active somewhere, as a node sees them. */
async function listActiveResources(
  { lab, pacemakers }: ClusterStack,
  nodeid: number,
): Promise<readonly string[]> {
  if (pacemakers.length === 0) return [];
  const { stdout } = await lab.exec(nodeid, 'timeout', [
    '20',
    'crm_mon',
    '--output-as=xml',
  ]);
  return Array.from(
    stdout.matchAll(/<resource id="([^"]+)"[^>]* active="true"/g),
    ([, id = '']) => id,
  );
}

/** Takes a node out of service, and returns the function that brings it back. */
async function takeOutOfService(
  { lab, pacemakers, haManager, run }: ClusterStack,
  nodeid: number,
  otherId: number,
): Promise<() => Promise<void>> {
  const { name } = lab.node(nodeid);
  if (pacemakers.length > 0)
    await run(nodeid, `crm_standby --node ${name} --update on`, 'crm_resource --wait');
  if (haManager) {
    haManager.nodes[name] = 'maintenance';
    for (const [id, { node }] of Object.entries(haManager.guests))
      if (node === name) haManager.set(id, { node: lab.node(otherId).name });
  }
  return async () => {
    if (pacemakers.length > 0)
      await run(otherId, `crm_standby --node ${name} --delete`);
    if (haManager) haManager.nodes[name] = 'online';
  };
}

async function shutDown(
  { lab, pacemakers, sbds, exporters }: ClusterStack,
  nodeid: number,
): Promise<void> {
  await pacemakers[nodeid - 1]?.stop();
  sbds[nodeid - 1]?.kill();
  await exporters[nodeid - 1]?.stop('SIGTERM');
  await lab.exec(nodeid, 'sh', ['-c', 'kill $(cat /run/corosync-q*/*.pid)']);
  await lab.node(nodeid).stop();
}

/** Boots a node, and resolves to whether it has quorum together with the others again. */
async function rejoin(
  site: ClusterStack,
  nodeid: number,
  others: readonly number[],
): Promise<boolean> {
  const { lab, qdevices } = site;
  const hasStarted = await bootNodes(site, nodeid).then(
    () => true,
    () => false,
  );
  if (!hasStarted) return false;
  // The lab's quorum server runs on node1.
  if (qdevices.length > 0 && nodeid === 1) await startQnetd(lab, nodeid);
  if (qdevices.length > 0) startQdevice(lab, nodeid);
  const isBack = async (): Promise<boolean> => {
    const { quorate = false, members = [] } = (await lab.readMembership(nodeid)) ?? {};
    return quorate && others.every((id) => members.includes(id));
  };
  return pollUntil(isBack, SETTLING_MS, 1_000);
}

/**
 * Follows docs/updates.md for a node that has just been approved. Resolves to the violations, as
 * the cluster's own tools show them, or to the refusal if the second question ends the update.
 */
export async function carryOutApproval(
  site: ClusterStack,
  nodeid: number,
): Promise<{ readonly violations: readonly string[]; readonly refusal?: string }> {
  const { lab } = site;
  const { members = [] } = (await lab.readMembership(nodeid)) ?? {};
  const others = members.filter((id) => id !== nodeid);
  const [witness] = others;
  if (witness === undefined)
    return { violations: ['it was approved without another member'] };
  const resources = await listActiveResources(site, witness);
  const violations = new Set<string>();
  const inspectOthers = async (): Promise<void> => {
    for (const id of others) {
      const isQuorate = async () => (await lab.readMembership(id))?.quorate;
      await pollUntil(
        async () => (await isQuorate()) !== undefined,
        SETTLING_MS,
        1_000,
      );
      if (!(await isQuorate())) violations.add(`node${id} has lost quorum`);
    }
    let lost = resources;
    const areActive = async (): Promise<boolean> => {
      const active = await listActiveResources(site, witness);
      lost = resources.filter((id) => !active.includes(id));
      return lost.length === 0;
    };
    await pollUntil(areActive, SETTLING_MS, 1_000);
    for (const id of lost) violations.add(`${id} is down`);
  };

  const returnToService = await takeOutOfService(site, nodeid, witness);
  const refusal = await waitForApproval(site, nodeid, LONG_PATIENCE_MS);
  await inspectOthers();
  if (refusal !== undefined) return { violations: [...violations], refusal };
  await shutDown(site, nodeid);
  const hasLeft = async () =>
    (await lab.readMembership(witness))?.members.includes(nodeid) === false;
  await pollUntil(hasLeft, SETTLING_MS, 1_000);
  await inspectOthers();
  if (!(await rejoin(site, nodeid, others)))
    return { violations: [...violations, 'it has not rejoined'] };
  const isOnline = async () =>
    site.pacemakers.length === 0 ||
    (await listActiveResources(site, nodeid)).length > 0 ||
    resources.length === 0;
  if (!(await pollUntil(isOnline, SETTLING_MS, 1_000)))
    violations.add('its Pacemaker has not rejoined');
  await returnToService();
  await inspectOthers();
  return { violations: [...violations] };
}
