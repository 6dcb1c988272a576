import { CpgIterationType } from '../../../src/index.ts';
import type { CpgConnection } from '../../corosync-client/client.ts';
import type { Sample } from '../../model/metric.ts';
import { commandOnNode, type Node, nodeLabels } from '../../model/node.ts';
import { type Metrics, type Problems, warning } from '../../model/transitional.ts';
import { formatListWithVerb } from '../../util/text.ts';
import type { MembershipState } from './membership.ts';

export interface CpgGroupsState extends MembershipState {
  readonly groups?: readonly CpgGroup[] | undefined;
}

/** A closed process group, such as that of Pacemaker's fencer. */
export interface CpgGroup {
  readonly name: string;
  /**
   * Number of processes in it, by node id; 0 if the last one is gone, and missing where
   * there never was one.
   */
  readonly members: Readonly<Record<number, number>>;
  /**
   * The process on this node: another one after the daemon has started again, and 0 if
   * there is none.
   */
  readonly pid?: number;
}

const NAMES_INTERVAL = 60_000;
/** Asked for even if it is not listed yet: Pacemaker's answers count only while it runs. */
const CONTROLLER = 'crmd\0';
/** The second group of the exporters, for questions. It is no daemon of the cluster. */
export const REBOOT_LOCK_GROUP = 'corosync-exporter-questions';

/** The process groups of the cluster and their members, seen from outside. */
export class CpgGroupReader {
  #known: readonly CpgGroup[] = [];
  #names: readonly string[] = [];
  #namesAt = Number.NEGATIVE_INFINITY;

  /** A group came or went. */
  refresh(): void {
    this.#namesAt = Number.NEGATIVE_INFINITY;
  }

  async read(cpg: CpgConnection, localId: number | undefined): Promise<CpgGroup[]> {
    // Rarely: this call never returns if corosync dies meanwhile.
    if (performance.now() - this.#namesAt > NAMES_INTERVAL) {
      this.#namesAt = performance.now();
      const found = await cpg
        .iterate(CpgIterationType.CPG_ITERATION_NAME_ONLY)
        .catch((error) => {
          this.refresh();
          throw error;
        });
      this.#names = found
        .map(({ group }) => group)
        .filter((group) => group !== REBOOT_LOCK_GROUP);
    }
    const groups: CpgGroup[] = [];
    for (const group of new Set([...this.#names, CONTROLLER])) {
      const processes = await cpg.membershipGet(group);
      if (processes.length === 0 && !this.#names.includes(group)) continue;
      // The names of Pacemaker's groups end in a NUL.
      const name = group.replaceAll('\0', '');
      const before = this.#known.find((each) => each.name === name)?.members ?? {};
      const members = Object.fromEntries(Object.keys(before).map((id) => [id, 0]));
      for (const { nodeid } of processes) members[nodeid] = (members[nodeid] ?? 0) + 1;
      groups.push({
        name,
        members,
        pid: processes.find(({ nodeid }) => nodeid === localId)?.pid ?? 0,
      });
    }
    this.#known = groups;
    return groups;
  }
}

export function metrics({
  groups = [],
  configuration,
  members: present = [],
}: CpgGroupsState): Metrics {
  const nodes = configuration?.nodes.filter(({ id }) => present.includes(id)) ?? [];
  return {
    corosync_cpg_group_members: [
      'Processes of the node in the process group.',
      groups.flatMap(({ name: group, members }) =>
        nodes.map((node): Sample => [{ group, ...nodeLabels(node) }, members[node.id]]),
      ),
    ],
  };
}

/**
 * Groups that do not have a member on every node of a healthy cluster, and that of sbd,
 * which has problems of its own.
 */
const partial = /^(corosync-exporter$|dlm:|sbd:)/;

/** Nodes without a daemon that runs on others. */
export function* problems({
  groups = [],
  members = [],
  configuration,
  localId,
}: CpgGroupsState): Problems {
  const isUsed = (processes: CpgGroup['members']) =>
    members.some((id) => processes[id]);
  const known = groups.filter(
    (group) => isUsed(group.members) && !partial.test(group.name),
  );
  for (const node of configuration?.nodes ?? []) {
    const daemons = known.filter((group) => group.members[node.id] === 0);
    if (!members.includes(node.id) || daemons.length === 0) continue;
    yield warning(node.name, 'lacks a daemon', {
      why: `${formatListWithVerb(daemons.map(({ name }) => name))} missing there`,
      // Perhaps it is about to leave.
      needed: 'others',
      command: commandOnNode(node, localId, 'systemctl status pacemaker pve-cluster'),
    });
  }
}

/** Nodes on which this daemon runs now. */
export function findNodesInGroup(
  { groups = [], configuration }: CpgGroupsState,
  daemon: string,
): readonly Node[] {
  const processes = groups.find(({ name }) => name === daemon)?.members ?? {};
  return configuration?.nodes.filter(({ id }) => processes[id]) ?? [];
}
