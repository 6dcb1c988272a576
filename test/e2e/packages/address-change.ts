import { doesNotMatch } from 'node:assert/strict';
import { createResource } from './cluster.ts';
import { Machine } from './machine.ts';
import { findPackage } from './releases.ts';
import { assertMatch, run, step } from './steps.ts';

const CONFIG_FILE = '/etc/corosync/corosync.conf';

/** Formats a corosync.conf whose nodes have addresses that end in these numbers. */
const formatConfig = (hosts: readonly number[]): string => `totem {
  version: 2
  cluster_name: lab
}
quorum {
  provider: corosync_votequorum
}
logging {
  to_syslog: yes
}
nodelist {
${hosts.map((host, i) => `node {\nnodeid: ${i + 1}\nname: node${i + 1}\nring0_addr: 10.0.0.${host}\n}`).join('\n')}
}
`;

/** Follows the runbook "Change a node's address" on three Pacemaker nodes with one link. */
export async function testAddressChange(): Promise<void> {
  console.log('A new address for one of three nodes');
  const machines: Machine[] = [];
  try {
    for (const number of [1, 2, 3]) {
      const machine = new Machine('trixie', 'full');
      machines.push(machine);
      machine.write(CONFIG_FILE, formatConfig([1, 2, 3]));
      machine.copy('test/lab/fence-device', '/usr/sbin/fence_legacy');
      machine.copy(findPackage('deb'), '/root/exporter.deb');
      run('systemctl', `--root=${machine.root}`, 'disable', 'corosync', 'pacemaker');
      await machine.boot();
      machine.joinNetwork(machines[0] as Machine, number);
      machine.sh('systemctl start pacemaker; apt-get install --yes /root/exporter.deb');
    }
    await changeAddress(...(machines as [Machine, Machine, Machine]));
  } finally {
    for (const machine of machines) {
      await machine.kill();
      await machine.destroy();
    }
  }
}

async function changeAddress(
  one: Machine,
  two: Machine,
  three: Machine,
): Promise<void> {
  const reload = (hosts: readonly number[]): void => {
    for (const node of [one, two]) node.write(CONFIG_FILE, formatConfig(hosts));
    one.sh('corosync-cfgtool -R || true');
  };
  const assertComplete = (): void =>
    assertMatch(
      one.sh('crm_mon --one-shot'),
      /Online: \[ node1 node2 node3 \].*Started/s,
    );
  await createResource(one);
  await step('all nodes are online', assertComplete);
  // The scheduler asks for fencing only if that is enabled.
  one.sh(`cibadmin --create --scope resources --xml-text '<primitive id="fence" class="stonith" type="fence_legacy"/>' &&
    crm_attribute --name stonith-enabled --update true`);
  const since = `--since @${Math.ceil(Date.now() / 1000)}`;

  three.sh('systemctl stop pacemaker && systemctl stop corosync');
  reload([1, 2, 33]);
  await step('the journal shows why a single reload fails', () =>
    assertMatch(
      one.sh('journalctl -u corosync -p err -n 20'),
      /To reconfigure an interface it must be deleted/,
    ),
  );
  reload([1, 2]);
  await step('Corosync has removed the node', () =>
    assertMatch(two.sh('corosync-quorumtool -s'), /Expected votes: +2/),
  );
  reload([1, 2, 33]);
  const device = three.sh('ip -oneline address show to 10.0.0.3').split(/\s+/)[1];
  three.sh(`ip address flush dev ${device}; ip address add 10.0.0.33/24 dev ${device}`);
  three.write(CONFIG_FILE, formatConfig([1, 2, 33]));
  three.sh('systemctl start corosync');
  await step('the node is a member again', () =>
    assertMatch(three.sh('corosync-quorumtool -s'), /Total votes: +3/),
  );
  three.sh('systemctl start pacemaker');
  await step('all nodes are online again', assertComplete);
  await step('no check of Corosync fails', () => {
    for (const node of [one, two, three])
      doesNotMatch(node.get('/metrics'), /^corosync_health_check\{check="Corosync/m);
  });
  for (const node of [one, two])
    doesNotMatch(
      node.sh(`journalctl -u corosync -u pacemaker ${since}`),
      /non-primary component|Scheduling node .* for fencing|stop operation for web/,
    );
}
