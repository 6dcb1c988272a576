import { afterEach, expect, test, vi } from 'vitest';
import { PacemakerStatusReader } from '../../../exporter/collectors/pacemaker/reading/reader.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import type { Problem } from '../../../exporter/model/problem.ts';
import { blocksReboot } from '../../../exporter/reboot/failing-checks.ts';
import { buildCluster } from '../../support/states.ts';
import { assess, formatIdentity } from './assess.ts';
import { FORMAT_XML, readRecordedXml } from './situation.ts';

/**
 * The recorded statuses of a database with two nodes, in their order:
 *
 * - `first`: node1 is being promoted.
 * - `failed`: that has timed out.
 * - `restarted`: node1 is a replica again.
 * - `retry`: node2 is being promoted, which will time out too.
 * - `repaired`: node1 is the primary. Both failures are still listed.
 * - `switchover`: node1 is demoted, and node2 is being promoted. crm_mon shows both as failed.
 * - `done`: node2 is the primary. crm_mon still shows node1 as failed.
 *
 * In `undemoted`, node1 is being promoted again, after its promotion and demotion have failed.
 */
type Phase =
  | 'first'
  | 'failed'
  | 'restarted'
  | 'retry'
  | 'repaired'
  | 'switchover'
  | 'done'
  | 'undemoted';

/** A recorded status, or one with a change to its text. */
type Step = Phase | readonly [Phase, (xml: string) => string];

const DOWN = ['PacemakerResourceDown/unpromoted db'];
const STARTING = ['PacemakerResourceStarting/starting db'];
const VIP_WAITS = 'PacemakerResourceStarting/starting vip';

afterEach(() => {
  vi.useRealTimers();
});

/** Makes the recorded failures ten minutes older. */
const predate = (xml: string): string => xml.replace(/(<failure .* )10:38/g, '$110:28');

/** Makes the recorded failures those of a monitor. */
const failMonitors = (xml: string): string =>
  xml.replace(/(<failure op_key="db_)promote(.*task=")promote/g, '$1monitor$2monitor');

/** Passes the statuses to a new exporter, and returns the problems of resources in the last one. */
async function replay(...steps: Step[]): Promise<readonly Problem[]> {
  let files: Record<string, string> = {};
  const reader = new PacemakerStatusReader((name) => ({
    text: files[name] ?? '',
    ageMs: 0,
  }));
  let state: PacemakerState | undefined;
  for (const step of steps) {
    const [phase, edit = (xml: string) => xml] =
      typeof step === 'string' ? [step] : step;
    const status = edit(readRecordedXml(`promotion-${phase}-status`));
    files = {
      format: FORMAT_XML,
      status,
      reasons: readRecordedXml(`promotion-${phase}-reasons`),
    };
    vi.setSystemTime(`${/<last_update time="(.*?)"/.exec(status)?.[1]} UTC`);
    state = (await reader.report(buildCluster())).state.pacemaker?.status;
  }
  const prediction = { blockedResources: [], failoverBlockers: [] };
  return assess(state as PacemakerState, () => prediction).problems.filter(
    ({ labels }) => labels.resource,
  );
}

const listProblemsOfDb = async (...steps: Step[]): Promise<string[]> =>
  (await replay(...steps))
    .filter(({ labels }) => labels.resource === 'db')
    .map(formatIdentity);

test('the first promotion is a start, and lacks no monitor', async () => {
  expect(await listProblemsOfDb('first')).toEqual(STARTING);
});

