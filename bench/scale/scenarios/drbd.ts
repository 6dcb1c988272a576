import { chmodSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { listIntegers, replaceFile } from '../fixtures.ts';
import type { ScaleScenario, ScaleScenarioRun } from '../scenario.ts';
import { createHelperStepFunction } from '../stepped-helper.ts';

const SAMPLES = new URL(
  '../../../test/collectors/drbd/samples.json.gz',
  import.meta.url,
);

/** The output of a real DRBD 9 on one node in one situation. */
interface DrbdSample {
  readonly situation: string;
  readonly node: number;
  readonly status: string;
  readonly module: string;
}

/** The scenarios with thousands of DRBD volumes. */
export const drbdScenarios: readonly ScaleScenario[] = [5_000, 10_000].map((count) => ({
  id: `drbd-${count}`,
  title: `${count.toLocaleString('en')} DRBD volumes`,
  method:
    'One resource for each volume, as LINSTOR creates them, with three replicas. A stand-in for drbdsetup repeats the recorded output of a real DRBD 9. drbd-status writes a new file before each request. In brackets: the CPU time between that and the request.',
  async measure(run) {
    const directory = run.createNodeDirectory();
    const publish = simulateDrbd(run, directory, count);
    await publish('connected');
    const exporter = await run.startExporter({ directory, nodeCount: 3 });
    const measure = async (name: string, situation: string, path?: string) => {
      const before = await exporter.measureReaction(() => publish(situation));
      const { cpuMs, body } = await exporter.measureRequest(path);
      run.record(`${name} (CPU ms)`, `${cpuMs} (+ ${before.cpuMs})`);
      return body;
    };
    // The first scrapes compile the code.
    for (const _ of listIntegers(2)) await exporter.measureRequest();
    await measure('scrape, nothing has changed', 'connected');
    const metrics = await measure('scrape, one node is disconnected', 'cut3');
    const staleCount = metrics.match(/^drbd_copy_up_to_date.* 0$/gm)?.length ?? 0;
    run.record('replicas reported as stale', staleCount);
    await measure('next scrape', 'cut3');
    await measure('page', 'cut3', '/');
    await measure('scrape, DRBD has lost quorum', 'reconnecting');
    await measure('scrape, all nodes are back', 'connected');
  },
}));

/** Returns a function that makes drbd-status publish all volumes in a recorded situation. */
export function simulateDrbd(
  run: ScaleScenarioRun,
  directory: string,
  volumeCount: number,
): (situation: string) => Promise<void> {
  const samples: DrbdSample[] = JSON.parse(`${gunzipSync(readFileSync(SAMPLES))}`)[9];
  const names = listIntegers(volumeCount, 0x1000_0000).map(
    (i) => `pm-${i.toString(16)}`,
  );
  const getPath = (name: string): string => join(directory, name);
  const renderSettings = (name: string): string =>
    `resource "${name}" {\n    options {\n        quorum          majority;\n    }\n}\n`;
  replaceFile(getPath('show'), names.map(renderSettings).join(''));
  replaceFile(getPath('bin/drbdsetup'), `#!/bin/sh\nexec cat "${directory}/$1"\n`);
  chmodSync(getPath('bin/drbdsetup'), 0o755);
  const args = ['run', 'drbd-state', 'proc-drbd'].map(getPath);
  const stepHelper = createHelperStepFunction(run, 'drbd-status', args, {
    PATH: `${getPath('bin')}:${process.env.PATH}`,
  });
  return (situation) => {
    const sample = samples.find(
      (each) => each.situation === situation && each.node === 1,
    );
    if (sample === undefined) throw new Error(`There is no DRBD sample ${situation}`);
    const [resource] = JSON.parse(sample.status);
    replaceFile(
      getPath('status'),
      names.map((name) => ({ ...resource, name })),
    );
    replaceFile(getPath('proc-drbd'), sample.module);
    return stepHelper();
  };
}
