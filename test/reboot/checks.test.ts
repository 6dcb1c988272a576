import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { askWithChecks } from '../../exporter/cli/may-reboot/checks/ask.ts';
import { planChecks } from '../../exporter/cli/may-reboot/checks/plan.ts';
import { runCheck } from '../../exporter/cli/may-reboot/checks/run.ts';
import { formatRebootAnswer } from '../../exporter/cli/may-reboot/command.ts';
import {
  parseDatabases,
  parseRebootSimulation,
} from '../../exporter/collectors/pacemaker/parse/simulation.ts';
import type { PacemakerResource } from '../../exporter/collectors/pacemaker/state.ts';
import {
  decodeCommandInput,
  encodeCommandInput,
} from '../../exporter/formats/reboot-command-input.ts';
import type { RebootAnswer, RebootRequest } from '../../exporter/model/reboot.ts';
import { listOwnChecks } from '../../exporter/reboot/own-checks.ts';
import { explainForeignControl } from '../../exporter/util/root-only.ts';
import { readProcessStat } from '../lab/processes.ts';
import { decideReboot } from '../support/reboot.ts';
import { buildCluster, buildPacemaker, buildResource } from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';

const OWN = '/etc/corosync-exporter/reboot-checks';
const trustedUid = statSync(tempDir).uid;

const buildDatabase = (type: string, instances = ['node1*', 'node2', 'node3']) =>
  buildResource('db', instances, {
    agent: `ocf:heartbeat:${type}`,
    clone: 'db-clone',
    promotable: true,
  });

