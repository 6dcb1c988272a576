import { join } from 'node:path';
import { listIntegers, replaceFile } from './fixtures.ts';

/** The content of a generated event history. */
export interface GeneratedHistoryOptions {
  readonly nodeCount: number;
  /** How often a node other than node1 has crashed, has been fenced, and has returned. */
  readonly fencingCount: number;
  /** How many resources have moved each time. They are named service0, service1 and so on. */
  readonly movedCount: number;
  readonly resourceCount: number;
}

const INTERVAL_MS = 600_000;
const ABSENCE_MS = 90_000;
const LOCAL_BOOT_ID = 'aaaaaaaa';

/**
 * Writes the history file of node1 into a node directory, with each member's record of each ring.
 * Returns the number of rings, which Corosync must have exceeded for the records to stay open.
 */
export function writeGeneratedHistory(
  directory: string,
  { nodeCount, fencingCount, movedCount, resourceCount }: GeneratedHistoryOptions,
): number {
  const since = Date.now() - (fencingCount + 1) * INTERVAL_MS;
  const ids = listIntegers(nodeCount, 1);
  const names = Object.fromEntries(ids.map((id) => [id, `node${id}`]));
  const bootIds = new Map(
    ids.map((id) => [id, id === 1 ? LOCAL_BOOT_ID : `${id}`.padStart(8, 'b')]),
  );
  const lines: object[] = [{ format: 3, since, notesEvictions: true }];
  let ringCount = 0;
  const addRing = (
    members: readonly number[],
    from: number,
    lasted: number,
    left?: object,
  ): void => {
    const ring = {
      ring: 4 * ++ringCount,
      former: 1,
      members,
      quorate: true,
      from,
      lasted,
      left,
    };
    const local = { names, uptime: 100 + (from - since) / 1000, stops: 0 };
    for (const by of members)
      lines.push({
        stay: { ...ring, by, boot: bootIds.get(by), ...(by === 1 && local) },
      });
  };
  addRing(ids, since, INTERVAL_MS);
  for (const i of listIntegers(fencingCount)) {
    const time = since + (i + 1) * INTERVAL_MS;
    const id = 2 + (i % (nodeCount - 1));
    const node = { id, name: `node${id}` };
    const services = listIntegers(movedCount, i * movedCount).map(
      (k) => `service${k % resourceCount}`,
    );
    const links = {
      kind: 'links',
      node,
      others: [],
      numbers: [0, 1],
      clock: LOCAL_BOOT_ID,
    };
    lines.push({ ...links, id: `down ${i}`, time: time - 2_000, connected: false });
    addRing(
      ids.filter((each) => each !== id),
      time,
      ABSENCE_MS,
      { [id]: { services } },
    );
    lines.push({ time: time + 5_000, kind: 'fenced', node: node.name, by: 'node1' });
    for (const resource of services)
      lines.push({
        time: time + 9_000,
        kind: 'started',
        resource,
        service: resource,
        node: 'node1',
        call: i,
      });
    for (const k of listIntegers(3))
      lines.push({
        time: time + 30_000 + k,
        kind: 'alert',
        check: `Check${k}`,
        key: `Check${k} ${id}`,
        severity: 'warning',
        summary: `${node.name} is offline`,
        cause: 'It has crashed, and node1 has fenced it',
        durationMs: 60_000,
        clock: LOCAL_BOOT_ID,
      });
    bootIds.set(id, `${i}`.padStart(8, 'c'));
    lines.push({
      ...links,
      id: `up ${i}`,
      time: time + ABSENCE_MS - 1_000,
      connected: true,
    });
    addRing(ids, time + ABSENCE_MS, INTERVAL_MS - ABSENCE_MS);
  }
  replaceFile(
    join(directory, 'state/story'),
    lines.map((line) => `\n${JSON.stringify(line)}`).join(''),
  );
  return ringCount;
}

/** As many membership records and resource events as the history of three nodes keeps. */
export const FULL_HISTORY: GeneratedHistoryOptions = {
  nodeCount: 3,
  fencingCount: 195,
  movedCount: 26,
  resourceCount: 3_000,
};
