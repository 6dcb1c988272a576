import { defaultExclude, defineConfig } from 'vitest/config';
import { LongFilesFirstSequencer } from './test/support/sequencer.ts';

const withoutRoot = {
  // On a busy machine, the first test of a file also waits for its imports.
  testTimeout: 120_000,
  hookTimeout: 120_000,
  expect: { poll: { timeout: 60_000 } },
  // An unusual offset reveals code that shows local time instead of UTC.
  env: { TZ: 'Asia/Kathmandu' },
};

const withRoot = {
  // Tests wait for conditions. These limits only end what never happens. After
  // a prediction of Pacemaker has failed, the next one can take six minutes.
  testTimeout: 600_000,
  hookTimeout: 600_000,
  expect: { poll: { timeout: 400_000 } },
};

const CAPTURE_LOG = 'test/support/capture-log.ts';
const LARGE_CLUSTER_TEST = 'test/collectors/pacemaker/large-cluster.system.test.ts';

export default defineConfig({
  test: {
    // In a project, this setting would override --maxWorkers.
    maxWorkers: 3,
    sequence: { sequencer: LongFilesFirstSequencer },
    projects: [
      {
        // Runs anywhere, in about half a minute.
        test: {
          ...withoutRoot,
          name: 'unit',
          // Evaluating the product's modules again for each file would take longer than the tests.
          isolate: false,
          setupFiles: ['test/support/reset-worker.ts', CAPTURE_LOG],
          include: ['test/**/*.test.ts'],
          exclude: [
            ...defaultExclude,
            'test/**/*.slow.test.ts',
            'test/**/*.system.test.ts',
          ],
        },
      },
      {
        // Runs anywhere too, but waits for real timers or simulates days of a cluster.
        test: {
          ...withoutRoot,
          name: 'slow',
          setupFiles: [CAPTURE_LOG],
          include: ['test/**/*.slow.test.ts'],
        },
      },
      {
        // Root on Debian: real clusters, promtool, Chromium. They mostly wait, so two
        // cores can run three files at once.
        test: {
          ...withRoot,
          name: 'system',
          include: ['test/**/*.system.test.ts'],
          exclude: [...defaultExclude, LARGE_CLUSTER_TEST],
          sequence: { groupOrder: 1 },
        },
      },
      {
        // Times simulations that keep two cores busy, so no other file may run beside it.
        test: {
          ...withRoot,
          name: 'system-alone',
          include: [LARGE_CLUSTER_TEST],
          sequence: { groupOrder: 2 },
        },
      },
    ],
  },
});
