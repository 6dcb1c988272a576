import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseCommandLine } from '../../exporter/cli/arguments.ts';
import { readConfig } from '../../exporter/config/config.ts';
import { createDemo, setLink } from '../../exporter/demo/scenario.ts';
import { createDemoPacemaker } from '../../exporter/demo/simulated-pacemaker.ts';
import { serializeStateV1 } from '../../exporter/http/legacy-state-v1.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import * as library from '../../src/index.ts';
import { tempDir } from '../support/temp-dir.ts';

// What a release offered stays in every later version. test/http/app.test.ts has the
// pages.

/**
 * Metrics with their type and labels, and keys of /api/v1/state. New ones are added,
 * none is removed.
 */
const released = readFileSync('test/contracts/released.txt', 'utf8').trim().split('\n');

test('every metric with its type and labels, and every key of the state', async () => {
  // test/metrics/registry.test.ts keeps it up to date.
  const metrics = readFileSync('test/metrics/demo.prom', 'utf8').matchAll(
    /^# TYPE (.*)\n(?:\w+\{(.*)\})?/gm,
  );
  const found = Array.from(
    metrics,
    ([, name, labels = '']) => name + labels.replace(/,?(\w+)="[^"]*"/g, ' $1'),
  );

  const corosync = createDemo();
  const pacemaker = createDemoPacemaker(() => corosync.members);
  const cluster = new ClusterMonitor({
    corosync,
    sources: [pacemaker],
    join: true,
    stats: /^stats.srp.mtt/,
    settings: { problems: { vanished: 0 } },
  });
  await cluster.read();
  // Each one is a change with other keys.
  corosync.count({ 'stats.schedmiss.0.timestamp': 5n, 'stats.schedmiss.0.delay': 900 });
  setLink(corosync, 2, 0, false);
  corosync.configure({ 'runtime.services.cfg.2.rx': 1n });
  for (const members of [[1, 2, 3, 4], [1, 2, 3], [1], [1, 2, 3, 4, 5]]) {
    corosync.join(members);
    await cluster.read();
  }
  const list = (value: unknown, path: string) => {
    if (typeof value !== 'object' || value === null) return;
    for (const [key, part] of Object.entries(value)) {
      const name = `${path}/${/^\d+$/.test(key) ? '*' : key}`;
      found.push(name);
      list(part, name);
    }
  };
  list(JSON.parse(JSON.stringify(serializeStateV1(await cluster.read()))), '');
  expect(released.filter((each) => !found.includes(each))).toEqual([]);
});

test('every flag and every setting', async () => {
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

test('every export of the library', () => {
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
