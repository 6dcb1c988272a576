import { describe, expect, test } from 'vitest';
import { buildNagiosCheckResult } from '../../exporter/cli/check/check.ts';
import { formatNagiosOutput } from '../../exporter/cli/check/plugin-output.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import type { Alert } from '../../exporter/model/problem.ts';
import { listCurrentProblems } from '../../exporter/status/problems.ts';
import { evaluate, listProblems } from '../support/evaluate.ts';
import {
  buildCluster,
  buildPacemaker,
  buildPacemakerNode,
  buildResource,
} from '../support/states.ts';

const checkNow = (state: ClusterState, node?: string) =>
  buildNagiosCheckResult(evaluate(state), node, true);
const getFirstLine = ({ output }: { output: string }) => output.split(' | ')[0];
/** Lists the check IDs that determine the status of `check --now`. */
const listIds = (state: ClusterState, node?: string) =>
  getFirstLine(checkNow(state, node))?.match(/(?<=\[)\w+/g) ?? [];

/** Returns one alert for each current problem of a cluster. */
const toAlerts = (state: ClusterState, fields: Partial<Alert> = {}): Alert[] =>
  listProblems(state)
    .filter(({ forSeconds }) => forSeconds !== Infinity)
    .map((problem) => ({
      ...problem,
      state: 'firing',
      activeSeconds: 40,
      isHeld: false,
      ...fields,
    }));

const vip = buildResource('vip', ['node1']);
const bans = ['node2', 'node3'].map((node) => ({
  id: `cli-ban-vip-on-${node}`,
  resource: 'vip',
  node,
}));
const buildBannedVip = () =>
  buildCluster({
    pacemaker: buildPacemaker([vip], { bans }),
    notReady: { 1: ['vip'] },
  });
const buildStoppedWeb = () =>
  buildCluster({ pacemaker: buildPacemaker([buildResource('web', [])]) });

test('a healthy cluster is OK in one line, with performance data', () => {
  expect(checkNow(buildCluster({ pacemaker: buildPacemaker([vip]) }))).toEqual({
    status: 0,
    output: 'OK - no firing alerts | critical=0;;0 warning=0;0',
  });
});

test('the worst problem sets the status, and each has a line with ID, impact, cause and next step', () => {
  const pacemaker = buildPacemaker([vip, buildResource('mail', [])], { bans });
  const state = buildCluster({ pacemaker, notReady: { 1: ['vip'] } });
  const [down, banned] = listProblems(state);
  const { status, output } = checkNow(state);
  expect(status).toBe(2);
  expect(output.split('\n')).toEqual([
    'CRITICAL - mail is not running on any online node [PacemakerResourceDown], vip cannot fail over [PacemakerFailoverNotReady] | critical=1;;0 warning=1;0',
    `PacemakerResourceDown (critical): mail is not running on any online node. Clients may be unable to use mail. Cause: ${down?.cause}. Next step: ${down?.command}`,
    `PacemakerFailoverNotReady (warning): vip cannot fail over. The resource could stay down if node1 failed. Cause: ${banned?.cause}. Next step: ${banned?.command}`,
  ]);
});

test('a component that the exporter cannot see is UNKNOWN, and a frozen Corosync is CRITICAL', () => {
  const groups = [{ name: 'crmd', members: { 1: 1, 2: 1, 3: 1 } }];
  const unmonitored = buildCluster({ groups, pacemaker: 'unwatched' });
  expect(checkNow(unmonitored).status).toBe(3);
  expect(listIds(unmonitored)).toEqual(['CorosyncExporterHelperMissing']);
  const refused = { ...buildCluster(), up: false, outage: 'refused' as const };
  expect(checkNow(refused)).toMatchObject({
    status: 3,
    output: expect.stringContaining('corosync-exporter doctor'),
  });
  expect(checkNow({ ...refused, outage: 'frozen' }).status).toBe(2);
  const stopped = { ...refused, outage: 'stopped' as const, configuration: undefined };
  expect(checkNow(stopped, 'node1').status).toBe(2);
});

describe('alert states', () => {
  test('a pending alert is named with its age, and counts only once it fires', () => {
    const state = buildStoppedWeb();
    const pending = buildNagiosCheckResult({
      ...state,
      alerts: toAlerts(state, { state: 'pending' }),
    });
    expect(pending.status).toBe(0);
    expect(getFirstLine(pending)).toBe(
      'OK - no firing alerts (pending for 40 s: PacemakerResourceDown web)',
    );
    expect(pending.output).toContain(
      '\nPacemakerResourceDown (pending): web is not running on any online node.',
    );
    const firing = buildNagiosCheckResult({ ...state, alerts: toAlerts(state) });
    expect(firing.status).toBe(2);
    expect(firing.output).not.toContain('pending');
  });

  test('--now stays OK with fencing disabled or a node in standby, but names both', () => {
    const nodes = [
      buildPacemakerNode(1),
      buildPacemakerNode(2),
      buildPacemakerNode(3, { standby: true }),
    ];
    const pacemaker = buildPacemaker([vip], { fencingEnabled: false, nodes });
    const result = checkNow(buildCluster({ pacemaker }));
    expect(result.status).toBe(0);
    expect(getFirstLine(result)).toContain('pending: PacemakerFencingDisabled');
    expect(getFirstLine(result)).toContain('pending: PacemakerUnattended node3');
  });

  test('a held alert counts, comes after the current ones, and is marked', () => {
    const state = buildCluster({ broken: [[1, 2]] });
    const alerts = [
      ...toAlerts(buildStoppedWeb(), { isHeld: true }),
      ...toAlerts(state),
    ];
    for (const now of [false, true]) {
      const { status, output } = buildNagiosCheckResult(
        { ...state, alerts },
        undefined,
        now,
      );
      expect(status).toBe(2);
      expect(output).toMatch(
        /^CRITICAL - .* \[CorosyncLinkDown\], web is not running on any online node \[PacemakerResourceDown, not confirmed now\] \|.*\nCorosyncLinkDown .*\nPacemakerResourceDown \(critical, not confirmed now\)/,
      );
    }
  });

  test('missing reports of other nodes never alert, and are listed only if the process could receive them', () => {
    const pacemaker = buildPacemaker([vip, buildResource('db', ['node2'])]);
    const { peerReports, ...cluster } = buildCluster({ pacemaker });
    const alone = { ...cluster, peerReports: { 1: peerReports[1] } } as ClusterState;
    expect(getFirstLine(checkNow(alone))).toBe('OK - no firing alerts');
    const joined = { ...alone, peerGroupStats: {} } as ClusterState;
    expect(getFirstLine(checkNow(joined))).toBe('OK - no firing alerts');
    expect(listCurrentProblems(evaluate(alone))).toEqual([]);
    expect(listCurrentProblems(evaluate(joined))).toMatchObject([
      { check: { id: 'PacemakerFailoverUnknown' } },
    ]);
  });

  test('a problem that another node reports counts only with --now', () => {
    const state = { ...buildBannedVip(), localId: 2 };
    const alerts = state.problems.map((problem) => ({
      ...problem,
      state: 'firing' as const,
      activeSeconds: 900,
      isHeld: false,
    }));
    expect(getFirstLine(buildNagiosCheckResult({ ...state, alerts }))).toBe(
      'OK - no firing alerts for node2 (reported by another node: PacemakerFailoverNotReady vip)',
    );
    expect(checkNow(state).status).toBe(1);
    expect(checkNow(state).output).toContain('Next step: crm_resource --clear');
  });
});

describe('check NODE', () => {
  test('reports only what concerns that node', () => {
    const state = buildCluster({
      pacemaker: buildPacemaker([vip], { bans }),
      notReady: { 1: ['vip'] },
      broken: [[2, 3]],
    });
    expect(listIds(state, 'node1')).toEqual(['PacemakerFailoverNotReady']);
    expect(listIds(state, 'node2')).toEqual(['CorosyncLinkDown']);
    expect(listIds(state, 'node3')).toEqual(['CorosyncLinkDown']);
    expect(getFirstLine(checkNow(buildCluster(), 'node3'))).toBe(
      'OK - no firing alerts for node3',
    );
    // Without quorum, the state of the other nodes is unknown.
    expect(checkNow(buildCluster({ absent: [2, 3] }), 'node2').status).toBe(2);
    expect(checkNow(state, 'node4')).toMatchObject({
      status: 3,
      output: expect.stringMatching(/^UNKNOWN - Unknown node "node4"/),
    });
  });

  test.each<[string, string, string]>([
    ['pair', '1-2', 'node1 node2'],
    ['node', '2-1 2-3 2-4 2-5', 'node2'],
    ['network', '1-2 3-4', 'node1 node2 node3 node4'],
  ])(
    'reports a link fault of the variant %s for the affected nodes',
    (variant, pairs, affected) => {
      const broken = pairs
        .split(' ')
        .map((pair) => pair.split('-').map(Number) as [number, number]);
      const state = buildCluster({ nodes: 5, broken });
      expect(listProblems(state)[0]?.check.variant).toBe(variant);
      const names = [1, 2, 3, 4, 5].map((id) => `node${id}`);
      const reported = names.filter((name) => listIds(state, name).length > 0);
      expect(reported.join(' ')).toBe(affected);
    },
  );

  test('names a link fault whose alert is still pending', () => {
    expect(
      getFirstLine(buildNagiosCheckResult(buildCluster({ broken: [[1, 2]] }), 'node2')),
    ).toBe('OK - no firing alerts for node2 (pending: CorosyncLinkDown link 0)');
  });

  test('names a problem of a service on that node, even without a node label', () => {
    const pacemaker = buildPacemaker([
      buildResource('mail', ['node2'], { managed: false }),
    ]);
    const state = buildCluster({ pacemaker });
    expect(checkNow(state, 'node2').output).toContain('PacemakerUnattended mail');
    expect(checkNow(state, 'node3').output).not.toContain('mail');
  });

  test('reports a failed resource for the node that runs it', () => {
    const pacemaker = buildPacemaker([
      buildResource('mail', ['node2'], { failed: true }),
    ]);
    const state = buildCluster({ pacemaker });
    expect(listIds(state, 'node2')).toEqual(['PacemakerResourceDown']);
    expect(listIds(state, 'node3')).toEqual([]);
  });
});

describe('plugin output', () => {
  const formatCommand = (command: string) =>
    formatNagiosOutput({
      headline: 'WARNING - a',
      perfdata: 'b=1',
      details: [{ text: 'Text.', command }],
    });

  test('a name cannot start the performance data or another line', () => {
    const nodes = [
      buildPacemakerNode(1, { name: 'a|b\nc' }),
      buildPacemakerNode(2, { name: 'a|b\nd', unclean: true }),
    ];
    const { output } = checkNow(
      buildCluster({ pacemaker: buildPacemaker([], { nodes }) }),
    );
    expect(output.split('\n')).toHaveLength(2);
    expect(output.match(/\|/g)).toHaveLength(1);
  });

  test('a command is printed unchanged', () => {
    const command = `ssh 'ö b' "x" && y   # stops it`;
    expect(formatCommand(command)).toBe(
      `WARNING - a | b=1\nText. Next step: ${command}`,
    );
  });

  test.each([
    ['a pipe', 'rm a | b'],
    ['a line break', 'rm a\nb'],
    ['5,000 characters', `rm ${'a'.repeat(5_000)}`],
  ])('a command with %s is replaced by a pointer, and not altered', (_, command) => {
    expect(formatCommand(command)).toMatch(/\nText. Next step: see the status page/);
    expect(formatCommand(command)).not.toContain('rm ');
  });

  test('1,000 failures with different causes are summarized within the limits of NRPE', () => {
    const resources = Array.from({ length: 1_000 }, (_, i) =>
      buildResource(`größe-${i}`, [], {
        cause: { kind: 'failed', name: `größe-${i}`, nodes: ['node1'] },
      }),
    );
    const { status, output } = checkNow(
      buildCluster({ pacemaker: buildPacemaker(resources) }),
    );
    const [first = '', ...details] = output.split('\n');
    expect(status).toBe(2);
    expect(Buffer.byteLength(output)).toBeLessThanOrEqual(4_000);
    expect(Buffer.byteLength(first)).toBeLessThan(1_024);
    expect(first).toMatch(/, and \d+ more \| critical=1000;;0 warning=0;0$/);
    const omitted = 1_000 - (details.length - 1);
    expect(details.at(-1)).toContain(`Not shown: ${omitted} PacemakerResourceDown.`);
  });

  test('a very long name does not push out the performance data', () => {
    const pacemaker = buildPacemaker([buildResource('ö'.repeat(5_000), [])]);
    const { output } = checkNow(buildCluster({ pacemaker }));
    expect(Buffer.from(output).subarray(0, 1_023).toString()).toContain('| critical=1');
    expect(Buffer.byteLength(output)).toBeLessThanOrEqual(4_000);
    expect(output).not.toContain('\uFFFD');
  });
});
