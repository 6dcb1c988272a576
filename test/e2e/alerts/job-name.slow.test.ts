import { execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll } from 'vitest';
import { tempDir } from '../../support/temp-dir.ts';
import { expectFiring, test } from './promtool.ts';

const rules = join(tempDir, 'alerts.yml');

beforeAll(() => {
  const [command = 'false'] =
    /sed -i .* alerts\.yml$/m.exec(readFileSync('docs/install.md', 'utf8')) ?? [];
  copyFileSync('config/alerts.yml', rules);
  execFileSync('sh', ['-c', command], { cwd: tempDir });
});

const target = (job: string) => `{job="${job}",cluster="${job}",instance="node1"}`;

test('after the command in the installation guide, the rules accept other job names', () => {
  const healthy = {
    [`up${target('ha-berlin')}`]: 1,
    [`corosync_up${target('ha-berlin')}`]: 1,
    [`up${target('node-exporter')}`]: 0,
  };
  expectFiring([rules], healthy, {});
  expectFiring(
    [rules],
    { ...healthy, [`up${target('ha-munich')}`]: 0 },
    { CorosyncSilent: 1, CorosyncExporterDown: 1 },
  );
  expectFiring([rules], {}, { CorosyncNoTargets: 1 });
});
