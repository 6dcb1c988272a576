import {
  type CephDaemon,
  type CephOkToStopResult,
  formatCephDaemon,
} from '../../model/ceph.ts';
import { formatList } from '../../util/text.ts';

/** What one exporter knows about Ceph when it is asked whether a node may reboot. */
export interface CephRebootRequest {
  /** The node that is to reboot. */
  readonly nodeName: string;
  /**
   * How the node to reboot relates to this exporter: its own node (`local`), a member whose
   * exporter checks for Ceph daemons (`peer`), a member whose exporter is older than 0.7.0
   * (`legacy-peer`), or not a member (`offline`).
   */
  readonly target: 'local' | 'peer' | 'legacy-peer' | 'offline';
  /** The Ceph daemons on this exporter's own node. */
  readonly localDaemons: readonly CephDaemon[];
  /**
   * Ceph's answer to whether the local daemons can stop. Present only if the `may-reboot`
   * command sent it over the control socket with this reboot request.
   */
  readonly decision?: CephOkToStopResult | undefined;
}

/** A reason to refuse a reboot because of Ceph. */
export interface CephRebootRefusal {
  readonly reason: string;
  /**
   * Whether the refusal lasts until the operator acts, so that retrying the reboot request
   * unchanged will not help.
   */
  readonly isPermanent: boolean;
}

/**
 * Returns this exporter's reason to refuse a reboot because of Ceph, if it has one. An
 * exporter on a node without Ceph daemons never has one. See docs/design/ceph.md.
 */
export function findCephRebootRefusal(
  request: CephRebootRequest,
): CephRebootRefusal | undefined {
  const { nodeName, target, localDaemons } = request;
  if (localDaemons.length === 0) return undefined;
  const refuse = (reason: string, isPermanent: boolean): CephRebootRefusal => ({
    reason: `Do not reboot ${nodeName}. ${reason}`,
    isPermanent,
  });
  switch (target) {
    case 'peer':
      return undefined;
    case 'legacy-peer':
      return refuse(
        `This cluster runs Ceph, and the exporter on ${nodeName} is too old to ask Ceph. Upgrade corosync-exporter on ${nodeName}, which needs no reboot.`,
        true,
      );
    case 'offline':
      return refuse(
        `It has left Corosync, but this cluster runs Ceph, and Ceph daemons may still be running on ${nodeName}. Next step: ceph osd tree`,
        false,
      );
    case 'local': {
      const { decision } = request;
      const names = localDaemons.map(formatCephDaemon);
      if (decision === undefined)
        return refuse(
          `It runs Ceph (${formatList(names)}), and the exporter has no key to ask Ceph. Run as root on ${nodeName}: corosync-exporter may-reboot`,
          true,
        );
      if (decision.refusal !== undefined) return refuse(decision.refusal, false);
      const unchecked = names.filter((name) => !decision.daemons.includes(name));
      return unchecked.length === 0
        ? undefined
        : refuse(
            `${formatList(unchecked)} started after Ceph was asked. Try again.`,
            false,
          );
    }
  }
}
