import { execFile } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test, vi } from 'vitest';
import * as plugin from '../../exporter/cli/check.ts';
import { serveControlSocket } from '../../exporter/cli/control-socket.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { everyProblem, everyText } from '../every-problem.ts';
import { program } from '../lab/exporter.ts';
import {
  buildCluster,
  buildPacemaker,
  pacemakerNode,
  resource,
} from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';

const check = (state: ClusterState, node?: string) =>
  plugin.runCheck(state, node, true);
const vip = resource('vip', ['node1']);
const bans = ['node2', 'node3'].map((node) => ({
  id: `cli-ban-vip-on-${node}`,
  resource: 'vip',
  node,
}));

test('a plugin says OK in one line, with performance data', () => {
  const output = 'OK - node1 sees no problems | critical=0;;0 warning=0;0';
  expect(check(buildCluster({ pacemaker: buildPacemaker([vip]) }))).toEqual({
    status: 0,
    output,
  });
});

test('the worst problem decides, and each one has a line with the next step', () => {
  const pacemaker = buildPacemaker([vip, resource('mail', [])], { bans });
  const { status, output } = check(
    buildCluster({ pacemaker, notReady: { 1: ['vip'] } }),
  );
  expect(status).toBe(2);
  expect(output.split('\n')).toEqual([
    'CRITICAL - mail is down, vip cannot fail over | critical=1;;0 warning=1;0',
    'mail is down: Pacemaker finds no suitable node. Next step: crm_simulate --live-check --show-scores',
    'vip cannot fail over: a ban keeps vip away from node2 and node3. Next step: crm_resource --clear --resource vip   # can stop, move or restart services',
  ]);
});

test('what the exporter cannot see is UNKNOWN, and not OK', () => {
  const groups = [{ name: 'crmd', members: { 1: 1, 2: 1, 3: 1 } }];
  expect(check(buildCluster({ groups, pacemaker: 'unwatched' }))).toMatchObject({
    status: 3,
    output: expect.stringMatching(/^UNKNOWN - Pacemaker is not watched \|/),
  });
  const refused = { ...buildCluster(), up: false, problem: 'refused' as const };
  expect(check(refused)).toMatchObject({
    status: 3,
    output: expect.stringContaining('corosync-exporter doctor'),
  });
  expect(check({ ...refused, problem: 'frozen' }).status).toBe(2);
  expect(
    check({ ...refused, problem: 'stopped', configuration: undefined }, 'node1').status,
  ).toBe(2);
});

test('about one node, it reports what concerns that node', () => {
  const state = buildCluster({
    pacemaker: buildPacemaker([vip], { bans }),
    notReady: { 1: ['vip'] },
    broken: [[2, 3]],
  });
  const titles = (node: string) => /- (.*) \|/.exec(check(state, node).output)?.[1];
  expect(titles('node1')).toBe('vip cannot fail over');
  expect(titles('node2')).toBe('Link 0 between node2 and node3 is down');
  expect(titles('node3')).toBe('Link 0 between node2 and node3 is down');
  expect(check(buildCluster(), 'node3').output).toMatch(
    /^OK - node3 has no problems \|/,
  );
  // Nobody knows more.
  expect(check(buildCluster({ absent: [2, 3] }), 'node2').status).toBe(2);
  expect(check(state, 'node4')).toMatchObject({
    status: 3,
    output: expect.stringContaining('No node is called'),
  });
});

test('a name cannot begin the performance data, or another line', () => {
  const nodes = [
    pacemakerNode(1, { name: 'a|b\nc' }),
    pacemakerNode(2, { name: 'a|b\nd', unclean: true }),
  ];
  const { output } = check(buildCluster({ pacemaker: buildPacemaker([], { nodes }) }));
  expect(output.split('\n')).toHaveLength(2);
  expect(output.match(/\|/g)).toHaveLength(1);
});

/** These change nothing that runs. */
const harmless = [
  /^(timeout 5 |ssh … )*(journalctl|less|grep|ping|ls|ip|vmstat|uptime|findmnt|df|diff) /,
  /^(ssh … )*(uptime|crm_mon .*|(systemctl|drbdadm|drbdsetup|ha-manager|pvecm) (status|cat).*)$/,
  /^timeout 5 drbdsetup status$/,
  /^corosync-(cfgtool -[ns]|cmapctl -m stats|qdevice-tool -s|quorumtool( -s)?)$/,
  /^stonith_admin --list-registered$/,
  // Only if all votes that are here are enough then.
  /^corosync-quorumtool -e /,
  // Pacemaker knows it from corosync.conf no more.
  /^crm_node --force --remove /,
  / --set-parameter interleave --parameter-value true$/,
  /^…$/,
];

test('a command that changes something says so beside it', () => {
  const commands = new Set(everyProblem().map(({ command }) => command));
  const silent = [...commands].filter((each) => each && !each.includes('   # '));
  expect(silent.length).toBeGreaterThan(20);
  expect(silent.filter((each) => !harmless.some((one) => one.test(each)))).toEqual([]);
});

test('no command has a bar, which check would have to replace', () => {
  expect(everyText().filter((text) => / \| /.test(text))).toEqual([]);
});

test('the command repeats what the exporter on this node says', async () => {
  const place = mkdtempSync(join(tempDir, 'check-'));
  const answer = async (node = 'all') => ({ status: 1, output: `WARNING - ${node}` });
  serveControlSocket(place, {
    check: answer,
    'check-now': async () => ({ status: 2, output: 'CRITICAL - now' }),
    'may-reboot': vi.fn(),
  });
  const env = { ...process.env, STATE_DIRECTORY: place };
  const ask = (...args: string[]) =>
    promisify(execFile)(program, ['check', ...args], { env }).catch((error) => error);
  expect(await ask()).toMatchObject({ code: 1, stdout: 'WARNING - all\n' });
  expect(await ask('node 2')).toMatchObject({ code: 1, stdout: 'WARNING - node 2\n' });
  expect(await ask('--now')).toMatchObject({ code: 2, stdout: 'CRITICAL - now\n' });

  // It hangs, so the command looks itself. Here is no Corosync.
  serveControlSocket(place, {
    check: () => new Promise(() => {}),
    'check-now': vi.fn(),
    'may-reboot': vi.fn(),
  });
  expect(await ask()).toMatchObject({
    stdout: expect.stringMatching(/^(CRITICAL|UNKNOWN) - .*(Corosync|librar)/),
  });
});

test('an OK does not deny what is too new, or what another node reports', () => {
  const pacemaker = buildPacemaker([vip], { bans });
  const state = buildCluster({ pacemaker, notReady: { 1: ['vip'] } });
  for (const result of [plugin.runCheck(state), check({ ...state, localId: 2 })])
    expect(result).toEqual({
      status: 0,
      output: expect.stringMatching(
        /^OK - node\d has nothing to report.*: vip cannot fail over \|/,
      ),
    });
});
