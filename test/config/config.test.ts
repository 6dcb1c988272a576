import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { array, assert, constantFrom, oneof, property, string } from 'fast-check';
import { describe, expect, test } from 'vitest';
import { readConfig } from '../../exporter/config/config.ts';
import { ConfigError } from '../../exporter/config/config-error.ts';
import { scaleRuns } from '../support/quick-run.ts';
import { tempDir } from '../support/temp-dir.ts';

const file = join(tempDir, 'exporter.yml');

function read(text: string | Uint8Array) {
  writeFileSync(file, text);
  return readConfig({}, file);
}
const defaults = await readConfig({});

describe('exporter.yml', () => {
  test.each([
    '',
    '# nothing\n',
    '{}\n',
    '---\n{ } # nothing\n',
    'web:\n# listen-address: :1\ndispatch: {}\n',
    'collector:\n  stats:\ncpg:\n  join: ~\n',
    "collector:\n  stats: ''\n",
  ])('an empty setting has its default: %j', async (text) => {
    expect(await read(text)).toEqual(defaults);
  });

  test.each([
    'cpg: { join: false }\ncpg.join: false',
    'cpg: { join: false }\ncpg.join:',
    'cpg.join:\ncpg: { join: false }',
  ])('both spellings of a key are accepted unless they disagree: %j', async (text) => {
    expect(await read(text)).toEqual({ ...defaults, 'cpg.join': false });
  });

  test.each(['CorosyncQuorumLost', 'corosyncquorumlost'])(
    'a delay for %s is referred to the check that has the delay',
    async (name) => {
      await expect(read(`checks: {${name}: 1m}`)).rejects.toThrow(
        'CorosyncNodeWithoutQuorum',
      );
    },
  );

  test('the letter case of log.level does not matter', async () => {
    expect((await read('log.level: WARN'))['log.level']).toBe('warn');
  });

  test('a document marker followed by only comments yields the defaults', async () => {
    expect(await read('---\n#cpg:\n#  join: false\n')).toEqual(await readConfig({}));
  });

  test.each(['collector.stats', 'pacemaker.attributes'] as const)(
    'false turns %s off, in the file and as a flag',
    async (name) => {
      expect(await read(`${name}: false`)).toEqual(defaults);
      expect((await read(`${name}: (false)`))[name]?.test('is_false')).toBe(true);
      expect(await readConfig({ [name]: 'false' }, file)).toEqual(defaults);
    },
  );

  test('an empty flag disables a pattern from the file', async () => {
    writeFileSync(file, 'collector.stats: knet');
    expect(await readConfig({ 'collector.stats': '' }, file)).toEqual(defaults);
  });

  test('an alias is resolved, and a number keeps its spelling', async () => {
    expect(await read('dispatch.interval: &a 2s\ncollector.stats: *a')).toEqual({
      ...defaults,
      'dispatch.interval': 2000,
      'collector.stats': /2s/,
    });
    expect(await read('collector.stats: 1.10')).toEqual({
      ...defaults,
      'collector.stats': /1.10/,
    });
  });

  test('web.listen-address can be a list, and the flags replace all of it', async () => {
    const addresses = [{ host: '192.0.2.1', port: 1 }, { port: 2 }];
    expect(await read('web.listen-address:\n  - 192.0.2.1:1\n  - :2')).toMatchObject({
      'web.listen-address': addresses[0],
      listenAddresses: addresses,
    });
    const config = await readConfig({ 'web.listen-address': [':3'] }, file);
    expect(config.listenAddresses).toEqual([{ port: 3 }]);
  });

  test('a relative path starts at the directory of the file', async () => {
    const web = join(tempDir, 'web', 'web.yml');
    mkdirSync(join(tempDir, 'web'), { recursive: true });
    writeFileSync(web, '');
    for (const path of ['web/web.yml', web])
      expect((await read(`web.config.file: ${path}`))['web.config.file']).toBe(web);
  });

  test('a pattern can use the alternation syntax of grep', async () => {
    const text = 'pacemaker.attributes: ^hana_.*_(sync_state\\|roles)$';
    expect((await read(text))['pacemaker.attributes']).toEqual(
      /^hana_.*_(sync_state|roles)$/,
    );
  });

  const text = 'cpg:\n  join: false\n# Ünicode\ncollector:\n  stats: ^ä';
  const utf16 = Buffer.from(`\uFEFF${text}`, 'utf16le');
  test.each([utf16, Buffer.from(utf16).swap16()])(
    'is refused in UTF-16, with the remedy',
    async (bytes) => {
      await expect(read(bytes)).rejects.toThrow(
        /\.yml: not a text file\. Save it in UTF-8$/,
      );
    },
  );

  test.each([
    ['UTF-8 with a byte-order mark', `\uFEFF${text}`],
    ['Windows line endings', text.replaceAll('\n', '\r\n')],
    ['classic Mac OS line endings', text.replaceAll('\n', '\r')],
  ])('can be saved with %s', async (_, bytes) => {
    expect(await read(bytes)).toEqual({
      ...defaults,
      'cpg.join': false,
      'collector.stats': /^ä/,
    });
  });
});

