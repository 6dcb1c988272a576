import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { hostname, release } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import {
  KernelModuleProbe,
  withKernelModuleFault,
} from '../../../exporter/collectors/drbd/kernel-module.ts';
import { DrbdStatusReader } from '../../../exporter/collectors/drbd/reader.ts';
import { selectProblemsReportedByThisNode } from '../../../exporter/health/ownership.ts';
import { buildCluster } from '../../support/states.ts';
import { tempDir } from '../../support/temp-dir.ts';
import {
  formatRebootableNodes,
  helperOutputFile,
  listDrbdProblems,
  procDrbdFile,
  writeHelperOutput,
} from './states.ts';

vi.mock('node:fs/promises', async (importOriginal) => {
  const fs = await importOriginal<typeof import('node:fs/promises')>();
  return { ...fs, readFile: vi.fn(fs.readFile) };
});

type Files = Readonly<Record<string, string>>;

const root = join(tempDir, 'root');
const moduleIndex = `lib/modules/${release()}/modules.dep`;
const withoutModule = { [moduleIndex]: 'kernel/fs/xfs/xfs.ko.xz:\n' };
const withModule = {
  [moduleIndex]: 'updates/dkms/drbd.ko.xz: kernel/lib/libcrc32c.ko.xz\n',
};
const drbd84Config = `resource db {\n  on ${hostname()} {\n    address 192.0.2.1:7789;\n  }\n}\n`;
const drbd9Config = `resource "db"\n{\n  on "${hostname()}"\n  {\n    node-id 0;\n  }\n}\n`;
const configured = { 'etc/drbd.d/db.res': drbd84Config };

// On a busy machine, a search could otherwise reach its timeout.
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['performance', 'setTimeout', 'clearTimeout'] });
});
afterEach(() => {
  rmSync(root, { recursive: true, force: true });
  vi.mocked(readFile).mockReset();
  vi.useRealTimers();
});

function writeFiles(files: Files): void {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  }
}

/** Sets up a host, and returns a function that lists its DRBD problems. */
function createHost(files: Files, loadedVersion?: string) {
  writeFiles(files);
  writeHelperOutput([]);
  if (loadedVersion) writeFileSync(procDrbdFile, `version: ${loadedVersion}\n`);
  else rmSync(procDrbdFile);
  const reader = withKernelModuleFault(
    new DrbdStatusReader(helperOutputFile, procDrbdFile),
    new KernelModuleProbe({ procFile: procDrbdFile, root }),
  );
  return async () => {
    const cluster = buildCluster();
    return listDrbdProblems({ ...cluster, ...(await reader.report(cluster)).state });
  };
}

test('DrbdCannotStart fails on a node that has a resource but no module, and refuses its reboot', async () => {
  expect(await createHost({ ...configured, ...withoutModule })()).toMatchObject([
    {
      check: { id: 'DrbdCannotStart' },
      labels: { node: 'node1' },
      cause: `${root}/etc/drbd.d/db.res configures a resource, but kernel ${release()} has no DRBD module`,
      blocksRebootOf: ['node1'],
    },
  ]);
});

test('DrbdCannotStart fails if DRBD 8.4 is loaded, but a resource of LINSTOR needs DRBD 9', async () => {
  expect(
    await createHost({ 'var/lib/linstor.d/db.res': drbd9Config }, '8.4.11')(),
  ).toMatchObject([
    {
      check: { id: 'DrbdCannotStart' },
      cause: expect.stringContaining('needs DRBD 9'),
    },
  ]);
});

test.each([
  [
    'counts as configured if another kernel has the module',
    'drbd.ko.xz',
    ['DrbdCannotStart'],
  ],
  ['raises no alert on a host that has never had the module', 'other.ko.xz', []],
])('a resource file that only root may read %s', async (_, otherModule, expected) => {
  const fs =
    await vi.importActual<typeof import('node:fs/promises')>('node:fs/promises');
  const listProblems = createHost({
    'etc/drbd.d/db.res': '',
    'lib/modules/4.18.0-1/modules.dep': `extra/${otherModule}:\n`,
    ...withoutModule,
  });
  vi.mocked(readFile).mockImplementation(async (path, options) => {
    if (`${path}`.endsWith('.res'))
      throw Object.assign(new Error(), { code: 'EACCES' });
    return fs.readFile(path, options);
  });
  expect((await listProblems()).map(({ check }) => check.id)).toEqual(expected);
});

