import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { getLinkAddress, MONITORING_ADDRESS } from '../lab/network.ts';
import { startExternalQnetd } from '../lab/qdevice.ts';
import type { AdministeredCluster, Config } from './administered-cluster.ts';

type Action = (cluster: AdministeredCluster) => unknown;

/** What an administrator does, and what the tools show once that has taken effect. */
export interface Operation {
  readonly title: string;
  readonly actions: readonly Action[];
  readonly shows: RegExp;
}

const operation = (title: string, shows: RegExp, ...actions: Action[]): Operation => ({
  title,
  actions,
  shows,
});

const run =
  (command: string, options = {}): Action =>
  (c) =>
    c.run(command, options);
const cmapctl = (args: string, options = {}): Action =>
  run(`corosync-cmapctl ${args}`, options);
const reload =
  (change: Partial<Config>, options = {}): Action =>
  (c) =>
    c.reload(change, options);
const restart =
  (change: Partial<Config>, ...nodeids: number[]): Action =>
  (c) =>
    c.restart(change, ...nodeids);
const start =
  (...nodeids: number[]): Action =>
  (c) =>
    c.start(...nodeids);
const stop =
  (nodeid: number, command?: string): Action =>
  (c) =>
    c.stop(nodeid, command);
const crash =
  (...nodeids: number[]): Action =>
  (c) =>
    c.crash(...nodeids);
const startQdevices: Action = (c) => c.startQdevices();
const stopQdevices: Action = (c) => c.stopQdevices();

const writeKey: Action = ({ lab }) => {
  const key = randomBytes(256);
  for (const { configFile } of lab.nodes)
    writeFileSync(`${dirname(configFile)}/authkey`, key, { mode: 0o400 });
};

/** Runs the call of corosync-cmapctl in a script of our packages. */
function runPackageScript(name: string): Action {
  const script = readFileSync(`packaging/scripts/${name}`, 'utf8');
  return run(`gid=15405; ${/corosync-cmapctl [^>]*/.exec(script)?.[0] ?? 'false'}`);
}

const votes = (expected: number, total: number, flags = 'Quorate'): RegExp =>
  new RegExp(
    `node1: Expected votes: +${expected}\\n.*\\n.*Total votes: +${total}\\n.*\\n.*Flags: +${flags} *\\n`,
  );
const HEALTHY = votes(3, 3);
const connected = (link: number): RegExp =>
  new RegExp(`node1: LINK ID ${link}.*(\\n.*){3}(\\n.*\\tconnected){2}`);
const token = (ms: number): RegExp =>
  new RegExp(`runtime.config.totem.token .u32. = ${ms}\\n`);
const webOn = (node: string): RegExp => new RegExp(`nginx.*Started ${node}\\n`);

const TWO_NODES = { nodes: 2, quorum: 'two_node: 1' };
const THREE_NODES = { nodes: 3, quorum: '' };
const UNBLOCK = cmapctl('-s quorum.cancel_wait_for_all u8 1');
const REFUSED = { fails: true };
const device = (algorithm: string): Partial<Config> => ({
  quorum: `device {; model: net; votes: 1; net {; host: ${MONITORING_ADDRESS}; tls: off; algorithm: ${algorithm}; };
    heuristics {; mode: sync; exec_true: /bin/true; }; }`,
});

/** The part that CI runs. */
export const SHORT_SEQUENCE = 'quorum';