test.each([
  ['cpg:\n  join: maybe', 'bad.yml:2: cpg.join: write true or false, not "maybe"'],
  ['speed: 5', /^bad.yml:1: unknown setting. Use one of web.listen-address, /],
  [
    'dispatch:\ninterval: 5s',
    'bad.yml:2: indent it below its section, or write dispatch.interval',
  ],
  ['dispatch: 5s', 'bad.yml:1: dispatch: indent the settings below it'],
  [
    'collector:\n  stats: [abc]',
    'bad.yml:2: collector.stats: write one value, in quotes if it starts with [',
  ],
  [
    'collector:\n  stats: {3}',
    'bad.yml:2: collector.stats: collector.stats takes one value. Put it in quotes',
  ],
  [
    'cpg:\n  join: true\n  join: false',
    'bad.yml:3: cpg.join: appears twice. Remove one',
  ],
  [
    'web:\n  listen-address: 127.0.0.1:1\nweb.listen-address: :9664',
    'bad.yml:3: web.listen-address: line 2 gives it another value. Remove one',
  ],
  ['cpg.join: true\0', 'bad.yml: not a text file. Save it in UTF-8'],
  [
    Buffer.from('# Ü\ncollector.stats: ü', 'latin1'),
    'bad.yml:2: collector.stats: save the file in UTF-8',
  ],
  [
    '# a\xA0comment\nchecks:\n  PacemakerUnattended node3\xA0: never',
    'bad.yml:3: replace each no-break space (U+00A0) with a plain space',
  ],
  ['a: [1\nb: 2', /^bad.yml:\d: not valid YAML: /],
  [
    'web:\n  listen-address: [::1]:15405',
    /^bad.yml:2: web: not valid YAML: .* Put the value in quotes$/,
  ],
  ["web.config.file: ''", /^bad.yml:1: web.config.file: write the path of a file$/],
  [
    'web:\n  config.file: gone.yml',
    /^bad.yml:2: web.config.file: there is no such file\. Write the path of a file$/,
  ],
  [
    'checks:\n  PacemakerResourceStarting db: 20 minutes',
    'bad.yml:2: checks.PacemakerResourceStarting db: write a duration such as 20m, or never, not "20 minutes"',
  ],
  [
    'checks:\n  - PacemakerUnattended node3: never',
    'bad.yml:1: checks: write the lines below it without -',
  ],
  [
    'cpg:\n\tjoin: true',
    'bad.yml:2: not valid YAML: Tabs are not allowed as indentation. Write spaces instead',
  ],
  [
    '```yaml\ncpg:\n  join: true\n```',
    /^bad.yml:1: not valid YAML: .* Remove the lines with ```$/,
  ],
  [
    'web.listen-address: []',
    'bad.yml:1: web.listen-address: write at least one address',
  ],
  ['web.telemetry-path: metrics', /^bad.yml:1: web.telemetry-path: write a path /],
  ['web.telemetry-path: /http_sd', /^bad.yml:1: web.telemetry-path: write a path /],
  ['web.telemetry-path: /:any', /^bad.yml:1: web.telemetry-path: write a path /],
  [
    'log.level: all',
    'bad.yml:1: log.level: write debug, info, warn or error, not "all"',
  ],
  ['just text', 'bad.yml:1: write "key: value" lines'],
])(
  'an error is one line with the file, line, key and remedy: %j',
  async (text, message) => {
    const error = await read(text).catch((error) => error);
    expect(error).toBeInstanceOf(ConfigError);
    const expected =
      typeof message === 'string' ? message : expect.stringMatching(message);
    expect(error.message.replace(file, 'bad.yml')).toEqual(expected);
  },
);

test('any file is either read, or refused with one line that names it', async () => {
  const part = oneof(
    constantFrom(
      'checks:',
      'web:',
      'cpg.join:',
      '"a\\nb":',
      'collector:',
      'stats:',
      'true',
      '~',
    ),
    constantFrom(
      ' ',
      '  ',
      '\t',
      '\n',
      '\n  ',
      '\r',
      '- ',
      ': ',
      '[',
      '{',
      '&a',
      '*a',
      '!!',
    ),
    string({ unit: 'binary', maxLength: 4 }),
  );
  await assert(
    property(array(part, { maxLength: 12 }), async (parts) => {
      const result = await read(parts.join('')).catch((error) => error);
      if (!(result instanceof Error)) return;
      expect(result).toBeInstanceOf(ConfigError);
      expect(result.message).toMatch(/^\S+exporter.yml:(\d+:)? [^\n\r]+$/);
    }),
    { seed: 1, numRuns: scaleRuns(500) },
  );
});