test.each<[title: string, files: Files, loadedVersion?: string]>([
  ['DRBD is not installed', withoutModule],
  [
    'only drbd-utils is installed',
    {
      ...withoutModule,
      'etc/drbd.d/global_common.conf': 'global {}',
      'etc/drbd.d/db.res.example': drbd84Config,
    },
  ],
  [
    'LINSTOR has no resources',
    {
      ...withoutModule,
      'etc/drbd.d/linstor-resources.res': 'include "/var/lib/linstor.d/*.res";',
    },
  ],
  [
    'the resource is commented out',
    { ...withoutModule, 'etc/drbd.d/db.res': drbd84Config.replace(/^/gm, '# ') },
  ],
  [
    'the resource is for other hosts',
    { ...withoutModule, 'etc/drbd.d/db.res': 'resource db { on alice {} on bob {} }' },
  ],
  ['the module is installed but not loaded yet', { ...configured, ...withModule }],
  ['the module index is not visible, as in a container', configured],
  ['DRBD 8.4 runs a configuration for DRBD 8.4', configured, '8.4.11'],
  [
    'DRBD 9 was loaded from outside of /lib/modules',
    { ...withoutModule, 'etc/drbd.d/db.res': drbd9Config },
    '9.2.17',
  ],
])('DrbdCannotStart passes if %s', async (_, files, loadedVersion) => {
  expect(await createHost(files, loadedVersion)()).toEqual([]);
});

test('DrbdCannotStart resolves as soon as the module is loaded', async () => {
  const listProblems = createHost({ ...configured, ...withoutModule });
  expect(await listProblems()).toHaveLength(1);
  writeFileSync(procDrbdFile, 'version: 9.2.17\n');
  expect(await listProblems()).toEqual([]);
});

test('the module index is read again after a minute, and not in every scrape', async () => {
  const listProblems = createHost({ ...configured, ...withoutModule });
  expect(await listProblems()).toHaveLength(1);
  writeFiles(withModule);
  expect(await listProblems()).toHaveLength(1);
  vi.advanceTimersByTime(61_000);
  expect(await listProblems()).toEqual([]);
});

test('while the disk hangs, the last result is reported and only one read waits', async () => {
  const listProblems = createHost({ ...configured, ...withoutModule });
  expect(await listProblems()).toHaveLength(1);
  vi.mocked(readFile)
    .mockClear()
    .mockReturnValue(new Promise<never>(() => {}));
  for (let minute = 1; minute <= 3; minute += 1) {
    vi.advanceTimersByTime(61_000);
    const problems = listProblems();
    vi.advanceTimersByTime(500);
    expect(await problems).toHaveLength(1);
  }
  vi.useRealTimers();
  await expect.poll(() => readFile).toHaveBeenCalledOnce();
});

test('DrbdKernelModuleMissing blocks the reboot of that node only, and that node reports it', () => {
  const cluster = buildCluster();
  const view = { quorate: true, ...cluster.peerReports[2], pendingChanges: ['drbd'] };
  const state = { ...cluster, peerReports: { ...cluster.peerReports, 2: view } };
  const problems = listDrbdProblems(state);
  expect(problems).toMatchObject([
    {
      check: { id: 'DrbdKernelModuleMissing' },
      labels: { node: 'node2' },
      command: expect.stringMatching(/^ssh node2 dkms status/),
    },
  ]);
  expect(formatRebootableNodes(state)).toBe('node1 node3');
  expect(selectProblemsReportedByThisNode(state, problems)).toEqual([]);
  expect(selectProblemsReportedByThisNode({ ...state, localId: 2 }, problems)).toEqual(
    problems,
  );
});