test.each<Phase>(['failed', 'restarted', 'retry'])(
  'after a failed promotion, the phase "%s" is the same problem, and blocks reboots',
  async (phase) => {
    const problems = await replay('first', 'failed', phase);
    expect(problems.map(formatIdentity)).toEqual([...DOWN, VIP_WAITS]);
    expect(problems[0]?.cause).toMatch(/^db failed on node1 \(promote: Timed Out/);
    expect(blocksReboot(['node1'], problems[0] as Problem)).toBe(true);
  },
);

test.each<Phase>(['failed', 'restarted', 'retry'])(
  'an exporter that starts in the phase "%s" finds the database down',
  async (phase) => {
    expect(await listProblemsOfDb(phase)).toEqual(DOWN);
  },
);

test('a cleanup does not end the problem while there is no primary', async () => {
  const cleanUp = (xml: string): string => xml.replace(/<failures>.*<\/failures>/s, '');
  expect(
    await listProblemsOfDb('failed', ['restarted', cleanUp], ['retry', cleanUp]),
  ).toEqual(DOWN);
});

test('a failed demotion does not hide the failed promotion before it', async () => {
  const [problem] = await replay('failed', 'undemoted');
  expect(problem?.check.variant).toBe('unpromoted');
  expect(problem?.cause).toMatch(
    /^db failed on node1 \(promote: .*recovery has not finished$/,
  );
});

test('a switchover is a start, also if promotions failed in an earlier outage', async () => {
  const problems = await replay('failed', 'retry', 'repaired', 'switchover');
  expect(problems.map(formatIdentity)).toEqual([...STARTING, VIP_WAITS]);
  expect(await listProblemsOfDb('failed', 'repaired', 'switchover', 'done')).toEqual(
    [],
  );
});

test('an exporter that starts during a switchover ignores the promotions that failed long before', async () => {
  const problems = await replay(['switchover', predate]);
  expect(problems.map(formatIdentity)).toEqual([...STARTING, VIP_WAITS]);
});

test('a new failure counts, although that node has had an earlier one', async () => {
  const postdate = (xml: string): string => xml.replaceAll('10:38:', '10:58:');
  expect(
    await listProblemsOfDb('repaired', ['failed', postdate], ['restarted', postdate]),
  ).toEqual(DOWN);
});

test('an instance that Pacemaker has blocked stays a fault, although another one is the primary', async () => {
  const block = (xml: string): string =>
    xml.replace(
      /blocked="false" managed="true" (failed="true")/,
      'blocked="true" managed="false" $1',
    );
  expect(await listProblemsOfDb('repaired', ['done', block])).toEqual([
    'PacemakerResourceDown/blocked db',
  ]);
});

test('an exporter that starts beside a working primary ignores a promotion that failed long before', async () => {
  expect(await listProblemsOfDb(['done', predate])).toEqual([]);
  expect(await listProblemsOfDb(['done', predate], ['switchover', predate])).toEqual(
    STARTING,
  );
});

test('the retry of a second primary is a warning, because the first one works', async () => {
  const promoteNode1 = (xml: string): string =>
    xml.replace(
      /role="Unpromoted"(.*)failed="true"/,
      'role="Promoted"$1failed="false"',
    );
  expect(
    await listProblemsOfDb('failed', 'repaired', ['switchover', promoteNode1]),
  ).toEqual(['PacemakerCloneDegraded/failed db node2']);
});

test('an exporter that starts beside a working primary reports a failed second one, however long its recovery waits', async () => {
  const failAsPrimary = (xml: string): string =>
    xml
      .replace(/(<failure .* )10:38/g, '$110:28')
      .replace(/role="Unpromoted"(.*failed="true")/, 'role="Promoted"$1')
      .replace(/<operation_history call="4[06]".*/g, '');
  expect(await listProblemsOfDb(['done', failAsPrimary])).toEqual([
    'PacemakerCloneDegraded/failed db node1',
  ]);
});

test('a new exporter does not take a former primary for failed, however recent its recovery is', async () => {
  expect(await listProblemsOfDb('done')).toEqual([]);
  expect(await listProblemsOfDb(['done', failMonitors])).toEqual([]);
});

test('a node that boots during a slow promotion ignores an old failure of any operation', async () => {
  const omitFailures = (xml: string): string => xml.replace(/<failure .*/g, '');
  const crashLongAgo = (xml: string): string => failMonitors(predate(xml));
  expect(
    await listProblemsOfDb(['first', omitFailures], ['switchover', crashLongAgo]),
  ).toEqual(STARTING);
});

test('after a crash of the primary, the promotion of another node has two minutes, and blocks all reboots', async () => {
  const [problem] = await replay(
    'first',
    ['failed', failMonitors],
    ['retry', failMonitors],
  );
  expect(formatIdentity(problem as Problem)).toEqual(DOWN[0]);
  expect(problem?.cause).toMatch(/^db failed on node1 \(monitor: /);
  expect(problem?.blocksRebootOf).toBe('all');
});
