import type { ScaleScenario } from '../scenario.ts';
import { simulatePacemakerNode } from './pacemaker.ts';

/** The scenario that measures the output of `check` and `status` during a mass failure. */
export const failedResourcesScenario: ScaleScenario = {
  id: 'failed-1000',
  title: '1,000 failed Pacemaker resources',
  method:
    'Each resource has failed on all three nodes. The helper has published the status, but no prediction. NRPE 2 passes on 1 KiB of plugin output, and Nagios 3 reads 4 KiB.',
  async measure(run) {
    const options = { resourceCount: 1_000, condition: 'failed' } as const;
    const node = await simulatePacemakerNode(run, options);
    const exporter = await run.startExporter({ ...node, nodeCount: 3 });
    await exporter.fetch('/metrics');
    const { code, stdout, cpuMs } = await exporter.runCommand(['check', '--now']);
    const [firstLine = ''] = stdout.split('\n');
    run.record('`check --now`: exit status', `${code}`);
    run.record('`check --now`: output (bytes)', Buffer.byteLength(stdout));
    run.record('`check --now`: first line (bytes)', Buffer.byteLength(firstLine));
    run.record('`check --now`: in the exporter (CPU ms)', cpuMs);
    const status = await exporter.runCommand(['status']);
    run.record(
      '`status`: output (lines)',
      status.code === 0
        ? status.stdout.trimEnd().split('\n').length
        : `exit status ${status.code}`,
    );
  },
};
