import { execFileSync, spawnSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { parseCommandLine } from '../../exporter/cli/arguments.ts';
import { COMMAND_NAMES, COMMANDS } from '../../exporter/cli/commands.ts';
import { formatCommandHelp, formatProgramHelp } from '../../exporter/cli/help.ts';
import { EXPORTER_PATH } from '../lab/exporter.ts';

test('COMMAND --help describes that command, even if the configuration is invalid', {
  tags: 'slow',
}, () => {
  const args = ['history', '--help', '--config.file=/nonexistent'];
  expect(spawnSync(EXPORTER_PATH, args, { encoding: 'utf8' })).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(
      /^Usage: corosync-exporter history .*--since=DURATION .*Examples:.*Exit status:\n {2}0 /s,
    ),
  });
});

test('the help fits into 80 columns', () => {
  const texts = [formatProgramHelp(), ...COMMAND_NAMES.map(formatCommandHelp)];
  expect(texts.join('\n').match(/^.{81,}$/gm)).toBeNull();
});

test.each(COMMAND_NAMES)('the examples of %s are valid command lines', (name) => {
  expect(COMMANDS[name].examples).not.toEqual([]);
  for (const { command } of COMMANDS[name].examples) {
    const [, args = ''] = /corosync-exporter ([^|>]*)/.exec(command) ?? [];
    expect(parseCommandLine(args.trim().split(' ')).action).toBe(name);
  }
});

test.each([
  ['status --since 1h', '--since is only for history'],
  ['doctor --json', '--json is only for status, history, check and may-reboot'],
  ['status node1', 'status: unexpected argument node1'],
  ['history --since 24', '--since: write a duration such as 90m, 24h or 7d, not "24"'],
  ['history --since=', '--since: write a duration'],
  ['history --since -1h', "Option '--since' argument is ambiguous. See"],
])('"%s" is refused', (args, message) => {
  expect(() => parseCommandLine(args.split(' '))).toThrow(message);
});

describe('bash completion', () => {
  /** Completes the last word. Like bash, it treats "=" as a word of its own. */
  function complete(line: string): string[] {
    const words = line.replaceAll('=', ' = ').replace(/= $/, '=').split(' ');
    const script = `source packaging/corosync-exporter.bash
      COMP_WORDS=(corosync-exporter "$@") COMP_CWORD=$#
      $(complete -p corosync-exporter | cut -d' ' -f3)
      echo "\${COMPREPLY[@]}"`;
    const output = execFileSync('bash', ['-c', script, 'bash', ...words]);
    return `${output}`.match(/\S+/g) ?? [];
  }

  test.each([
    ['', [...COMMAND_NAMES]],
    ['s', ['serve', 'status']],
    ['--demo h', ['history']],
    ['--log.', ['--log.level', '--log.format']],
    ['history --s', ['--since']],
    ['status --s', []],
    ['may-reboot --d', ['--dry-run', '--demo']],
    ['history --since ', ['1h', '24h', '7d']],
    ['--log.format=', ['logfmt', 'json']],
    ['--cpg.join=', ['true', 'false']],
    ['--metrics-only=f', ['false']],
    ['--metrics-only st', ['status']],
    ['--no-cp', ['--no-cpg.join']],
    ['--log.level=w', ['warn']],
    ['--log.level=warn st', ['status']],
    ['--web.listen-address ', []],
  ])('completes "%s"', (line, expected) => {
    expect(complete(line)).toEqual(expected);
  });
});
