import type { ClusterState } from '../../health/state.ts';
import { type CephDaemon, formatCephDaemon } from '../../model/ceph.ts';
import { type RebootVerdict, SAFE } from '../../model/reboot.ts';
import { formatList } from '../../util/text.ts';
import type { ExporterRebootBlocker, ExporterRebootQuestion } from '../question.ts';

/**
 * Refuses a reboot unless Ceph has agreed. An exporter on a node without Ceph daemons never
 * refuses. See docs/development/design/ceph.md.
 */
export const cephBlocker: ExporterRebootBlocker = {
  subject: 'Ceph',
  judge(state, question) {
    let localDaemons: readonly CephDaemon[];
    try {
      localDaemons = question.listCephDaemons();
    } catch (error) {
      return {
        kind: 'unknown',
        code: 'CephDaemonsUnknown',
        reason: `An exporter cannot tell whether its node runs Ceph (${error}).`,
        nextStep: 'corosync-exporter doctor',
        unproven: [describeUnproven(question.node.name)],
        permanent: false,
      };
    }
    const { id, name } = question.node;
    if (localDaemons.length === 0 || id === undefined) return SAFE;
    const verdict =
      id === state.localId
        ? judgeLocalNode(localDaemons, question)
        : judgeOtherNode(state, id, name);
    return verdict.kind === 'safe'
      ? verdict
      : { ...verdict, reason: `Do not reboot ${name}. ${verdict.reason}` };
  },
};

const describeUnproven = (name: string): string =>
  `whether Ceph can do without ${name}`;

function judgeLocalNode(
  localDaemons: readonly CephDaemon[],
  { node, ceph }: ExporterRebootQuestion,
): RebootVerdict {
  const names = localDaemons.map(formatCephDaemon);
  const unproven = [describeUnproven(node.name)];
  if (ceph === undefined)
    return {
      kind: 'unknown',
      code: 'CephNotAsked',
      reason: `It runs Ceph (${formatList(names)}), and the exporter has no key to ask Ceph.`,
      nextStep: `Run as root on ${node.name}: corosync-exporter may-reboot`,
      unproven,
      permanent: true,
    };
  if (ceph.refusal !== undefined) {
    const details = {
      reason: ceph.refusal,
      permanent: ceph.isPermanent === true,
      nextStep: ceph.nextStep ?? 'ceph status',
    };
    return ceph.isUnknown === true
      ? { kind: 'unknown', code: 'CephNoAnswer', ...details, unproven }
      : { kind: 'harmful', code: 'CephRefused', ...details };
  }
  const unchecked = names.filter((name) => !ceph.daemons.includes(name));
  if (unchecked.length === 0) return SAFE;
  return {
    kind: 'unknown',
    code: 'CephDaemonStarted',
    reason: `${formatList(unchecked)} started after Ceph was asked.`,
    nextStep: 'Ask again.',
    unproven,
    permanent: false,
  };
}

/** Refuses a node whose exporter is not known to check for its own Ceph daemons. */
function judgeOtherNode(
  { members, peerReports }: ClusterState,
  nodeId: number,
  name: string,
): RebootVerdict {
  const unproven = [describeUnproven(name)];
  if (!members?.includes(nodeId))
    return {
      kind: 'unknown',
      code: 'CephNodeOffline',
      reason: `It has left Corosync, but this cluster runs Ceph, and Ceph daemons may still be running on ${name}.`,
      nextStep: 'ceph osd tree',
      unproven,
      permanent: false,
    };
  // Only the exporter on that node can ask Ceph about its daemons.
  if (peerReports[nodeId] === undefined)
    return {
      kind: 'unknown',
      code: 'CephExporterSilent',
      reason: `This cluster runs Ceph, and corosync-exporter is not responding on ${name}.`,
      nextStep: `Run on ${name}: corosync-exporter doctor`,
      unproven,
      permanent: false,
    };
  return SAFE;
}
