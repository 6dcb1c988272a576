import { openSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { drbdCollector } from '../../../exporter/collectors/drbd/collector.ts';
import { drbdMetrics } from '../../../exporter/collectors/drbd/metrics.ts';
import { DrbdStatusReader } from '../../../exporter/collectors/drbd/reader.ts';
import type { ClusterState } from '../../../exporter/health/state.ts';
import { buildCluster } from '../../support/states.ts';
import { runCollectorChecks } from '../run-collector-checks.ts';
import {
  buildDrbdResource,
  helperOutputFile,
  listFailingChecks,
  procDrbdFile,
  writeHelperOutput,
} from './states.ts';

vi.mock('node:fs', async (importOriginal) => {
  const fs = await importOriginal<typeof import('node:fs')>();
  return { ...fs, openSync: vi.fn(fs.openSync) };
});

const behind = { connection: 'Connecting', outOfSync: 8 };

function createScraper(): (cluster?: ClusterState) => ClusterState {
  const reader = new DrbdStatusReader(helperOutputFile, procDrbdFile);
  return (cluster = buildCluster()) => ({
    ...cluster,
    ...reader.report(cluster).state,
  });
}

function setFileAge(ageSeconds: number): void {
  const time = Date.now() / 1000 - ageSeconds;
  utimesSync(helperOutputFile, time, time);
}

test('an unchanged file is read only once', () => {
  const scrape = createScraper();
  writeHelperOutput([buildDrbdResource({ node2: {} })]);
  setFileAge(1);
  vi.mocked(openSync).mockClear();
  expect(scrape().drbd.status).toBe(scrape().drbd.status);
  expect(
    vi.mocked(openSync).mock.calls.filter(([path]) => path === helperOutputFile),
  ).toHaveLength(1);
});

test('new timestamps and counters reuse the problems and the samples', () => {
  const scrape = createScraper();
  writeHelperOutput([buildDrbdResource({ node2: { ...behind, still: 10 } })], 1000);
  const before = scrape();
  writeHelperOutput(
    [buildDrbdResource({ node2: { ...behind, outOfSync: 64, still: 0 } })],
    1010,
  );
  const after = scrape();
  const [problem] = runCollectorChecks(drbdCollector, before).failing;
  expect(problem).toBeDefined();
  expect(runCollectorChecks(drbdCollector, after).failing[0]).toBe(problem);
  for (const { read } of drbdMetrics) expect(read(after)).toBe(read(before));
});

test('a change that keeps the size of the file is noticed at once', () => {
  const scrape = createScraper();
  for (const name of ['aa', 'bb', 'cc', 'dd']) {
    writeHelperOutput([buildDrbdResource({}, { name })]);
    expect(scrape().drbd.status).toMatchObject({ resources: [{ name }] });
  }
});

test("an unchanged file follows Corosync's node names and membership", () => {
  const scrape = createScraper();
  writeHelperOutput([buildDrbdResource({ node2: behind })]);
  setFileAge(1);
  const findProblem = (cluster: ClusterState) =>
    runCollectorChecks(drbdCollector, scrape(cluster)).failing[0];
  expect(findProblem(buildCluster())?.severity).toBe('warning');
  expect(findProblem(buildCluster({ absent: [2] }))?.severity).toBe('info');
  const renamed = buildCluster({ name: (id) => `node${id}.example.org` });
  expect(findProblem(renamed)?.labels.node).toBe('node2.example.org');
});

test('a cached snapshot is not served once the file is stale, incomplete or missing', () => {
  const scrape = createScraper();
  writeHelperOutput([buildDrbdResource({ node2: {} })]);
  expect(listFailingChecks(scrape())).toEqual([]);
  setFileAge(40);
  expect(listFailingChecks(scrape())).toEqual(['DrbdDown node1']);
  writeFileSync(helperOutputFile, '2\n[]\n==> 1\n');
  expect(listFailingChecks(scrape())).toEqual(['DrbdDown node1']);
  rmSync(helperOutputFile);
  expect(listFailingChecks(scrape())).toEqual(['CorosyncExporterHelperMissing node1']);
});
