import { defaultExclude, defineConfig } from 'vitest/config';
import { TAGS } from '../groups/tags.ts';

// The unit tests whose paths begin with a word of MUTATION_TESTS. Many errors make a test
// wait forever, so the timeouts are short.
export default defineConfig({
  test: {
    testTimeout: 15_000,
    expect: { poll: { timeout: 5_000 } },
    env: { TZ: 'Asia/Kathmandu', QUICK_TESTS: '1' },
    tags: TAGS,
    tagsFilter: ['!slow && !soak/*'],
    isolate: false,
    setupFiles: ['test/support/reset-worker.ts', 'test/support/hide-installation.mjs'],
    include: process.env.MUTATION_TESTS?.split(' ').map((path) => `${path}*.test.ts`),
    exclude: [...defaultExclude, 'test/**/*.{slow,tools,system}.test.ts'],
  },
});
