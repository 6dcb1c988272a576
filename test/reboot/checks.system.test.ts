import { chownSync, readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { DatabaseCluster } from '../databases/cluster.ts';
import { TRUST_THE_SCORES, writeOwnCheck } from '../lab/reboot-checks.ts';
import { PREDICTION_TIMEOUT_MS } from '../lab/services.ts';

const WAIT = { interval: 5_000, timeout: PREDICTION_TIMEOUT_MS };

test("a node with a database is approved only after the operator's check has agreed", async () => {
  const cluster = await DatabaseCluster.create(
    { nodes: 2, hasFencing: false, database: 'promotable' },
    'current',
  );
  onTestFinished(() => cluster.close());
  await cluster.start();
  const { lab } = cluster;
  const expectAnswer = (expected: object, nodeid = 1, args: string[] = []) =>
    expect.poll(() => cluster.askForReboot(nodeid, args), WAIT).toMatchObject(expected);
  const get = async (nodeid: number, path: string) =>
    (await lab.exec(nodeid, 'curl', ['-s', `http://localhost:15405${path}`])).stdout;

  await expectAnswer({ verdict: 'unknown', code: 'RebootCheckMissing' });

  const path = writeOwnCheck(
    lab,
    'db',
    '#!/bin/sh\necho "private $1 $NODE $PEERS $PRIMARY"; exit 1\n',
  );
  await expectAnswer({
    verdict: 'harmful',
    reason: expect.stringContaining('private db node1 node2 node1'),
  });
  for (const nodeid of [1, 2]) {
    expect(JSON.parse(await get(nodeid, '/api/v1/status')).rebootLock.state).toBe(
      'free',
    );
    for (const each of ['/', '/metrics', '/api/v1/status', '/api/v1/history'])
      expect(await get(nodeid, each)).not.toContain('private db');
  }

  const [example = '', trust] = Array.from(
    readFileSync('docs/updates.md', 'utf8').matchAll(/```sh\n(.*?)```/gs),
    ([, script]) => script,
  );
  writeOwnCheck(lab, 'db', example);
  await expectAnswer({ reason: expect.stringContaining('node2 is not ready') });
  writeOwnCheck(lab, 'db', example.replace('8080/ready', '15405/metrics'));
  await expectAnswer({ yes: true }, 1, ['--dry-run']);

  expect(trust).toBe(TRUST_THE_SCORES);
  writeOwnCheck(lab, 'db', TRUST_THE_SCORES);
  chownSync(path, 65534, 0);
  await expectAnswer({ verdict: 'unknown', code: 'RebootCheckNotRun' });
  chownSync(path, 0, 0);

  const notAsked = { verdict: 'unknown', code: 'RebootCheckNotAsked' };
  await expectAnswer(notAsked, 2, ['node1']);
  await expect
    .poll(async () => JSON.parse(await get(1, '/api/v1/reboot-check?node=node1')), WAIT)
    .toMatchObject(notAsked);
  await expectAnswer({
    yes: true,
    verdict: 'safe',
    passedChecks: [{ resource: 'db', path: '/etc/corosync-exporter/reboot-checks/db' }],
    lockExpiresAt: expect.any(String),
  });

  await cluster.run('crm_standby --update on && crm_resource --wait');
  writeOwnCheck(lab, 'db', '#!/bin/sh\necho no; exit 2\n');
  await expectAnswer({
    yes: true,
    notChecked: expect.arrayContaining([
      expect.stringMatching(/^db, whose check is skipped/),
    ]),
  });
});
