import { expect, test } from 'vitest';
import { parseCommandLine } from '../../exporter/cli/arguments.ts';
import { readConfig } from '../../exporter/config/config.ts';

const parse = (line: string) => parseCommandLine(line.split(' '));
const read = async (line: string) => readConfig(parse(line).flags);
const names = Object.entries(await readConfig({}))
  .filter(([, value]) => typeof value === 'boolean')
  .map(([name]) => name);

test.each(names)('%s takes every form of a boolean flag', async (name) => {
  for (const line of [`--${name}`, `--${name}=true`, `--${name} true`])
    expect(await read(line), line).toMatchObject({ [name]: true });
  for (const line of [`--no-${name}`, `--${name}=false`, `--${name} false`])
    expect(await read(line), line).toMatchObject({ [name]: false });
});

test('a boolean flag does not take a command, a node or a flag for its value', () => {
  expect(
    parse('--metrics-only check --cpg.join node2 --collector.drbd --now'),
  ).toMatchObject({
    action: 'check',
    node: 'node2',
    now: true,
  });
  expect(parse('check -- --cpg.join').node).toBe('--cpg.join');
});

test.each([
  ['--metrics-only=yes', 'write true or false'],
  ['--metrics-only=', 'write true or false'],
  ['--no-cpg.join=false', 'does not take an argument'],
  ['--cpg.join=true --no-cpg.join', 'cannot be combined'],
  ['--cpg.join= --no-cpg.join', 'cannot be combined'],
])('"%s" is refused', async (line, message) => {
  await expect(read(line)).rejects.toThrow(message);
});
