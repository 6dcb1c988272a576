import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseCommandLine } from '../../exporter/cli/arguments.ts';
import { readConfig } from '../../exporter/config/config.ts';
import * as library from '../../src/index.ts';
import { tempDir } from '../support/temp-dir.ts';

// Every later version keeps what a release has offered. golden.slow.test.ts covers the metrics
// and the JSON, and test/http/app.test.ts the routes.

test('every released flag and setting is accepted', async () => {
  const flags = [
    '--web.listen-address=:1',
    '--web.config.file=a',
    '--dispatch.interval=2s',
    '--cpg.join=false',
  ];
  const { action, demo } = parseCommandLine([
    ...flags,
    '--collector.stats=^stats',
    '--config.file=b',
    '--demo',
  ]);
  expect({ action, demo }).toEqual({ action: 'serve', demo: true });
  for (const action of ['config.check', 'once', 'version', 'help']) {
    expect(action).toContain(parseCommandLine([`--${action}`]).action);
  }
  expect(parseCommandLine(['doctor']).action).toBe('doctor');

  const file = join(tempDir, 'exporter.yml');
  writeFileSync(
    file,
    'web:\n  listen-address: 127.0.0.1:1\ndispatch.interval: 2s\ncpg:\n  join: false\ncollector: { stats: ^a }\n',
  );
  expect(await readConfig({}, file)).toMatchObject({
    'web.listen-address': { host: '127.0.0.1', port: 1 },
    'dispatch.interval': 2000,
    'cpg.join': false,
    'collector.stats': /^a/,
  });
});

test('every released export of the library exists', () => {
  const {
    Quorum,
    Votequorum,
    Cpg,
    Cmap,
    CorosyncError,
    LibraryError,
    checkLibraries,
    csErrorName,
    ...constants
  } = library;
  for (const each of [
    Quorum,
    Votequorum,
    Cpg,
    Cmap,
    CorosyncError,
    LibraryError,
    checkLibraries,
    csErrorName,
  ]) {
    expect(each).toBeTypeOf('function');
  }
  expect(Object.keys(constants)).toEqual(
    expect.arrayContaining([
      ...[
        'CmapMap',
        'CmapTrack',
        'CpgIterationType',
        'CpgReason',
        'CsError',
        'DispatchMode',
        'TrackFlags',
      ],
      ...['VotequorumFlag', 'VotequorumNodeState'],
    ]),
  );
});
