import { expect, test } from 'vitest';
import type { CorosyncState } from '../../exporter/collectors/state.ts';
import type { RunningCorosyncConfig } from '../../exporter/corosync/config.ts';
import { CorosyncChangeDetector } from '../../exporter/history/recording/corosync-changes.ts';
import { buildCluster } from '../support/states.ts';

type Step = Partial<RunningCorosyncConfig> & {
  isConfigFileUnknown?: boolean | undefined;
};

const UNREADABLE: Step = { isConfigFileUnknown: true, isHashComplete: false };
const REFUSED: Step = {
  hash: undefined,
  knownKeysHash: undefined,
  isHashComplete: false,
};

test.each<[string, Step[], number]>([
  ['nothing changes', [{}, {}], 0],
  [
    'a known key changes',
    [{}, { hash: 2, knownKeysHash: 2 }, { hash: 2, knownKeysHash: 2 }],
    1,
  ],
  ['an unknown key changes', [{}, { hash: 2 }], 1],
  [
    'an unknown key changes at the first reload that is seen',
    [{ isHashComplete: false }, { hash: 2 }],
    1,
  ],
  [
    'a known key changes in an unreadable file',
    [UNREADABLE, { ...UNREADABLE, hash: 2, knownKeysHash: 2 }],
    1,
  ],
  ['a change follows a refused reload', [{}, REFUSED, { hash: 2 }], 1],
  ['a refused change is undone', [{}, REFUSED, {}], 0],
  [
    'the file becomes readable',
    [UNREADABLE, { hash: 2, isHashComplete: false }, { hash: 2 }],
    0,
  ],
  [
    'its directory becomes readable',
    [UNREADABLE, { ...UNREADABLE, isConfigFileUnknown: undefined }, { hash: 2 }],
    0,
  ],
  [
    'Corosync restarts after the file has become unreadable',
    [{}, { ...UNREADABLE, hash: 2 }],
    0,
  ],
])(
  'the history counts the loads of a changed corosync.conf if %s',
  (_, steps, count) => {
    const detector = new CorosyncChangeDetector();
    const state = buildCluster();
    const events = steps.flatMap((step) => {
      const { isConfigFileUnknown, ...configuration } = {
        ...(state.configuration as RunningCorosyncConfig),
        hash: 1,
        knownKeysHash: 1,
        isHashComplete: true,
        isConfigFileUnknown: false,
        ...step,
      };
      return detector.update({
        ...state,
        configurationConfirmed: true,
        configuration,
        isConfigFileUnknown,
      });
    });
    expect(events.map(({ action }) => action)).toEqual(
      Array(count).fill('configChanged'),
    );
  },
);

/** Two nodes with a quorum device. `connects` rises when Corosync is restarted. */
function buildVotes({
  expected = 3,
  total = 3,
  connects = 1,
  members = [1, 2],
}): CorosyncState {
  const state = buildCluster({ nodes: 2 });
  const { votes, connectionStats } = state;
  return {
    ...state,
    members,
    configurationConfirmed: true,
    votes: votes && { ...votes, nodeExpectedVotes: expected, totalVotes: total },
    connectionStats: {
      ...connectionStats,
      quorum: { ...connectionStats.quorum, connects },
    },
  };
}

const RESTARTED = { connects: 2, expected: 2, total: 1, members: [1] };

test.each([
  ['Corosync restarts between two snapshots', [RESTARTED, { connects: 2 }], []],
  [
    'a join replaces the vote of the device',
    [
      { ...RESTARTED, total: 2 },
      { connects: 2, total: 2 },
    ],
    [],
  ],
  [
    'they are raised after a restart',
    [RESTARTED, { connects: 2 }, { connects: 2, expected: 4 }],
    [4],
  ],
  ['they are lowered right after a restart', [{ ...RESTARTED, expected: 1 }], [1]],
  ['they are lowered as a node leaves', [{ ...RESTARTED, connects: 1 }], [2]],
  ['a restart undoes a change', [{ expected: 4 }, { connects: 2 }], [4]],
])(
  'only the expected votes that the operator has set are recorded if %s',
  (_, steps, values) => {
    const detector = new CorosyncChangeDetector();
    const events = [{}, ...steps].flatMap((step) => detector.update(buildVotes(step)));
    expect(events).toMatchObject(
      values.map((value) => ({ action: 'expectedVotesChanged', value })),
    );
  },
);
