import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { formatSoakTag, SOAK_GROUPS } from './groups.ts';
import { listTaggedFiles } from './run-group.ts';

test('every soak group has a script or a tagged test', () => {
  const empty = SOAK_GROUPS.filter(
    (group) => !group.script && listTaggedFiles(formatSoakTag(group)).length === 0,
  );
  expect(empty).toEqual([]);
});

test('docs/development/testing.md says when to run each soak group', () => {
  const manual = readFileSync('docs/development/testing.md', 'utf8');
  const [, section = ''] = manual.split('### Which group to run');
  expect(SOAK_GROUPS.filter(({ name }) => !section.includes(`\`${name}\``))).toEqual(
    [],
  );
});
