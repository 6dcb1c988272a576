import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseCommandLine } from '../../exporter/cli/arguments.ts';
import { readConfig } from '../../exporter/config/config.ts';
import * as library from '../../src/index.ts';
import { tempDir } from '../support/temp-dir.ts';
import { type Json, readRecording } from './golden/recordings.ts';

// Every later version keeps what a release has offered. golden.slow.test.ts holds the exporter
// to the latest recording, and the first two tests here hold the recording of 0.6.0 to earlier
// releases. test/http/app.test.ts covers the routes.

/**
 * Lists the metrics of a recorded release as `name type label...`, and the keys of its
 * /api/v1/state as paths in which `*` stands for an index or a node ID.
 */
function listInterface(version: string): Set<string> {
  const entries = new Set<string>();
  const addKeys = (value: Json, parent: string): void => {
    if (typeof value !== 'object' || value === null) return;
    for (const [key, child] of Object.entries(value)) {
      const path = `${parent}/${/^\d+$/.test(key) ? '*' : key}`;
      entries.add(path);
      addKeys(child, path);
    }
  };
  for (const { types, metrics, state } of Object.values(
    readRecording(version, 'outputs'),
  )) {
    addKeys(state, '');
    for (const [name, type] of Object.entries(types)) entries.add(`${name} ${type}`);
    for (const series of Object.keys(metrics)) {
      const [name = ''] = series.split('{');
      const labels = Array.from(series.matchAll(/[{,](\w+)="/g), ([, label]) => label);
      entries.add([name, types[name], ...labels].join(' '));
    }
  }
  return entries;
}

const latest = listInterface('0.6.0');

test('every metric and state key in released.txt is still served', () => {
  const lines = readFileSync('test/contracts/released.txt', 'utf8').trim().split('\n');
  const missing = lines.filter((line) => {
    const words = line.split(' ');
    return !latest.has([...words.slice(0, 2), ...words.slice(2).sort()].join(' '));
  });
  expect(missing).toEqual([]);
});

test('0.6.0 serves everything that 0.5.0 did, except for a few listed keys', () => {
  const missing = [...listInterface('0.5.0')].filter((entry) => !latest.has(entry));
  // 0.6.0 derives node and quorum events from membership records, and sends them as
  // news only to older peers.
  const dropped = [
    /^\/changes\/\*\/(alone|left\/\*\/boot)$/,
    /^\/views\/\*\/news\/\*\//,
    /^\/pacemaker\/resources\/\*\/disabledBy\/nodes\/\*$/,
  ];
  expect(missing.filter((entry) => !dropped.some((each) => each.test(entry)))).toEqual(
    [],
  );
});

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
