import { defaultExclude, defineConfig } from 'vitest/config';
import { TAGS } from './test/groups/tags.ts';
import { POLL_INTERVAL_MS, WAIT_TIMEOUT_MS } from './test/lab/processes.ts';
import { LongFilesFirstSequencer } from './test/support/sequencer.ts';

const GENTLE_POLL = { timeout: WAIT_TIMEOUT_MS, interval: POLL_INTERVAL_MS };

const withoutRoot = {
  tags: TAGS,
  // On a busy machine, the first test of a file also waits for its imports.
  testTimeout: 120_000,
  hookTimeout: 120_000,
  expect: { poll: { timeout: WAIT_TIMEOUT_MS } },
  // An unusual offset reveals code that shows local time instead of UTC.
  env: { TZ: 'Asia/Kathmandu' },
};

const withRoot = {
  tags: TAGS,
  // A test consists of many waits, and each of those ends a failure much sooner.
  testTimeout: 600_000,
  hookTimeout: 600_000,
  expect: { poll: GENTLE_POLL },
};

const CAPTURE_LOG = 'test/support/capture-log.ts';
const HIDE_INSTALLATION = 'test/support/hide-installation.mjs';

export default defineConfig({
  test: {
    // In a project, this setting would override --maxWorkers.
    maxWorkers: 3,
    sequence: { sequencer: LongFilesFirstSequencer },
    projects: [
      {
        // Runs anywhere, in about a minute.
        test: {
          ...withoutRoot,
          name: 'unit',
          // Evaluating the product's modules again for each file would take longer than the tests.
          isolate: false,
          setupFiles: ['test/support/reset-worker.ts', CAPTURE_LOG, HIDE_INSTALLATION],
          include: ['test/**/*.test.ts'],
          exclude: [...defaultExclude, 'test/**/*.{slow,tools,system}.test.ts'],
        },
      },
      {
        // Runs anywhere too, but waits for real timers or simulates days of a cluster.
        test: {
          ...withoutRoot,
          name: 'slow',
          expect: { poll: GENTLE_POLL },
          setupFiles: [CAPTURE_LOG, HIDE_INSTALLATION],
          include: ['test/**/*.slow.test.ts'],
        },
      },
      {
        // Needs the programs of test/setup, such as promtool and Chromium, but no cluster.
        test: {
          ...withRoot,
          name: 'tools',
          setupFiles: [HIDE_INSTALLATION],
          include: ['test/**/*.tools.test.ts'],
        },
      },
      {
        // Real clusters. They start after the other projects, which keep all cores busy.
        test: {
          ...withRoot,
          name: 'system',
          setupFiles: ['test/support/report-lab-failure.ts'],
          include: ['test/**/*.system.test.ts'],
          sequence: { groupOrder: 1 },
        },
      },
    ],
  },
});