/** Sequences of operations. Each begins with three healthy nodes and two links. */
export const sequences: Readonly<Record<string, readonly Operation[]>> = {
  quorum: [
    operation(
      'give a node two votes',
      votes(4, 4),
      reload({ node2: 'quorum_votes: 2' }),
    ),
    operation('remove them', HEALTHY, reload({ node2: '' })),
    operation(
      'remove a node, and set two_node',
      votes(2, 2, '2Node Quorate.*'),
      stop(3),
      reload(TWO_NODES),
    ),
    operation(
      'start one of two nodes',
      votes(2, 1, '2Node WaitForAll'),
      restart({}, 1),
    ),
    operation('unblock it', votes(2, 1, '2Node Quorate WaitForAll'), UNBLOCK),
    operation(
      'add a node, and remove two_node',
      votes(3, 1, '(WaitForAll)?'),
      reload(THREE_NODES),
    ),
  ],
  settings: [
    operation('reload the same file', HEALTHY, reload({})),
    operation(
      'set timeouts and compression',
      token(8700),
      reload({
        totem:
          'token: 8000; consensus: 12000; token_coefficient: 700; knet_compression_model: zlib',
      }),
    ),
    operation('remove them', token(3650), reload({ totem: '' })),
    operation(
      'log more, and admit a user',
      /logging.debug/,
      reload({ otherSections: 'logging {; debug: on; }; uidgid {; uid: nobody; }' }),
    ),
    operation('undo that', HEALTHY, reload({ otherSections: '' })),
    operation(
      'set link priorities and timers',
      /knet_link_priority/,
      reload({
        totem:
          'interface {; linknumber: 1; knet_link_priority: 20; knet_ping_interval: 400; knet_ping_timeout: 2000; }',
      }),
    ),
    operation('remove them', HEALTHY, reload({ totem: '' })),
    operation('add a link', connected(2), reload({ links: [0, 1, 2] })),
    operation('remove a link', connected(2), reload({ links: [0, 2] })),
    operation('replace a link', connected(1), reload({ links: [0, 1] })),
    operation('rename a node', /renamed/, reload({ node2: 'name: renamed' })),
    operation(
      'set expected_votes',
      /quorum.expected_votes/,
      reload({ node2: '', quorum: 'expected_votes: 5' }),
    ),
    operation('remove it', HEALTHY, reload({ quorum: '' })),
    operation(
      'turn on encryption',
      /aes256/,
      writeKey,
      reload({ totem: 'crypto_cipher: aes256; crypto_hash: sha256' }),
    ),
    operation(
      'replace the key and the cipher',
      /aes128/,
      writeKey,
      reload({ totem: 'crypto_cipher: aes128; crypto_hash: sha256' }),
    ),
    operation(
      'reload a syntax error',
      HEALTHY,
      reload({ otherSections: 'totem {' }, REFUSED),
    ),
    operation(
      'reload a changed address',
      HEALTHY,
      reload(
        { otherSections: '', node2: `ring1_addr: ${getLinkAddress(22, 1)}` },
        REFUSED,
      ),
    ),
    operation('reload the corrected file', HEALTHY, reload({ node2: '' })),
  ],
  tools: [
    operation('install our package', /uidgid.gid.15405/, runPackageScript('postinst')),
    operation(
      'run our commands',
      HEALTHY,
      (c) => c.runExporter('doctor'),
      (c) => c.runExporter('--once'),
      (c) => c.runExporter('may-reboot', '--dry-run'),
    ),
    operation('remove our package', HEALTHY, runPackageScript('prerm')),
    operation('raise the expected votes', votes(4, 3), run('corosync-quorumtool -e 4')),
    operation(
      'change the votes of a node',
      votes(4, 4),
      run('corosync-quorumtool -v 2 -n 2'),
    ),
    operation(
      'undo both',
      HEALTHY,
      run('corosync-quorumtool -v 1 -n 2'),
      run('pcs quorum expected-votes 3'),
    ),
    operation(
      'set keys by hand',
      token(9500),
      cmapctl('-s totem.token u32 9000'),
      cmapctl('-s totem.token_coefficient u32 500'),
      cmapctl('-s totem.knet_pmtud_interval u32 60'),
      cmapctl('-s logging.debug str off'),
    ),
    operation(
      'delete them',
      token(3650),
      cmapctl('-D totem.token'),
      cmapctl('-d totem.knet_pmtud_interval logging.debug'),
    ),
    operation(
      'set the expected votes by hand',
      /quorum.expected_votes/,
      cmapctl('-s quorum.expected_votes u32 4'),
    ),
    operation('delete them', /Flags: +Quorate/, cmapctl('-d quorum.expected_votes')),
    operation(
      'add a node by hand, as crmsh does',
      /Flags: +Quorate/,
      cmapctl('-s nodelist.node.3.nodeid u32 4', REFUSED),
    ),
    operation(
      'load keys from a file, and reload',
      token(3650),
      run(
        "printf 'totem.token u32 7000\\ntotem.max_messages u32 20\\n^totem.token\\n' >/run/keys",
      ),
      cmapctl('-p /run/keys'),
      reload({}),
    ),
    operation('lose a link', /node1: .*3:\tdisconnected/, (c) =>
      c.lab.setLink(3, 1, 'down'),
    ),
    operation('repair it', connected(1), (c) => c.lab.setLink(3, 1, 'up')),
    operation(
      'clear the statistics',
      HEALTHY,
      ...['knet', 'ipc', 'totem', 'schedmiss', 'all'].map((kind) =>
        cmapctl(`-m stats -C ${kind}`),
      ),
    ),
    operation(
      'force a new membership',
      HEALTHY,
      cmapctl('-s runtime.force_gather u32 1'),
    ),
    operation(
      'diagnose',
      HEALTHY,
      run(
        'corosync-cpgtool -e; corosync-cfgtool -n; corosync-cfgtool -L; corosync-quorumtool -l',
      ),
      cmapctl('-s runtime.blackbox.dump_state str yes'),
      cmapctl('-m stats'),
    ),
    operation(
      'kill the exporters, and reload',
      HEALTHY,
      (c) => c.restartExporters('SIGKILL'),
      reload({}),
    ),
    operation('restart the exporters', HEALTHY, (c) => c.restartExporters('SIGTERM')),
  ],
  nodes: [
    operation(
      'kill a node from another',
      votes(3, 2),
      stop(3, 'corosync-cfgtool -k 3'),
    ),
    operation('start it', HEALTHY, start(3)),
    operation(
      'kill and remove it, as pvecm does',
      votes(2, 2),
      stop(3, 'corosync-cfgtool -k 3'),
      reload({ nodes: 2 }),
    ),
    operation('set two_node', votes(2, 2, '2Node Quorate.*'), reload(TWO_NODES)),
    operation(
      'add a quorum device',
      votes(3, 3, 'Quorate.* Qdevice'),
      (c) => startExternalQnetd(c.lab),
      reload(device('ffsplit')),
      startQdevices,
    ),
    operation(
      'change its algorithm',
      votes(3, 3, 'Quorate.* Qdevice'),
      stopQdevices,
      reload(device('lms')),
      startQdevices,
    ),
    operation(
      'remove it',
      votes(2, 2, '2Node Quorate.*'),
      stopQdevices,
      reload(TWO_NODES),
    ),
    operation('add a node', votes(3, 3, 'Quorate.*'), reload(THREE_NODES), start(3)),
    operation('lose two nodes', votes(3, 1, '(WaitForAll)?'), crash(2, 3)),
    operation(
      'continue without them',
      votes(1, 1, 'Quorate.*'),
      run('corosync-quorumtool -e 1'),
    ),
    operation('remove them', votes(1, 1, 'Quorate.*'), reload({ nodes: 1 })),
    operation(
      'restart with a tie breaker',
      /Flags: +WaitForAll LastManStanding AutoTieBreaker/,
      restart(
        {
          nodes: 3,
          quorum: 'wait_for_all: 1; auto_tie_breaker: 1; last_man_standing: 1',
        },
        1,
        2,
      ),
    ),
    operation('unblock', /Quorate: +Yes/, UNBLOCK),
    operation(
      'restart with udpu',
      votes(2, 2, '2Node Quorate.*'),
      restart({ ...TWO_NODES, links: [0], totem: 'transport: udpu' }, 1, 2),
    ),
    operation(
      'add a node to udpu',
      votes(3, 3, 'Quorate.*'),
      reload(THREE_NODES),
      start(3),
    ),
    operation('remove it', votes(2, 2, 'Quorate.*'), stop(3), reload({ nodes: 2 })),
  ],
  pacemaker: [
    operation('start Pacemaker', webOn('node1'), (c) => c.startPacemaker()),
    operation('put a node in standby', webOn('node2'), run('pcs node standby node1')),
    operation('end the standby', webOn('node1'), run('pcs node unstandby node1')),
    operation(
      'ban a group, and reload votes',
      webOn('node2'),
      run('crm_resource --resource web --ban'),
      reload({ node2: 'quorum_votes: 2' }),
    ),
    operation(
      'undo both',
      webOn('node1'),
      run('crm_resource --resource web --clear'),
      reload({ node2: '' }),
    ),
    operation(
      'begin maintenance',
      /nginx.*(unmanaged|maintenance)/,
      run('pcs property set maintenance-mode=true'),
    ),
    operation(
      'refresh, and end it',
      webOn('node1'),
      run('crm_resource --resource web --refresh'),
      run('pcs property set maintenance-mode=false'),
    ),
    operation('lose two nodes', /nginx.*Stopped/, crash(2, 3)),
    operation(
      'continue without them',
      webOn('node1'),
      run('pcs quorum expected-votes 1'),
    ),
    operation('start them', /Online: . node1 node2 node3/, start(2, 3)),
    operation(
      'remove a node',
      votes(2, 2, '2Node Quorate.*'),
      stop(3),
      reload(TWO_NODES),
      run('crm_node --force --remove node3'),
    ),
    operation('start one of two nodes', /nginx.*Stopped/, crash(1, 2), start(1)),
    operation('pcs quorum unblock', webOn('node1'), run('pcs quorum unblock --force')),
  ],
};
