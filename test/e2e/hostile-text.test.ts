import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { CorosyncNodeMissing } from '../../exporter/collectors/corosync/checks/nodes.ts';
import { readConfig, settings } from '../../exporter/config/config.ts';
import { ConfigError } from '../../exporter/config/config-error.ts';
import { ReloadingWebConfig } from '../../exporter/config/reloading-web-config.ts';
import { createProblem } from '../../exporter/model/problem.ts';
import { sh } from '../../exporter/util/shell.ts';
import { truncate } from '../../exporter/util/text.ts';
import { scaleRuns } from '../support/quick-run.ts';
import { tempDir } from '../support/temp-dir.ts';

const {
  anything,
  array,
  assert,
  property,
  constantFrom,
  integer,
  ipV4,
  ipV6,
  oneof,
  string,
  uint8Array,
} = fc;
const file = join(tempDir, 'exporter.yml');
const runs = { seed: 1, numRuns: scaleRuns(200) };
const names = Object.keys(settings);
const keys = [...names, 'basic_auth_users'];
const sections = [
  'web',
  'checks',
  'problems',
  'tls_server_config',
  'basic_auth_users',
  'http2',
];
const YAML_SYNTAX = [
  ...':?-&*!|>#%@`{}[]"\'<~,\n\r\t\0',
  ': ',
  '\n  ',
  ' &a ',
  ' *a',
  '<<',
  '---\n',
];
/** Generates text that consists mostly of these parts, mixed with random characters. */
const mixed = (...parts: readonly string[]) =>
  array(
    oneof(
      { weight: 4, arbitrary: constantFrom(...parts) },
      string({ unit: 'binary', maxLength: 3 }),
    ),
    {
      maxLength: 15,
    },
  ).map((chosen) => chosen.join(''));

async function expectReadOrOneLineError(read: Promise<object>): Promise<void> {
  const result = await read.catch((error: unknown) => error);
  expect(inspect(result)).not.toContain('[object');
  if (!(result instanceof Error)) return;
  expect(result).toBeInstanceOf(ConfigError);
  expect(result.message).toMatch(/^.+$/);
}

test('any flag value is either accepted, or refused in one line', async () => {
  const text = mixed(
    '[',
    ']',
    ':',
    '::1',
    'a',
    '15405',
    '65536',
    '0',
    '.',
    '-',
    '1',
    'ms',
    's',
    '(',
    '*',
  );
  const holds = property(constantFrom(...names), text, (name, value) =>
    expectReadOrOneLineError(readConfig({ [name]: value })),
  );
  await assert(holds, runs);
});

test('every valid listen address and dispatch interval is parsed', async () => {
  const [ports, times] = [
    integer({ min: 0, max: 65_535 }),
    integer({ min: 100, max: 15_000 }),
  ];
  const holds = property(ipV4(), ipV6(), ports, times, async (v4, v6, port, time) => {
    const read = async (address: string) =>
      readConfig({
        'web.listen-address': `${address}:${port}`,
        'dispatch.interval': `${time}ms`,
      });
    const expected = { 'dispatch.interval': time };
    expect(await read(v4)).toMatchObject({
      ...expected,
      'web.listen-address': { host: v4, port },
    });
    expect(await read(`[${v6}]`)).toMatchObject({
      ...expected,
      'web.listen-address': { host: v6, port },
    });
  });
  await assert(holds, runs);
});

test.each([
  ['text', mixed(...names, ...sections, ...YAML_SYNTAX)],
  ['bytes', uint8Array({ maxLength: 50 })],
  [
    'values',
    anything().map((value) =>
      stringify(Object.fromEntries(keys.map((name) => [name, value]))),
    ),
  ],
])(
  'a file with random %s is either read, or refused in one line',
  async (_, content) => {
    const holds = property<[string | Uint8Array]>(content, async (written) => {
      writeFileSync(file, written);
      await expectReadOrOneLineError(readConfig({}, file));
      await expectReadOrOneLineError(ReloadingWebConfig.open(file));
    });
    await assert(holds, runs);
  },
);

test('any node name remains a single argument in a suggested command', async () => {
  const name = mixed(...'\'"\\$`;&|#~*! \n-', 'n1', '$(date)');
  const names = await fc.sample(
    name.map((text) => text.replaceAll('\0', '')),
    runs,
  );
  const script = names.map((each) => sh`printf '%s\\0' ${each}`).join('\n');
  const printed = execFileSync('bash', ['-c', script], { encoding: 'utf8' });
  expect(printed.split('\0').slice(0, -1)).toEqual(names);
});

test.each(['bash', 'sh'])('no name ends the comment of a next step in %s', (shell) => {
  const name = "a'\necho RAN\r";
  const commands = [`: # on ${name}`, sh`: ${name}   # then run "x ${name}"`].map(
    (command) =>
      createProblem(CorosyncNodeMissing, { node: name, node_id: 1 }, { command })
        .command,
  );
  const script = commands.join('\n');
  expect(execFileSync(shell, ['-c', script], { encoding: 'utf8' })).toBe('');
});

test('a cut keeps a character whole, or drops it', () => {
  expect([3, 4, 5].map((length) => truncate('a😀😀', length))).toEqual([
    'a😀',
    'a😀',
    'a😀😀',
  ]);
});