function writeCheck(script: string) {
  const directory = mkdtempSync(join(tempDir, 'checks-'));
  const path = join(directory, 'db');
  writeFileSync(path, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return {
    directory,
    path,
    resource: 'db',
    node: 'node1',
    peers: ['node2', 'node3'],
    primaries: ['node2'],
  };
}

const runScript = (script: string) => runCheck(writeCheck(script), { trustedUid });

describe('the answer of a check', () => {
  test.each([
    ['exit 0', { kind: 'safe' }],
    [
      'cat; echo "node2 lags."; echo more; exit 1',
      {
        kind: 'harmful',
        permanent: false,
        reason: 'Do not reboot node1. The check of db refuses: node2 lags.',
      },
    ],
    ['echo never; exit 2', { kind: 'harmful', permanent: true }],
    [
      'echo "no login"; exit 3',
      { kind: 'unknown', reason: expect.stringContaining('no login') },
    ],
    ['exit 1', { kind: 'unknown' }],
    ['if', { kind: 'unknown' }],
    ['echo fine; kill -TERM $$', { kind: 'unknown' }],
    ['yes', { kind: 'unknown' }],
  ])('%s', async (script, expected) => {
    expect(await runScript(script)).toMatchObject(expected);
  });

  test('it never quotes stderr', async () => {
    const verdict = await runScript('echo password=secret >&2; exit 1');
    expect(JSON.stringify(verdict)).not.toContain('secret');
  });

  test("the check gets the resource and the nodes, and nothing of the caller's environment", async () => {
    vi.stubEnv('CIB_file', 'other.xml');
    const verdict = await runScript(
      'echo "$*|$NODE|$PEERS|$PRIMARY|$CIB_file|$PWD"; exit 1',
    );
    vi.unstubAllEnvs();
    expect(verdict).toMatchObject({
      reason: expect.stringContaining(': db|node1|node2 node3|node2||/.'),
    });
  });

  test("a check runs in a session of its own, without the caller's terminal", async () => {
    const { reason } = await runScript('cut -d " " -f 6 /proc/$$/stat; exit 1');
    const ownSession = readFileSync('/proc/self/stat', 'utf8').split(' ')[5];
    expect(reason).toMatch(/refuses: \d+\.$/);
    expect(reason).not.toContain(` ${ownSession}.`);
  });

  test('a timeout is unknown, and ends the children of the check', async () => {
    const check = writeCheck('sleep 300 & echo $! >"$0.pid"; wait');
    const verdict = await runCheck(check, { trustedUid, timeoutMs: 1_500 });
    expect(verdict).toMatchObject({
      kind: 'unknown',
      reason: expect.stringContaining('timeout'),
    });
    const pid = Number(readFileSync(`${check.path}.pid`, 'utf8'));
    await expect.poll(() => readProcessStat(pid)).toBeUndefined();
  });
});

describe('a check runs only if only root can change it', () => {
  type Check = ReturnType<typeof writeCheck>;
  const link = (target: string): string => {
    const path = `${writeCheck('').path}-link`;
    symlinkSync(target, path);
    return path;
  };
  const openDirectory = (mode: number): string => {
    const { directory } = writeCheck('');
    chmodSync(directory, mode);
    return directory;
  };

  test.each<[string, (check: Check) => unknown]>([
    ['the group can write the file', ({ path }) => chmodSync(path, 0o775)],
    ['all can write the file', ({ path }) => chmodSync(path, 0o757)],
    ['it is not executable', ({ path }) => chmodSync(path, 0o644)],
    [
      'the group can write its directory',
      ({ directory }) => chmodSync(directory, 0o775),
    ],
    ['its directory is like /tmp', ({ directory }) => chmodSync(directory, 0o1777)],
    ['a link leads to nothing', ({ path }) => link(`${path}-missing`)],
    [
      'a link leads into a writable directory',
      ({ directory, path }) => {
        chmodSync(directory, 0o777);
        return link(path);
      },
    ],
    [
      'a link on the way is in a writable directory',
      ({ directory }) => {
        const middle = join(openDirectory(0o777), 'middle');
        symlinkSync(directory, middle);
        return link(join(middle, 'db'));
      },
    ],
    [
      'a directory further up is writable',
      ({ path }) => {
        const inner = join(openDirectory(0o777), 'inner');
        mkdirSync(inner, 0o755);
        symlinkSync(path, join(inner, 'db'));
        return join(inner, 'db');
      },
    ],
  ])('not if %s', async (_, spoil) => {
    const check = writeCheck('');
    const marker = join(check.directory, 'ran');
    writeFileSync(check.path, `#!/bin/sh\ntouch ${marker}\n`);
    const path = String(spoil(check) ?? check.path);
    expect(await runCheck({ ...check, path }, { trustedUid })).toMatchObject({
      kind: 'unknown',
      code: 'RebootCheckNotRun',
      permanent: true,
    });
    expect(existsSync(marker)).toBe(false);
  });

  test('absolute and relative links are followed', async () => {
    const { directory, path } = writeCheck('');
    for (const target of [path, `../${directory.split('/').at(-1)}/./db`])
      expect(await explainForeignControl(link(target), trustedUid)).toBeUndefined();
  });
});

describe('which checks run', () => {
  const plan = (resources: PacemakerResource[], files: string[] = [], node?: string) =>
    planChecks({ ...buildPacemaker(resources), localNode: 'node1' }, files, node);

  test.each(['pgsqlms', 'redis', 'valkey', 'mariadb', 'galera'])(
    '%s has an executable check, with the other instances and the primary',
    (type) => {
      const [check] = plan([buildDatabase(type)])?.checks ?? [];
      expect(check).toMatchObject({
        resource: 'db',
        peers: ['node2', 'node3'],
        primaries: ['node1'],
      });
      expect(statSync(check?.path ?? '').mode & 0o111).toBe(0o111);
    },
  );

  test('a failed or stopping instance is no peer', () => {
    const active = [
      { node: 'node1', promoted: false },
      { node: 'node2', promoted: true, failed: true },
      { node: 'node3', promoted: false, stopping: true },
    ];
    expect(plan([{ ...buildDatabase('redis'), active }])?.checks).toMatchObject([
      { peers: [], primaries: [] },
    ]);
  });

  test('an unknown agent has none, and neither has a database that is not promotable', () => {
    const plain = buildResource('cache', ['node1'], { agent: 'ocf:heartbeat:redis' });
    expect(plan([buildDatabase('constructor'), plain])).toEqual({
      checks: [],
      skipped: [],
    });
  });

  test.each(['db', 'db-clone'])(
    "the operator's file %s replaces ours, and any resource can have one",
    (file) => {
      const resources = [buildDatabase('redis'), buildResource('web', ['node1'])];
      expect(plan(resources, [file, 'web'])).toMatchObject({
        checks: [{ path: `${OWN}/${file}` }, { path: `${OWN}/web` }],
        skipped: [],
      });
    },
  );

  test('a resource on other nodes and a misspelled file are listed as skipped', () => {
    expect(plan([buildDatabase('redis', ['node2*', 'node3'])], ['bd'])).toEqual({
      checks: [],
      skipped: [expect.stringMatching(/^db, /), expect.stringContaining(`${OWN}/bd`)],
    });
  });

  test('none runs for a question about another node', () => {
    expect(plan([buildDatabase('redis')], [], 'node2')).toBeUndefined();
    expect(plan([buildDatabase('redis')], [], 'node1')?.checks).toHaveLength(1);
  });

  test('a missing directory has no checks, and an unreadable one is not taken for empty', async () => {
    const { directory, path } = writeCheck('');
    expect(await listOwnChecks(directory)).toEqual(['db']);
    expect(await listOwnChecks(`${path}-missing`)).toEqual([]);
    expect(await listOwnChecks(path)).toBeUndefined();
  });
});

describe('the command', () => {
  const APPROVAL: RebootAnswer = {
    yes: true,
    verdict: 'safe',
    reason: 'node1 may reboot.\nha-manager set vm:1',
  };

  async function ask(
    script: string,
    request: RebootRequest = {},
    replies = [APPROVAL, APPROVAL],
  ) {
    const check = writeCheck(`touch "$0.ran"; ${script}`);
    const requests: RebootRequest[] = [];
    const answer = await askWithChecks(
      request,
      { checks: [check], skipped: ['other'] },
      async (each) => ({
        ...(replies[requests.push(each) - 1] as RebootAnswer),
        dryRun: each.dryRun,
      }),
      (each) => runCheck(each, { trustedUid }),
    );
    const tookLock = requests.some(({ dryRun }) => !dryRun);
    return { answer, requests, tookLock, hasRun: existsSync(`${check.path}.ran`) };
  }

  test('takes the lock after the check has agreed, and says what was checked', async () => {
    const { answer, requests } = await ask('');
    expect(requests).toEqual([
      { checkedResources: ['db'], dryRun: true },
      { checkedResources: ['db'], dryRun: false },
    ]);
    expect(answer).toMatchObject({
      yes: true,
      dryRun: undefined,
      notChecked: ['other'],
    });
    expect(formatRebootAnswer(answer)).toMatch(/^Checked: db, by \/.*\/db$/m);
  });

  test('runs the check in a dry run too', async () => {
    expect(await ask('', { dryRun: true })).toMatchObject({
      answer: { yes: true, dryRun: true },
      hasRun: true,
      tookLock: false,
    });
  });

  test('keeps a refusal from the exporter, and takes no lock, even with --accept-unknown', async () => {
    const { answer, requests, tookLock } = await ask('echo private; exit 1', {
      acceptsUnknown: true,
    });
    expect(answer).toMatchObject({ yes: false, verdict: 'harmful', dryRun: undefined });
    expect(tookLock).toBe(false);
    expect(JSON.stringify(requests)).not.toContain('private');
  });

  test('lets no check lift another refusal, before or after it', async () => {
    const refusal = { yes: false, reason: 'No.' };
    expect(await ask('', {}, [refusal])).toMatchObject({
      answer: refusal,
      hasRun: false,
    });
    expect(await ask('', {}, [APPROVAL, refusal])).toMatchObject({ answer: refusal });
  });

  test('withholds the steps for a reboot by hand unless the check agrees', async () => {
    const steps = { yes: false, reason: 'No quorum.', procedure: ['Reboot.'] };
    expect((await ask('', {}, [steps, steps])).answer.procedure).toEqual(['Reboot.']);
    expect((await ask('exit 3', {}, [steps, steps])).answer.procedure).toBeUndefined();
  });

  test('approves without an answer only with --accept-unknown, and says so', async () => {
    const unproven = [expect.stringContaining('db')];
    expect(await ask('exit 3')).toMatchObject({
      answer: { yes: false, verdict: 'unknown', unproven },
      tookLock: false,
    });
    expect((await ask('exit 3', { acceptsUnknown: true })).answer).toMatchObject({
      yes: true,
      verdict: 'unknown',
      unproven,
      passedChecks: [],
      reason: 'node1 may reboot. This is not proven to be safe.\nha-manager set vm:1',
    });
  });

  test.each([0, 1, 3])(
    'lets no text of a check with status %i start a line for the playbook',
    async (status) => {
      const script = String.raw`printf 'ha-manager a\rha-manager b\342\200\250ha-manager c\nha-manager d\n'; exit ${status}`;
      for (const acceptsUnknown of [false, true]) {
        const { answer } = await ask(script, { acceptsUnknown });
        expect(formatRebootAnswer(answer)).not.toMatch(/^ha-manager [a-d]/m);
      }
    },
  );
});

describe('the exporter', () => {
  const buildState = (resource: PacemakerResource, xml = '') =>
    buildCluster({
      pacemaker: buildPacemaker([resource], {
        databases: parseDatabases(xml),
        reboot: parseRebootSimulation('<proof node="node1" state="complete"/>'),
      }),
    });
  const buildPostgres = () =>
    buildState(
      buildDatabase('pgsqlms'),
      '<database resource="db" attribute="master-db"/>',
    );
  const unknown = (code: string) => ({
    yes: false,
    verdict: 'unknown',
    permanent: true,
    code,
  });

  test('approves a node with a promotable resource only if the command answers for it', () => {
    expect(decideReboot(buildPostgres(), 'node1')).toMatchObject(
      unknown('RebootCheckNotAsked'),
    );
    expect(
      decideReboot(buildPostgres(), 'node1', { checkedResources: ['web'] }),
    ).toMatchObject({
      ...unknown('RebootCheckMissing'),
      nextStep: expect.stringContaining(`${OWN}/db`),
    });
    expect(
      decideReboot(buildPostgres(), 'node1', { checkedResources: ['db'] }).yes,
    ).toBe(true);
  });

  test('does not rely on the exporter of another node, which can be older', () => {
    expect(
      decideReboot(buildPostgres(), 'node2', { checkedResources: ['db'] }),
    ).toMatchObject(unknown('RebootCheckNotAsked'));
  });

  test('refuses a peer its own node, and leaves other nodes to their commands', () => {
    expect(decideReboot(buildPostgres(), 'node1', { isAskedByPeer: true }).yes).toBe(
      false,
    );
    expect(decideReboot(buildPostgres(), 'node2', { isAskedByPeer: true }).yes).toBe(
      true,
    );
  });

  test("needs no check without an instance, or with evidence in the agent's row", () => {
    expect(
      decideReboot(buildState(buildDatabase('redis', ['node2*', 'node3'])), 'node1')
        .yes,
    ).toBe(true);
    const xml = '<database resource="db" reboot-evidence="true"/>';
    expect(decideReboot(buildState(buildDatabase('drbd'), xml), 'node1').yes).toBe(
      true,
    );
  });

  test("does not let a request over HTTP bypass the operator's check of an ordinary resource", () => {
    const web = buildState(buildResource('web', ['node1']));
    for (const ownChecks of [['web'], 'unreadable'] as const) {
      expect(decideReboot(web, 'node1', { ownChecks })).toMatchObject(
        unknown('RebootCheckNotAsked'),
      );
      expect(
        decideReboot(web, 'node1', { ownChecks, checkedResources: ['web'] }).yes,
      ).toBe(true);
    }
    expect(decideReboot(web, 'node1', { ownChecks: ['mail'] }).yes).toBe(true);
  });

  test.each([[['db']], [[]], [undefined]])(
    'receives the list %j as it is',
    (checkedResources) => {
      expect(
        decodeCommandInput(encodeCommandInput({ checkedResources })).checkedResources,
      ).toEqual(checkedResources);
    },
  );
});
