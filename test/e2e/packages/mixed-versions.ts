import { resolve } from 'node:path';
import { Lab } from '../../lab/lab.ts';
import type { PastRelease } from '../../support/releases.ts';
import { buildRelease } from './releases.ts';
import { step } from './steps.ts';

/** Checks that an earlier exporter and this one exchange peer reports. */
export async function testMixedVersions(release: PastRelease): Promise<void> {
  console.log('An earlier exporter beside this one');
  const lab = await Lab.up({ nodes: 2 });
  try {
    const programs = [
      `${buildRelease(release)}/dist/exporter/main.js`,
      resolve('dist/exporter/main.js'),
    ];
    for (const [index, program] of programs.entries())
      lab.spawn(index + 1, program, [], { stdio: 'ignore' });
    for (const { nodeid } of lab.nodes) {
      await step(`node ${nodeid} has the reports of both nodes`, async () => {
        const { stdout } = await lab.exec(nodeid, 'curl', [
          '-s',
          'localhost:15405/api/v1/state',
        ]);
        const { views } = JSON.parse(stdout);
        return views[1]?.quorate && views[2]?.quorate;
      });
    }
  } finally {
    await lab.down();
  }
}
