import { expect, test } from 'vitest';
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
