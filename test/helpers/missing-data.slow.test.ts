import { spawnSync } from 'node:child_process';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { proxmoxCollector } from '../../exporter/collectors/proxmox/collector.ts';
import { ProxmoxHaStatusReader } from '../../exporter/collectors/proxmox/reader.ts';
import type { ProxmoxState } from '../../exporter/collectors/proxmox/state.ts';
import { assessState, file, identifyProblem } from '../collectors/proxmox/pve.ts';
import { runCollectorChecks } from '../collectors/run-collector-checks.ts';
import { buildCluster } from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';

/** The output file at the end of an iteration, and the simulated Unix time. */
interface Output {
  readonly time: number;
  readonly text: string;
}

cpSync('test/helpers/released-output', tempDir, { recursive: true });
writeFileSync(join(tempDir, 'drbdsetup'), '#!/bin/sh\ncat "drbdsetup-$1"\n', {
  mode: 0o755,
});

/** The lines that the helper has logged in the last run. */
let log: string[];

/** Runs a helper on recorded data, with one iteration per character of `pattern`. */
function runHelper<Result = Output>(
  data: string,
  input: string,
  fault: string,
  pattern: string,
): Result[] {
  const [name, ...paths] =
    data === 'proxmox'
      ? ['proxmox', 'pve', 'replication-state']
      : ['drbd', 'state', 'proc-drbd'];
  const output = join(tempDir, data, name);
  writeFileSync(output, '');
  rmSync(join(tempDir, data, 'state'), { force: true });
  const args = [
    resolve('test/helpers/run_with_failing_input.py'),
    output,
    input,
    fault,
    pattern,
    resolve(`helpers/${name}_status.py`),
    '.',
    ...paths,
  ];
  const env = { PATH: `${tempDir}:${process.env.PATH}` };
  const { stdout, stderr } = spawnSync('python3', args, {
    cwd: join(tempDir, data),
    env,
  });
  log = `${stderr}`.split('\n').filter(Boolean);
  return JSON.parse(`${stdout}`);
}

const listInputs = (data: string): string[] => runHelper<string>(data, 'list', '', '.');

test.each([
  ['proxmox', '.rrd', 'EIO', 'Input/output error'],
  ['drbd-9', '--json', 'exit', 'drbdsetup exited with status 20: Refused'],
  ['drbd-9', '--json', 'garbage', 'invalid JSON'],
])(
  'with %s, a failure of %s (%s) and its end are logged once',
  (data, input, fault, message) => {
    runHelper(data, input, fault, '.xxxx..xx');
    const failure = expect.stringContaining(message);
    expect(log).toEqual([
      failure,
      expect.stringMatching(/^Can read .* again$/),
      failure,
    ]);
  },
);

describe('proxmox-status', () => {
  const inputs = listInputs('proxmox').map((path) =>
    path.replace(`${tempDir}/proxmox`, ''),
  );
  const healthy = runHelper('proxmox', '', '', '.....');

  test('reads all inputs through the functions that this test intercepts', () => {
    expect(inputs).toEqual(
      expect.arrayContaining([
        'pve/.rrd',
        'pve/nodes/node1/qemu-server/100.conf',
        '/replication-state',
      ]),
    );
  });

  test.each(inputs)(
    'tolerates one failed read of %s, and reports a lasting failure',
    (input) => {
      expect(runHelper('proxmox', input, 'ENOENT', '.x.x.')).toEqual(healthy);
      const [, once, twice, recovered] = runHelper('proxmox', input, 'EIO', '.xx.');
      expect([once, recovered]).toEqual([healthy[1], healthy[3]]);
      writeFileSync(file, `${twice?.text}`);
      const { state } = new ProxmoxHaStatusReader(file).report(buildCluster());
      const { failing } = runCollectorChecks(proxmoxCollector, state);
      expect(failing).toMatchObject([
        {
          check: { variant: 'unresponsive' },
          cause: expect.stringContaining(`${input}: Input/output error`),
        },
      ]);
    },
  );

  test.each([
    '.members',
    '.vmlist',
    'manager_status',
    'node1/lrm_status',
    'replication-state',
  ])('does not take invalid JSON in %s for an empty file', (input) => {
    expect(runHelper('proxmox', input, 'garbage', 'x')[0]?.text).toContain(
      `${input}: Invalid content`,
    );
  });

  test('publishes a deleted file as empty in the second iteration', () => {
    const outputs = runHelper('proxmox', 'rules.cfg', 'ENOENT', '.xx.');
    expect(outputs.map(({ text }) => text.includes('==> ha/rules.cfg\n\n'))).toEqual([
      false,
      false,
      true,
      false,
    ]);
  });

  test('reports an online node whose pvestatd has been silent for a minute', () => {
    const nodelist = { node1: { id: 1, online: 1 }, node2: { id: 2, online: 0 } };
    writeFileSync(
      join(tempDir, 'proxmox/pve/.members'),
      JSON.stringify({ cluster: { quorate: 1 }, nodelist }),
    );
    // The recorded .rrd never changes.
    const reported = runHelper('proxmox', '', '', '........').map(({ text }) => {
      writeFileSync(file, text);
      const state = new ProxmoxHaStatusReader(file).read([1, 2]) as ProxmoxState;
      return assessState(state)
        .problems.map(identifyProblem)
        .filter((each) => each.includes('Pvestatd'));
    });
    expect(reported.slice(0, 7).flat()).toEqual([]);
    expect(reported[7]).toEqual(['ProxmoxPvestatdDown node1']);
  });
});

describe.each(['drbd-8.4', 'drbd-9'])('drbd-status with %s', (data) => {
  const faults = listInputs(data).map((input) => [
    input,
    input.startsWith('drbdsetup') ? 'timeout' : 'EIO',
  ]);
  if (data === 'drbd-9') faults.push(['--json', 'garbage']);

  test.each(faults)(
    'publishes nothing while %s fails with %s, and retries early',
    (input, fault) => {
      const [first, once, next, ...rest] = runHelper(data, input, fault, '.x.xxx');
      expect(once?.text).toBe(first?.text);
      expect(next?.text).not.toBe(first?.text);
      // The exporter accepts an age of 30 s, and a successful read can take 10 s.
      expect(Number(next?.time) - Number(first?.time)).toBeLessThan(20);
      expect(rest.map(({ text }) => text)).toEqual(rest.map(() => next?.text));
    },
  );
});
