import { once } from 'node:events';
import {
  appendFileSync,
  mkdtempSync,
  renameSync,
  rmSync,
  utimesSync,
  watch,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { createStatusFileReader } from '../../../exporter/collectors/pacemaker/reading/helper-client.ts';
import { PacemakerStatusReader } from '../../../exporter/collectors/pacemaker/reading/reader.ts';
import { evaluateChecks } from '../../../exporter/health/evaluate.ts';
import {
  isDaemonResponding,
  NOT_INSTALLED,
} from '../../../exporter/model/component.ts';
import { evaluate } from '../../support/evaluate.ts';
import { decideReboot } from '../../support/reboot.ts';
import { buildCluster } from '../../support/states.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { readRecordedXml } from './situation.ts';

test('a status that is stale or truncated is rejected, even if the clock jumps', async () => {
  const pacemaker = new PacemakerStatusReader(createStatusFileReader(tempDir));
  const up = async () => {
    const { state } = await pacemaker.report(buildCluster());
    return isDaemonResponding(state?.pacemaker ?? NOT_INSTALLED);
  };
  const write = (text: string, age: number) => {
    for (const [name, content] of [
      ['status.xml', text],
      ['alive', ''],
    ] as const) {
      writeFileSync(join(tempDir, name), content);
      utimesSync(join(tempDir, name), Date.now() / 1000 - age, Date.now() / 1000 - age);
    }
  };
  expect(await up()).toBeUndefined();
  write(readRecordedXml('healthy-status'), 70);
  expect(await up()).toBe(false);
  write(readRecordedXml('healthy-status'), 1);
  expect(await up()).toBe(true);
  vi.useFakeTimers({ now: Date.now() + 3_600_000, toFake: ['Date'] });
  expect(await up()).toBe(true);
  vi.useRealTimers();
  write('', 2);
  expect(await up()).toBe(false);
  write(readRecordedXml('healthy-status').slice(0, 800), 3);
  expect(await up()).toBe(false);
});

test.each(['status.xml', 'configuration.xml'])(
  'an oversized %s is reported with the limit, refuses a reboot, and is not blamed on Pacemaker',
  async (name) => {
    const directory = mkdtempSync(join(tempDir, 'helper-'));
    writeFileSync(join(directory, 'status.xml'), readRecordedXml('healthy-status'));
    writeFileSync(join(directory, 'alive'), '');
    appendFileSync(join(directory, name), ' '.repeat(5_000_000));
    const reader = new PacemakerStatusReader(createStatusFileReader(directory));
    const { state, exceededLimit } = await reader.report(buildCluster());
    const exceededLimits = exceededLimit ? [exceededLimit] : [];
    const cluster = { ...buildCluster(), ...state, exceededLimits };
    expect(isDaemonResponding(cluster.pacemaker)).toBeUndefined();
    const { problems } = evaluateChecks(cluster);
    expect(problems.map(({ check }) => check.id)).toEqual([
      'CorosyncExporterLimitExceeded',
    ]);
    expect(decideReboot(evaluate(cluster))).toMatchObject({
      yes: false,
      reason: expect.stringContaining('4 MiB'),
    });
  },
);

test('each new status triggers exactly one change notification', async () => {
  const changed = vi.fn();
  const read = createStatusFileReader(tempDir, changed);
  for (const number of [1, 2, 3]) {
    read('status');
    writeFileSync(join(tempDir, 'next'), `${number}`);
    renameSync(join(tempDir, 'next'), join(tempDir, 'status.xml'));
    await expect.poll(() => changed.mock.calls.length).toBe(number);
    expect(read('status')?.text).toBe(`${number}`);
  }
});

const buildStatus = ({ score = 5, date = 0, generation = 1, online = true }): string =>
  `<last_update time="${date}"/><node online="${online}"/><node_attributes><node name="node2">
<attribute name="master-db" value="${score}"/><attribute name="site" value="a"/>
</node></node_attributes></pacemaker-result><!-- ${generation} -->`;

/** Publishes a first status, and reads it. `publish` resolves once the watchers have seen the next. */
function watchStatus(shownAttributes?: RegExp) {
  const directory = mkdtempSync(join(tempDir, 'helper-'));
  const path = join(directory, 'status.xml');
  writeFileSync(path, buildStatus({}));
  const changed = vi.fn();
  const read = createStatusFileReader(directory, changed, shownAttributes);
  read('status');
  const publish = async (text: string): Promise<void> => {
    const watcher = watch(path);
    writeFileSync(`${path}.new`, text);
    renameSync(`${path}.new`, path);
    await once(watcher, 'change');
    watcher.close();
    await setImmediate();
  };
  return { changed, publish, readText: () => read('status')?.text };
}

test.each([undefined, /^site$/])(
  'a new score is neither announced nor returned if the outputs show %s, but the next change is',
  async (shownAttributes) => {
    const { changed, publish, readText } = watchStatus(shownAttributes);
    await publish(buildStatus({ score: 6, date: 1 }));
    expect(readText()).toBe(buildStatus({}));
    await publish(buildStatus({ score: 7, date: 2 }));
    expect(changed).not.toHaveBeenCalled();
    const failure = buildStatus({ score: 7, date: 3, online: false });
    await publish(failure);
    expect(changed).toHaveBeenCalledOnce();
    expect(readText()).toBe(failure);
  },
);

test.each([
  ['a new score that an output shows', { score: 6 }, /^master-/],
  ['a new score and a new generation', { score: -1, generation: 2 }, undefined],
  ['a new score and a lost node', { score: 6, online: false }, undefined],
  ['no visible change, as for the configuration', { date: 1 }, undefined],
])('a status with %s is announced and returned', async (_, change, shownAttributes) => {
  const { changed, publish, readText } = watchStatus(shownAttributes);
  await publish(buildStatus(change));
  expect(changed).toHaveBeenCalledOnce();
  expect(readText()).toBe(buildStatus(change));
});

test('a stopped Pacemaker stays down, and refuses reboots, while its helper is stopped too', async ({
  onTestFinished,
}) => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const directory = mkdtempSync(join(tempDir, 'helper-'));
  const statusPath = join(directory, 'status.xml');
  const reader = new PacemakerStatusReader(createStatusFileReader(directory));
  const assessAfter = async (seconds: number) => {
    vi.advanceTimersByTime(1000 * seconds);
    const { state } = await reader.report(buildCluster());
    const cluster = { ...buildCluster(), ...state };
    return {
      checks: evaluateChecks(cluster).problems.map(({ check }) => check.id),
      mayReboot: decideReboot(evaluate(cluster)).yes,
    };
  };
  const down = { checks: ['PacemakerDown'], mayReboot: false };
  for (const secondsUntilRead of [0, 60]) {
    writeFileSync(statusPath, '');
    expect(await assessAfter(0)).toEqual(down);
    rmSync(statusPath);
    expect(await assessAfter(secondsUntilRead)).toEqual(down);
    expect(await assessAfter(10)).toEqual(down);
  }
  expect(await assessAfter(3_600)).toEqual(down);
});

test.each([
  ['on another node', { members: { 1: 0, 2: 1 }, pid: 0 }, 'silent'],
  ['locally', { members: { 1: 1, 2: 1 }, pid: 42 }, 'unwatched'],
])(
  'a deleted status blames the helper only beside Pacemaker: it runs %s',
  async (_, group, reason) => {
    const directory = mkdtempSync(join(tempDir, 'helper-'));
    const reader = new PacemakerStatusReader(createStatusFileReader(directory));
    const cluster = { ...buildCluster(), groups: [{ name: 'crmd', ...group }] };
    writeFileSync(join(directory, 'status.xml'), '');
    await reader.report(cluster);
    rmSync(join(directory, 'status.xml'));
    expect((await reader.report(cluster)).state?.pacemaker?.noStatusReason).toBe(
      reason,
    );
  },
);
