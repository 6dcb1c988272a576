import { deepStrictEqual } from 'node:assert/strict';
import { listCommands, readManualSection } from '../../support/manual.ts';
import { listFailures, readEvents } from './history.ts';
import { Machine } from './machine.ts';
import { findPackage } from './releases.ts';
import { step } from './steps.ts';

/** The cluster has no fence devices, and the machines share two cores. */
const UNRELATED_CHECKS = ['PacemakerFencingDisabled', 'CorosyncStarved'];
const HOSTS = [1, 2, 3, 4, 5]
  .map((number) => `10.0.0.${number} host${number}\n`)
  .join('');

/** Builds a cluster of stock Debian machines with pcs, adds a node, and replaces a dead one. */
export async function testChangingCluster(): Promise<void> {
  console.log('A cluster that is built and changed with pcs');
  const machines: Machine[] = [];
  try {
    for (const number of [1, 2, 3, 4, 5]) {
      const machine = new Machine('bookworm', 'pcs');
      machines.push(machine);
      await install(machine, number, machines[0] as Machine);
    }
    await changeCluster(machines as [Machine, Machine, Machine, Machine, Machine]);
  } finally {
    // Pacemaker can wait for half an hour if it is shut down in a broken cluster.
    for (const machine of machines) {
      await machine.kill();
      await machine.destroy();
    }
  }
}

async function install(machine: Machine, number: number, hub: Machine): Promise<void> {
  machine.write('/etc/hostname', `host${number}\n`);
  machine.write('/etc/hosts', `127.0.0.1 localhost\n${HOSTS}`);
  machine.copy(findPackage('deb'), '/root/exporter.deb');
  await machine.boot(`--hostname=host${number}`);
  machine.joinNetwork(hub, number);
  // Without doctor's remedy for containers, all services would see the boot ID of the host.
  const dropIn = '/etc/systemd/system/corosync-exporter.service.d';
  machine.sh(`mkdir -p ${dropIn}`);
  machine.write(
    `${dropIn}/container.conf`,
    '[Service]\nProtectProc=default\nProtectKernelTunables=no\nProtectControlGroups=no\n',
  );
  machine.sh(
    'echo hacluster:secret | chpasswd; apt-get install --yes /root/exporter.deb',
  );
  await step(`host${number} is a cluster of one`, () =>
    machine.get('/metrics').includes('\ncorosync_quorum_quorate 1\n'),
  );
}

async function changeCluster([one, two, three, four, five]: readonly [
  Machine,
  Machine,
  Machine,
  Machine,
  Machine,
]): Promise<void> {
  const authenticate = (names: string): Promise<void> =>
    step(`pcs reaches ${names}`, () =>
      one.sh(`pcs host auth ${names} -u hacluster -p secret`),
    );
  for (const machine of [one, two, three]) machine.sh('pcs cluster destroy');
  await authenticate('host1 host2 host3');
  one.sh('pcs cluster setup prod host1 host2 host3 --start --wait=180');
  one.sh('pcs property set stonith-enabled=false');
  await expectOnly('after the setup', [one, two, three], []);

  const add = async (machine: Machine, name: string): Promise<void> => {
    machine.sh('pcs cluster destroy');
    await authenticate(name);
    one.sh(`pcs cluster node add ${name} --start --wait=180`);
  };
  await add(four, 'host4');
  await expectOnly('with a fourth node', [one, two, three, four], []);

  three.sh('ip link set eth0 down');
  await three.kill();
  await step('the failure of host3 is reported', () =>
    listFailingChecks([one, two, four]).includes('CorosyncNodeVanished host3'),
  );
  const runbook = readManualSection('Remove a node').replaceAll('NAME', 'host3');
  const [remove = '', purge = ''] = listCommands(runbook, /^(pcs cluster|crm_node)/);
  one.sh(remove);
  await step('Pacemaker has forgotten host3', () => {
    one.sh(purge);
    return !one.sh('crm_node -l').includes('host3');
  });
  await expectOnly('after the removal', [one, two, four], ['host3']);

  await add(five, 'host5');
  await expectOnly('after the replacement', [one, two, four, five], ['host3']);
  console.log(one.sh('corosync-exporter history'));
}

/** Lists the pending and firing checks, with the node that each one names. */
const listFailingChecks = (cluster: readonly Machine[]): string[] =>
  cluster
    .flatMap((node) => node.get('/metrics').match(/^corosync_health_check\{.*/gm) ?? [])
    .map(
      (line) =>
        `${/check="(\w+)"/.exec(line)?.[1]} ${/\bnode="(.*?)"/.exec(line)?.[1]}`,
    )
    .filter((text) => !UNRELATED_CHECKS.some((id) => text.startsWith(id)));

/** Expects that no check fails, and that the history has exactly these failures. */
async function expectOnly(
  when: string,
  cluster: readonly Machine[],
  failedNames: readonly string[],
): Promise<void> {
  await step(`the exporters have exchanged their histories ${when}`, () =>
    cluster.every((node) => {
      const story = node.sh('cat /var/lib/corosync-exporter/story');
      return new Set(story.match(/"by":\d+/g)).size >= cluster.length;
    }),
  );
  await step(`no check fails ${when}`, () =>
    deepStrictEqual(listFailingChecks(cluster), []),
  );
  await step(`the history has ${failedNames.length} failures`, () => {
    for (const node of cluster) {
      const names = listFailures(readEvents(node)).map((each) => each.node);
      // The last machine has joined after the failed one was removed.
      const isNew = node.sh('hostname').trim() === 'host5';
      deepStrictEqual(names, isNew ? [] : failedNames);
    }
  });
}
