import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { getEventId } from '../../exporter/formats/event-id.ts';
import {
  formatHistoryFile,
  parseHistoryFile,
} from '../../exporter/formats/history-file.ts';
import { decodeLockFile } from '../../exporter/formats/lock-file.ts';
import { parseAlertTimerFile } from '../../exporter/formats/timer-file.ts';
import { EventHistory } from '../../exporter/history/history.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import { getProblemKey } from '../../exporter/model/problem.ts';

// Each sample was written by the release that introduced or last used its format. Never edit one.

const readSample = (name: string): string =>
  readFileSync(`test/contracts/stored-data/${name}`, 'utf8');

test.each([
  'history-1',
  'history-1-reboots',
  'history-2',
  'history-3',
  'history-3-notes-evictions',
])('%s opens whole, and loses nothing when it is written again', (name) => {
  const text = readSample(name);
  const lines = text
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));
  const contents = parseHistoryFile(text, 'another boot');
  expect(contents.damagedLineCount).toBe(0);
  expect(contents.since).toBe(lines[0].since);
  expect(contents.events).toEqual(lines.filter(({ kind }) => kind));
  // Format 1 has no records. Its last heartbeat becomes one.
  expect(contents.records).toHaveLength(lines.filter(({ stay }) => stay).length || 1);
  expect(parseHistoryFile(formatHistoryFile(contents), 'another boot')).toEqual(
    contents,
  );

  const store = new HistoryStore(text);
  expect(new Set(store.events.map(getEventId))).toEqual(
    new Set(contents.events.map(getEventId)),
  );
  expect(new EventHistory({ store }).timeline).not.toEqual([]);
});

test('alert-timers-1 opens whole', () => {
  const timer = (id, labels, forSeconds, activeSeconds) => ({
    checkId: id,
    key: getProblemKey({ check: { id }, labels }),
    forSeconds,
    activeSeconds,
  });
  const node3 = { node: 'node3', node_id: '3' };
  expect(parseAlertTimerFile(readSample('alert-timers-1'))).toEqual([
    timer('PacemakerFencingDisabled', {}, 3600, 478),
    timer('CorosyncNodeVanished', node3, 10, 456),
    timer('CorosyncLinkDown', { link: '1', ...node3, peer: 'node2' }, 300, 336),
  ]);
});

test('reboot-lock-1 opens whole', () => {
  const now = { bootId: '5d8f667c', uptimeMs: 467_120 + 60_000 };
  expect(decodeLockFile(readSample('reboot-lock-1'), now)).toEqual({
    claims: [
      {
        requestId: '15673ec6-3262-49a7-8936-7bd5809637e1',
        nodeId: 2,
        bootId: '515ca1a9',
        remainingMs: 540_000,
      },
    ],
    releasedIds: ['e99d6799-9e1b-4323-acd3-c9bdf8e77d36'],
  });
});
