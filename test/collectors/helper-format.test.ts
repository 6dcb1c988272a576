import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { DrbdStatusReader } from '../../exporter/collectors/drbd/reader.ts';
import { parseRebootSimulation } from '../../exporter/collectors/pacemaker/parse/simulation.ts';
import {
  createSettingsReportReader,
  createStatusFileReader,
} from '../../exporter/collectors/pacemaker/reading/helper-client.ts';
import { PacemakerStatusReader } from '../../exporter/collectors/pacemaker/reading/reader.ts';
import { pacemakerReboot } from '../../exporter/collectors/pacemaker/reboot/blocker.ts';
import { ProxmoxHaStatusReader } from '../../exporter/collectors/proxmox/reader.ts';
import type { ComponentReading } from '../../exporter/model/component.ts';
import { listProblems } from '../support/evaluate.ts';
import { buildRebootQuestion } from '../support/reboot.ts';
import { buildCluster, buildPacemaker, buildResource } from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';
import { readRecordedXml } from './pacemaker/situation.ts';

const INCOMPATIBLE = { isInstalled: true, noStatusReason: 'incompatible' };

const readReleasedOutput = (name: string): string =>
  readFileSync(`test/helpers/released-output/${name}/expected`, 'utf8');

/** Writes files into a new directory, and returns its path. */
function publish(files: Readonly<Record<string, string>>): string {
  const directory = mkdtempSync(join(tempDir, 'run-'));
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(directory, name), text);
  return directory;
}

async function readPacemaker(files: Readonly<Record<string, string>>) {
  const directory = publish({
    'status.xml': readRecordedXml('healthy-status'),
    'reasons.xml': '<proof node="node1" state="complete" />\n',
    alive: '\n1 /dev/sdb\n',
    ...files,
  });
  const reader = new PacemakerStatusReader(createStatusFileReader(directory));
  return reader.report(buildCluster());
}

/** Reads the output of the release, with `lines` before its JSON. */
function readDrbd(lines: string) {
  const drbd = readReleasedOutput('drbd-9').replace('\n', `\n${lines}`);
  const directory = publish({ drbd, proc: '' });
  const reader = new DrbdStatusReader(join(directory, 'drbd'), join(directory, 'proc'));
  return reader.report(buildCluster());
}

/** Reads the output of the release, with `section` at its end. */
function readProxmox(section: string) {
  const proxmox = readReleasedOutput('proxmox').replace(/==> \d+$/, `${section}$&`);
  const reader = new ProxmoxHaStatusReader(join(publish({ proxmox }), 'proxmox'));
  return reader.report(buildCluster());
}

describe.each([
  {
    name: 'pacemaker',
    read: (number?: number) =>
      readPacemaker(number ? { 'format.xml': `<format number="${number}" />\n` } : {}),
  },
  {
    name: 'proxmox',
    read: (number?: number) => readProxmox(number ? `==> format\n${number}\n` : ''),
  },
  {
    name: 'drbd',
    read: (number?: number) => readDrbd(number ? `format ${number}\n` : ''),
  },
])('$name-status', ({ name, read }) => {
  const getReading = async (number?: number): Promise<ComponentReading | undefined> =>
    Reflect.get((await read(number)).state, name);

  test('of release 2.0.0 gives the same status as one that writes format 1', async () => {
    const numbered = await getReading(1);
    expect(numbered?.status).toBeDefined();
    expect(await getReading()).toEqual(numbered);
  });

  test.each([2, 10])('with format %i gives no status and no events', async (number) => {
    const { state, ...rest } = await read(number);
    expect(Reflect.get(state, name)).toEqual(INCOMPATIBLE);
    expect(state).not.toHaveProperty('sbd');
    expect(rest).toEqual({});
  });

  test('with an unknown format raises one alert, which asks to copy it again', () => {
    expect(listProblems(buildCluster({ [name]: 'incompatible' }))).toMatchObject([
      {
        check: { id: 'CorosyncExporterHelperOutdated' },
        labels: { helper: `${name}-status`, node: 'node1' },
        cause: expect.stringContaining('Copy'),
      },
    ]);
  });
});

test.each([
  ['from before release 2.0.0', { 'reasons.xml': '<reboot node="node1" />\n' }],
  ['whose format.xml has no number', { 'format.xml': '' }],
])('a pacemaker-status %s gives no status', async (_, files) => {
  expect(await readPacemaker(files)).toEqual({ state: { pacemaker: INCOMPATIBLE } });
});

test('a drbd-status from before release 2.0.0 gives no status for a stale replica', () => {
  expect(readDrbd('since 1799990000 data 0 node3\n')).toEqual({
    state: { drbd: INCOMPATIBLE },
  });
});

describe('the decision on a reboot', () => {
  const FORMAT = { 'format.xml': '<format number="1" />\n' };
  const SBD = { 'sbd.xml': '<sbd devices="0" />\n' };
  const decide = (files: Record<string, string>, promotable = false) => {
    const db = buildResource('db', ['node1', 'node2'], {
      clone: 'db-clone',
      promotable,
    });
    const reboot = parseRebootSimulation('<proof node="node1" state="complete"/>');
    const cluster = buildCluster({ pacemaker: buildPacemaker([db], { reboot }) });
    const state = { ...cluster, ...createSettingsReportReader(publish(files))() };
    const question = { ...buildRebootQuestion(state), checkedResources: ['db'] };
    return pacemakerReboot.blockers
      .filter(({ subject }) => subject !== "Pacemaker's simulation")
      .map((blocker) => blocker.judge(state, question))
      .filter(({ kind }) => kind !== 'safe');
  };

  test('asks for the new pacemaker-status only if the node has a promotable resource', () => {
    expect(decide(SBD, true)).toMatchObject([
      { kind: 'unknown', code: 'PacemakerHelperVersionDiffers', permanent: true },
    ]);
    expect(decide(SBD)).toEqual([]);
    expect(decide({ ...SBD, ...FORMAT }, true)).toEqual([]);
  });

  test("says that waiting does not help only if sbd's file is unreadable", () => {
    const refusal = { kind: 'unknown', code: 'PacemakerSbdTimeoutConflict' };
    expect(decide({ ...FORMAT, 'sbd.xml': '' })).toMatchObject([
      { ...refusal, permanent: true, nextStep: expect.stringContaining('hacluster') },
    ]);
    expect(decide(FORMAT)).toMatchObject([{ ...refusal, permanent: false }]);
  });
});
