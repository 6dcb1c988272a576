import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import {
  HISTORY_FILE_NAME,
  parseHistoryFile,
} from '../../exporter/formats/history-file.ts';
import type { MembershipRecord } from '../../exporter/model/membership-record.ts';
import type { Exporter } from '../lab/exporter.ts';
import type { Lab } from '../lab/lab.ts';
import { allowForDelay } from '../lab/processes.ts';
import {
  type HistoryLine,
  type ListedDeparture,
  listDepartures,
  listHistoryLines,
} from '../support/history-lines.ts';

/** The exporters exchange their histories once the network has been calm for a while. */
export const EXCHANGE_TIMEOUT_MS: number = allowForDelay(60);

/** Returns the contents of a node's history file. */
export const readHistoryFile = (lab: Lab, nodeid: number): string =>
  readFileSync(join(lab.node(nodeid).stateDir, HISTORY_FILE_NAME), 'utf8');

/** Whether a node has a history file. A new exporter can answer scrapes before its first write. */
export const hasHistoryFile = (lab: Lab, nodeid: number): boolean =>
  existsSync(join(lab.node(nodeid).stateDir, HISTORY_FILE_NAME));

/** Returns the last membership record that a node has stored in its current boot. */
function readCurrentRecord(lab: Lab, nodeid: number): MembershipRecord | undefined {
  const boot = readFileSync(join(dirname(lab.node(nodeid).stateDir), 'boot'), 'utf8');
  return parseHistoryFile(readHistoryFile(lab, nodeid), '').records.findLast(
    ({ bootId }) => boot.startsWith(bootId),
  );
}

/** Returns the time until which a node's history file shows that the node was running. */
export function readLastHeartbeatTime(lab: Lab, nodeid: number): number {
  const record = readCurrentRecord(lab, nodeid);
  return record ? record.startedAt + record.durationMs : 0;
}

/** Waits until the history files of these nodes say that they are in a ring with `members`. */
export async function waitUntilRingIsStored(
  lab: Lab,
  nodeids: readonly number[],
  members: readonly number[],
): Promise<void> {
  for (const nodeid of nodeids)
    await expect
      .poll(() => readCurrentRecord(lab, nodeid)?.members.toSorted(), { interval: 200 })
      .toEqual(members);
}

/** Returns the lines of an exporter's history, oldest first. */
export async function readEvents(exporter: Exporter): Promise<HistoryLine[]> {
  return listHistoryLines((await exporter.scrape('/api/v1/history')).body);
}

/** Returns the departures in an exporter's history, oldest first. */
export async function readDepartures(
  exporter: Exporter,
  allNodes: readonly string[] = ['node1', 'node2', 'node3'],
): Promise<ListedDeparture[]> {
  return listDepartures(await readEvents(exporter), allNodes);
}

/** Returns the titles of the incidents on an exporter's status page, newest first. */
export async function readIncidentTitles(exporter: Exporter): Promise<string[]> {
  const { body } = await exporter.scrape('/');
  const section = body.replace(/^.*<section id="history">/s, '');
  return Array.from(
    section.matchAll(/<\/time> <span class="\w*">([^<]*)/g),
    ([, title = '']) => title,
  );
}
