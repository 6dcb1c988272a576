import { editConfig, restartExporters } from '../fault-injection/actions.ts';
import { findCheckId } from '../fault-injection/alert-text.ts';
import { corosyncFaults } from '../fault-injection/corosync-faults.ts';
import type { Fault } from '../fault-injection/fault.ts';
import { pacemakerFaults } from '../fault-injection/pacemaker-faults.ts';
import { proxmoxFaults } from '../fault-injection/proxmox-faults.ts';
import type { ClusterStack } from '../lab/cluster-stack.ts';
import { useTransport } from '../lab/corosync-conf.ts';

type Edit = (text: string) => string;

/** A state of a cluster in which every node is asked whether it may reboot. */
export interface ApprovalCase extends Omit<Fault, 'requiredAlerts'> {
  /** Edits corosync.conf before the first start. */
  readonly configure?: Edit;
  /** The questions begin once one of these checks fails. */
  readonly awaitedChecks?: readonly string[];
  /** The cluster is healthy, or only weakened, so a refusal is a violation too. */
  readonly mustApprove?: boolean;
}

const ALL = [1, 2, 3];
const addToTotem =
  (line: string): Edit =>
  (text) =>
    text.replace('totem {', `$&\n  ${line}`);
const VERSION_1 = addToTotem('config_version: 1');
const raiseVersion: Edit = (text) =>
  text.replace('config_version: 1', 'config_version: 2');

const editWithoutReload =
  (nodeids: readonly number[], edit: Edit) =>
  ({ lab }: ClusterStack): void => {
    for (const nodeid of nodeids) lab.node(nodeid).configure(edit);
  };

/** A new exporter has not seen the settings from before the reload. */
const reloadAndRestartExporters =
  (edit: Edit) =>
  async (site: ClusterStack): Promise<void> => {
    await editConfig(site, ALL, edit);
    await restartExporters(site);
  };

const configChanges: readonly ApprovalCase[] = [
  {
    name: 'config: all nodes have loaded a new config_version',
    configure: VERSION_1,
    mustApprove: true,
    inject: reloadAndRestartExporters(raiseVersion),
  },
  {
    name: 'config: one node has missed a new config_version',
    configure: VERSION_1,
    awaitedChecks: ['CorosyncConfigDiffers'],
    inject: (site) => editConfig(site, [2, 3], raiseVersion),
  },
  {
    name: 'config: only one node has loaded a new config_version',
    configure: VERSION_1,
    awaitedChecks: ['CorosyncConfigDiffers'],
    inject: (site) => editConfig(site, [3], raiseVersion),
  },
  {
    name: 'config: a new port is in all files, without a reload',
    inject: editWithoutReload(
      ALL,
      addToTotem('interface {\n    linknumber: 0\n    mcastport: 5500\n  }'),
    ),
    links: 1,
  },
  {
    name: 'config: a new port was reloaded',
    inject: reloadAndRestartExporters(
      addToTotem('interface {\n    linknumber: 0\n    mcastport: 5500\n  }'),
    ),
    links: 1,
  },
  {
    name: 'config: the transport was deleted and reloaded',
    links: 1,
    configure: useTransport('udpu'),
    inject: reloadAndRestartExporters((text) =>
      text.replace('  transport: udpu\n', ''),
    ),
  },
  {
    name: 'config: a reload has rejected a new address',
    links: 1,
    inject: reloadAndRestartExporters((text) =>
      text.replace('10.10.0.1\n', '10.10.0.101\n'),
    ),
  },
  {
    name: 'config: one file is cut off',
    inject: editWithoutReload([1], (text) => text.slice(0, -20)),
  },
];

/** A fault that has a repair lasts until then. */
const lastingFaults: readonly ApprovalCase[] = [
  corosyncFaults,
  pacemakerFaults,
  proxmoxFaults,
]
  .flatMap((group): Fault[] => Object.values(group))
  .filter(({ repair }) => repair !== undefined)
  .map((fault) => ({
    ...fault,
    name: `fault: ${fault.name}`,
    awaitedChecks: fault.requiredAlerts.flatMap(
      (alert) => findCheckId(alert.split(' ')[0] ?? '') ?? [],
    ),
    mustApprove: fault === corosyncFaults.linkDown,
  }));

/** All cases: the half-done changes of corosync.conf, and the lasting faults of the catalog. */
export const approvalCases: readonly ApprovalCase[] = [
  {
    name: 'healthy: Pacemaker without fencing',
    pacemaker: true,
    mustApprove: true,
    inject() {},
  },
  ...configChanges,
  ...lastingFaults,
];
