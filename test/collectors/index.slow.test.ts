import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import type { Collector } from '../../exporter/collectors/collector.ts';
import { collectors } from '../../exporter/collectors/index.ts';
import { tempDir } from '../support/temp-dir.ts';

const [, code = ''] =
  /```ts\n(.*?)```/s.exec(readFileSync('CONTRIBUTING.md', 'utf8')) ?? [];

/** Saves the example of CONTRIBUTING.md, with its sysfs directory replaced. */
function saveExample(sysfs: string): string {
  const file = join(tempDir, 'collector.mts');
  const source = code
    .replace(
      /from '(\.[^']+)'/g,
      (_, path) => `from '${resolve('exporter/collectors/dlm', path)}'`,
    )
    .replace('/sys/kernel/dlm', sysfs);
  writeFileSync(file, source);
  return file;
}

test('the collector in CONTRIBUTING.md is formatted', () => {
  const args = ['check', '--write', '--stdin-file-path=exporter/collector.ts'];
  const { stdout } = spawnSync('node_modules/.bin/biome', args, {
    input: code,
    encoding: 'utf8',
  });
  expect(stdout).toBe(code);
});

test('the collector in CONTRIBUTING.md has no type errors', () => {
  const project = join(tempDir, 'tsconfig.json');
  const settings = {
    extends: resolve('tsconfig.json'),
    compilerOptions: {
      typeRoots: [resolve('node_modules/@types')],
      rewriteRelativeImportExtensions: false,
    },
    include: [saveExample('/sys/kernel/dlm')],
  };
  writeFileSync(project, JSON.stringify(settings));
  const { status, stdout } = spawnSync('node_modules/.bin/tsc', ['-p', project], {
    encoding: 'utf8',
  });
  expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
}, 120_000);

test('the collector in CONTRIBUTING.md needs only its registration to be served and documented', async () => {
  const sysfs = join(tempDir, 'dlm');
  for (const [name, status] of Object.entries({ a: 'ff\n', b: '0\n' })) {
    mkdirSync(join(sysfs, name), { recursive: true });
    writeFileSync(join(sysfs, name, 'recover_status'), status);
  }
  const dlm = (await import(saveExample(sysfs))).dlmCollector;
  (collectors as Collector[]).push(dlm);
  // These modules read the list of collectors when they are loaded.
  const { generatedFiles } = await import('../../scripts/generate/files.ts');
  const { ClusterMonitor } = await import('../../exporter/monitor/cluster-monitor.ts');
  const { createDemoCorosync } = await import('../../exporter/demo/scenario.ts');
  const { createScraper } = await import('../support/expose-text.ts');

  const readers = [dlm.createReader?.({}) as never];
  const text = await createScraper(
    new ClusterMonitor({ corosync: createDemoCorosync(), readers, joinsGroups: false }),
  )();
  expect(text).toContain('dlm_lockspace_running{lockspace="a"} 1\n');
  expect(text).toContain('corosync_exporter_collector_success{collector="dlm"} 1\n');
  expect(text).toMatch(
    /^corosync_health_check\{check="DlmLockspaceStopped",.*lockspace="b"/m,
  );
  expect(generatedFiles['config/alerts.yml']?.()).toContain(
    'alert: DlmLockspaceStopped',
  );
  expect(generatedFiles['docs/alerts.md']?.()).toContain('### DlmLockspaceStopped');
  expect(generatedFiles['docs/metrics.md']?.()).toContain(
    '`dlm_lockspace_running{lockspace}`',
  );
});
