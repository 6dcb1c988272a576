import { CpgIterationType } from '../../../../src/index.ts';
import type { CpgConnection } from '../../../corosync/client.ts';
import {
  type CpgGroup,
  PACEMAKER_CONTROLLER_GROUP,
} from '../../../corosync/cpg-groups.ts';
import { REBOOT_LOCK_CPG_GROUP } from '../../../model/peers.ts';

const GROUP_LIST_INTERVAL_MS = 60_000;

/** Reads the CPG groups of the cluster and their members, without joining them. */
export class CpgGroupReader {
  #groups: readonly CpgGroup[] = [];
  #names: readonly string[] = [];
  #listedAt = Number.NEGATIVE_INFINITY;

  /** Makes the next read list the groups again, because one may have appeared or gone. */
  invalidateGroupList(): void {
    this.#listedAt = Number.NEGATIVE_INFINITY;
  }

  /** Reads the current members of all known groups. */
  async read(cpg: CpgConnection, localId: number | undefined): Promise<CpgGroup[]> {
    // The groups are listed rarely, because the call never returns if Corosync dies.
    if (performance.now() - this.#listedAt > GROUP_LIST_INTERVAL_MS)
      await this.#listNames(cpg);
    const groups: CpgGroup[] = [];
    // Pacemaker's status is valid only while its controller runs, so that group is read
    // even before it is listed. The names of Pacemaker's groups end in a NUL.
    for (const rawName of new Set([
      ...this.#names,
      `${PACEMAKER_CONTROLLER_GROUP}\0`,
    ])) {
      const processes = await cpg.membershipGet(rawName);
      if (processes.length === 0 && !this.#names.includes(rawName)) continue;
      const name = rawName.replaceAll('\0', '');
      const before = this.#groups.find((group) => group.name === name)?.members ?? {};
      const members = Object.fromEntries(Object.keys(before).map((id) => [id, 0]));
      for (const { nodeid } of processes) members[nodeid] = (members[nodeid] ?? 0) + 1;
      const pid = processes.find(({ nodeid }) => nodeid === localId)?.pid ?? 0;
      const pids = Object.fromEntries(processes.map((each) => [each.nodeid, each.pid]));
      groups.push({ name, members, pid, pids });
    }
    this.#groups = groups;
    return groups;
  }

  async #listNames(cpg: CpgConnection): Promise<void> {
    this.#listedAt = performance.now();
    try {
      const entries = await cpg.iterate(CpgIterationType.CPG_ITERATION_NAME_ONLY);
      // The group of the reboot lock does not stand for a cluster daemon.
      this.#names = entries
        .map(({ group }) => group)
        .filter((name) => name !== REBOOT_LOCK_CPG_GROUP);
    } catch (error) {
      this.invalidateGroupList();
      throw error;
    }
  }
}
