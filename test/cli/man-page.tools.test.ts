import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { COMMANDS, SETTING_FLAGS } from '../../exporter/cli/commands.ts';

test('groff formats the man page without a warning, and its flags and examples can be copied', () => {
  const { stdout, stderr } = spawnSync(
    'groff',
    ['-man', '-ww', '-Tutf8', '-P-cbou', 'packaging/corosync-exporter.1'],
    { encoding: 'utf8' },
  );
  expect(stderr).toBe('');
  const commands = Object.values(COMMANDS);
  const texts = [
    ...[...SETTING_FLAGS, ...commands.flatMap(({ flags }) => flags)].map(
      ({ name }) => `--${name}`,
    ),
    ...commands.flatMap(({ examples }) => examples.map(({ command }) => command)),
  ];
  expect(texts.filter((text) => !stdout.includes(text))).toEqual([]);
});
