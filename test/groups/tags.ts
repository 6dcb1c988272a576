import type { TestTagDefinition } from 'vitest/config';
import { formatSoakTag, SOAK_GROUPS } from './groups.ts';

/** The tags that a test can have. Vitest refuses any other, so no test can lose its tier. */
export const TAGS: TestTagDefinition[] = [
  { name: 'slow', description: 'A unit test that npm test leaves to npm run test:all' },
  ...SOAK_GROUPS.map((group) => ({
    name: formatSoakTag(group),
    description: group.subject,
  })),
];
