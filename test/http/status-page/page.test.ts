import { describe, expect, test } from 'vitest';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import { listProblems } from '../../../exporter/health/evaluate.ts';
import { renderPage } from '../../../exporter/http/status-page/page.ts';
import type { ClusterEvent } from '../../../exporter/model/event.ts';
import {
  buildCluster,
  buildPacemaker,
  pacemakerNode,
  resource,
} from '../../support/states.ts';

/** What a person reads: the title, what the box below it says, and the other parts. */
function read(state: ReturnType<typeof buildCluster>) {
  const page = renderPage(state);
  const text = (html = '') =>
    html
      .replace(/<[^>]+>/g, ' ')
      .replace(/\s+/g, ' ')
      .trim();
  const part = (id: string) =>
    text(new RegExp(`<(div|section) id="${id}".*?</\\1>`, 's').exec(page)?.[0]);
  const [unfolded = '', folded = ''] = (
    /<section id="services">.*?<\/section>/s.exec(page)?.[0] ?? ''
  ).split(/<details[^>]*>/);
  return {
    title: text(/<h1>(.*?)<\/h1>/.exec(page)?.[1]),
    level: /id="verdict" class="(\w+)"/.exec(page)?.[1],
    verdict: part('verdict'),
    services: text(unfolded),
    folded: text(folded),
    facts: part('facts'),
    changes: part('changes'),
  };
}

const _commandsIn = (state: ReturnType<typeof buildCluster>) =>
  listProblems(state).map(({ command }) => command);

const web = [
  resource('vip', ['node1'], { group: 'web' }),
  resource('nginx', ['node1'], { group: 'web' }),
];
const db = resource('db', ['node2*', 'node3']);
const bans = ['node2', 'node3'].map((node) => ({
  id: `cli-ban-vip-on-${node}`,
  resource: 'vip',
  node,
}));
const many = Array.from({ length: 60 }, (_, i) => resource(`app-${i}`, ['node1']));

describe('services', () => {
  test('what would not run again stands out, with the reason and the remedy', () => {
    const pacemaker = buildPacemaker([...web, db], { bans });
    const { title, level, verdict, services } = read(
      buildCluster({ pacemaker, notReady: { 1: ['vip', 'nginx'] } }),
    );
    expect([title, level]).toEqual(['Quorate, but web cannot fail over', 'warning']);
    expect(verdict).toContain(
      'web cannot fail over Why: a ban keeps vip away from node2 and node3.',
    );
    expect(verdict).toContain('Next step: crm_resource --clear --resource vip');
    expect(services).toMatch(
      /web vip and nginx node1 would not run again .* db promoted on node2, also on node3 would run/,
    );
  });

  test('the page says so when all of them would run again', () => {
    const locking = resource('dlm', ['node1', 'node2', 'node3']);
    const { title, verdict, services } = read(
      buildCluster({ pacemaker: buildPacemaker([...web, locking]) }),
    );
    expect(title).toBe('Quorate');
    expect(verdict).toContain('All services would run again if a node failed.');
    expect(services).toBe(
      'Services web vip and nginx node1 would run again dlm on every node',
    );
  });

  test('nothing is promised for guests that nobody recovers', () => {
    const node = { online: true, state: 'online', lrm: true };
    const guest = { state: 'started', wanted: 'started', running: true, failed: [] };
    const proxmox: ProxmoxState = {
      ...{
        time: 0,
        master: 'node1',
        alive: true,
        disarmed: false,
        rules: [],
        events: [],
      },
      nodes: [1, 2, 3].map((id) => ({ ...node, id, name: `node${id}` })),
      guests: [{ ...guest, id: 'vm:100', node: 'node1', relocations: 1, ties: [] }],
    };
    const all = 'All services would run again if a node failed.';
    expect(read(buildCluster({ proxmox })).verdict).toContain(all);
    const { verdict } = read(
      buildCluster({ proxmox: { ...proxmox, outside: { node1: 4 } } }),
    );
    expect(verdict).not.toContain(all);
    expect(verdict).toContain('1 of 5 guests on node1 is in HA.');
  });

  test('nothing is promised where no exporter reports', () => {
    const pacemaker = buildPacemaker([resource('mail', ['remote1']), db]);
    const state = buildCluster({ pacemaker });
    const { verdict, services } = read({
      ...state,
      views: { 3: { quorate: true, notReady: [] } },
    });
    expect(services).toContain('no exporter reports from remote1');
    expect(services).toContain('no exporter reports from node2');
    expect(verdict).not.toContain('run again');
  });

  test('what is down comes first', () => {
    const cause = { kind: 'failed', name: 'mail', nodes: ['node1'] };
    const mail = resource('mail', [], { cause });
    const old = resource('old', [], { disabled: true });
    const pacemaker = buildPacemaker([old, ...web, mail], { bans });
    const { title, level, services } = read(
      buildCluster({ pacemaker, notReady: { 1: ['vip'] } }),
    );
    expect([title, level]).toEqual(['Quorate, but mail is down', 'bad']);
    expect(services).toMatch(
      /^Services mail is down mail has failed .* web .* old is disabled$/,
    );
  });

  test('a silent Pacemaker is a fault', () => {
    const { title, verdict } = read(buildCluster({ pacemaker: 'silent' }));
    expect(title).toBe('Quorate, but Pacemaker on node1 does not answer');
    expect(verdict).toContain('Next step: systemctl status pacemaker');
    expect(read(buildCluster()).level).toBe('good');
  });

  test('a Pacemaker that nobody reports about is not one that does not exist', () => {
    const groups = [{ name: 'crmd', members: { 1: 1, 2: 1, 3: 1 } }];
    const { title, level, verdict } = read(
      buildCluster({ groups, pacemaker: 'unwatched' }),
    );
    expect([title, level]).toEqual([
      'Quorate, but Pacemaker is not watched',
      'warning',
    ]);
    expect(verdict).toContain(
      'Next step: systemctl enable --now corosync-exporter-pacemaker',
    );
    // A node that only has a vote.
    expect(
      read(
        buildCluster({
          pacemaker: 'unwatched',
          groups: [{ name: 'crmd', members: { 2: 1, 3: 1 } }],
        }),
      ).title,
    ).toBe('Quorate');
  });

  test('a node that is not fenced comes before the services that it endangers', () => {
    const nodes = [
      pacemakerNode(1),
      pacemakerNode(2),
      pacemakerNode(3, { online: false, unclean: true }),
    ];
    const { title, verdict } = read(
      buildCluster({ absent: [3], pacemaker: buildPacemaker(web, { nodes }) }),
    );
    expect(title).toBe('Quorate, but node3 is not fenced');
    expect(verdict).toContain(
      'node1 and node2 must not fail: the cluster would lose quorum.',
    );
    // Its services are down, and that is the reason.
    const cause = { kind: 'unclean', name: 'node3' };
    const lost = buildPacemaker([resource('vip', [], { cause })], { nodes });
    const { title: same, verdict: why } = read(
      buildCluster({ absent: [3], pacemaker: lost }),
    );
    expect(same).toBe(title);
    expect(why).toContain('vip is down: node3 is not fenced.');
  });

  test('a node without sbd ignores fencing, which comes first and is reported once', () => {
    const pacemaker = buildPacemaker(web, { bans });
    const sbdOn = (members: Record<number, number>) => {
      const groups = [
        { name: 'crmd', members: { 1: 1, 2: 1, 3: 1 } },
        { name: 'sbd:cluster', members },
      ];
      return read(buildCluster({ pacemaker, notReady: { 1: ['vip'] }, groups }));
    };
    const title = 'Quorate, but node2 ignores fencing';
    expect(sbdOn({ 1: 1, 2: 0, 3: 1 })).toMatchObject({ title, level: 'bad' });
    expect(sbdOn({ 1: 1, 2: 0, 3: 1 }).verdict).not.toContain('missing');
    expect(sbdOn({ 1: 1, 3: 1 })).toMatchObject({ title, level: 'warning' });
    expect(sbdOn({ 2: 0, 3: 1 }).title).toBe(title);
    expect(sbdOn({ 1: 0, 2: 0 }).title).toBe('Quorate, but web cannot fail over');
  });

  test('with half of its SBD devices, a node can fence nobody', () => {
    const sbd = ['a', 'b', 'c'].map((device) => ({ device, up: device !== 'a' }));
    const title = 'Quorate, but a does not answer sbd';
    expect(read(buildCluster({ sbd }))).toMatchObject({ title, level: 'warning' });
    expect(read(buildCluster({ sbd: sbd.slice(0, 2) })).level).toBe('bad');
  });

  test('one of several fence devices is disabled', () => {
    const idle = resource('fence-node1', [], {
      agent: 'stonith:fence_ipmilan',
      disabled: true,
    });
    const { title, verdict } = read(
      buildCluster({ pacemaker: buildPacemaker([...web, idle]) }),
    );
    expect(title).toBe('Quorate, but fence-node1 is not ready to fence');
    expect(verdict).toContain('fence-node1 is disabled.');
    expect(verdict).not.toContain('would run again');
    // If it is known which node cannot be fenced, its services are named instead.
    const ipmi = resource('ipmi1', [], {
      agent: 'stonith:fence_ipmilan',
      disabled: true,
    });
    const nodes = [
      pacemakerNode(1, { fencedBy: [['ipmi1']] }),
      pacemakerNode(2),
      pacemakerNode(3),
    ];
    const pacemaker = buildPacemaker([...web, ipmi], { nodes });
    const { verdict: exact } = read(
      buildCluster({
        pacemaker,
        notReady: { 1: ['vip', 'nginx'] },
        cause: { kind: 'disabled', name: 'ipmi1', device: 'ipmi1' },
      }),
    );
    expect(exact).toContain(
      'web cannot fail over Why: its fence device would not work, as ipmi1 is disabled.',
    );
    expect(exact).not.toContain('Perhaps');
  });

  test('a service is down for another reason than a failure long ago', () => {
    const failures = [
      { resource: 'vip', node: 'node1', count: 1, threshold: 1_000_000 },
    ];
    const { verdict } = read(
      buildCluster({ pacemaker: buildPacemaker([resource('vip', [])], { failures }) }),
    );
    expect(verdict).toContain('vip is down Why: Pacemaker finds no suitable node.');
    expect(verdict).toContain('Next step: crm_simulate --live-check --show-scores');
  });

  test('what runs on a remote node cannot be known', () => {
    const nodes = [
      pacemakerNode(1),
      pacemakerNode(2),
      pacemakerNode(3, { name: 'remote1', id: undefined }),
    ];
    const { services } = read(
      buildCluster({
        pacemaker: buildPacemaker([resource('mail', ['remote1'])], { nodes }),
      }),
    );
    expect(services).toContain('mail remote1 not known for a remote node');
  });

  test.each([
    ['ignore', 'Pacemaker ignores that.'],
    ['freeze', 'Pacemaker leaves running services alone, and recovers none.'],
    ['stop', 'Services that need quorum are blocked here.'],
  ])('what Pacemaker does without quorum: %s', (withoutQuorum, effect) => {
    const pacemaker = buildPacemaker([resource('vip', ['node1'])], { withoutQuorum });
    const { verdict, services } = read(buildCluster({ absent: [2, 3], pacemaker }));
    expect(verdict).toContain(effect);
    if (withoutQuorum === 'ignore') expect(services).toContain('vip node1');
  });

  test('of sixty services, those with a problem are visible and the others folded', () => {
    const pacemaker = buildPacemaker([...many, ...web], { bans });
    const { services, folded } = read(
      buildCluster({ pacemaker, notReady: { 1: ['vip'] } }),
    );
    expect(services).toMatch(/^Services web [^-]* would not run again/);
    expect(services).not.toContain('app-');
    expect(folded).toMatch(/^60 services without a problem .*app-59 node1/);
  });

  test('one cause is reported once', () => {
    const pacemaker = buildPacemaker(many, { maintenance: true });
    const { verdict } = read(
      buildCluster({
        pacemaker,
        notReady: { 1: many.map(({ id }) => id) },
        cause: { kind: 'maintenanceMode' },
      }),
    );
    expect(verdict).toContain(
      'app-0, app-1, app-2 and 57 others cannot fail over Why: the cluster is in maintenance mode',
    );
  });

  test('Pacemaker can call a node something else', () => {
    const nodes = [
      pacemakerNode(1, { name: 'db1' }),
      pacemakerNode(2, { name: 'db2' }),
    ];
    const pacemaker = buildPacemaker([resource('vip', ['db1'])], { nodes });
    const { services } = read(
      buildCluster({
        name: (id) => `192.0.2.${id}`,
        pacemaker,
        notReady: { 1: ['vip'] },
      }),
    );
    expect(services).toContain('would not run again if db1 failed');
  });

  test('a partition without quorum says what it runs itself', () => {
    const stopped = resource('old', [], { disabled: true });
    const pacemaker = buildPacemaker([resource('vip', []), ...web, stopped]);
    const { title, services } = read(buildCluster({ absent: [2, 3], pacemaker }));
    expect(title).toBe('node1 has no quorum');
    expect(services).toBe(
      'Services vip is not running here web vip and nginx node1 still runs here old is disabled',
    );
  });
});

describe('quorum', () => {
  test('the page names the node that the cluster cannot lose', () => {
    expect(read(buildCluster({ nodes: [2, 1, 1] })).verdict).toContain(
      'node1 must not fail: the cluster would lose quorum.',
    );
    expect(read(buildCluster({ nodes: 5 })).verdict).toContain(
      'The cluster can lose 2 votes and keep running.',
    );
  });

  test('wait_for_all is the reason only if it is', () => {
    const state = buildCluster({ absent: [2, 3] });
    const configuration = state.configuration && {
      ...state.configuration,
      waitingForAll: true,
    };
    expect(read({ ...state, configuration }).verdict).toContain(
      'it waits for all nodes',
    );
    expect(read(state).verdict).toContain('it does not hear node2 and node3');
  });

  test('an old corosync without a quorum provider names no members, which is no membership change', () => {
    const nothing = {
      members: undefined,
      quorum: undefined,
      votes: undefined,
      links: undefined,
      views: {},
    };
    const { title, verdict } = read({ ...buildCluster(), ...nothing });
    expect(title).toBe('Corosync is running');
    expect(verdict).toContain('No quorum provider is configured.');
    expect(verdict).not.toMatch(/(All|Both) .*are here/);
  });

  test('where Corosync cannot write, the next change takes the node along', () => {
    const state = buildCluster();
    const views = { ...state.views, 2: { quorate: true, down: {}, canWrite: false } };
    const { title, verdict } = read({ ...state, views });
    expect(title).toBe('Quorate, but node2 cannot write to disk');
    expect(verdict).toContain('Corosync there ends when any node joins or leaves.');
    expect(verdict).not.toContain('and keep running');
    expect(verdict).toContain('Next step: ssh node2 findmnt -T /var/lib/corosync');
  });

  test('a node that was removed from corosync.conf hears that', () => {
    const state = buildCluster({ absent: [2, 3] });
    const nodes =
      state.configuration?.nodes.map((node) => ({
        ...node,
        unlisted: node.id === 1,
      })) ?? [];
    const configuration = state.configuration && { ...state.configuration, nodes };
    expect(read({ ...state, configuration }).title).toBe(
      'node1 is not in corosync.conf',
    );
  });
});

describe('what happened', () => {
  const at = (clock: string) => Date.parse(`2026-12-18T${clock}Z`);
  const node = (id: number) => ({ id, name: `node${id}` });
  const services = [
    resource('vip', ['node2'], { group: 'web' }),
    resource('nginx', ['node2'], { group: 'web' }),
  ];
  const pacemaker = buildPacemaker([...services, resource('mail', ['node3'])]);
  const failed = (time: number): ClusterEvent => {
    return {
      time,
      kind: 'failed',
      resource: 'mail',
      node: 'node3',
      reason: 'monitor: not running. No such file',
    };
  };
  const started = (time: number, id: string, on = 'node2'): ClusterEvent => ({
    time,
    kind: 'started',
    resource: id,
    node: on,
  });
  const tell = (changes: readonly ClusterEvent[]) => {
    const { configuration, ...state } = buildCluster({ pacemaker, changes });
    return read({
      ...state,
      configuration: configuration && { ...configuration, tokenTimeout: 1 },
    }).changes;
  };

  test('an incident is told in its order, with the time that each service was away', () => {
    const night: ClusterEvent[] = [
      { time: at('03:10:50'), kind: 'membership', joined: [node(1)], left: [] },
      started(at('03:08:34'), 'nginx'),
      started(at('03:08:33'), 'vip'),
      { time: at('03:08:31'), kind: 'fenced', node: 'node1', by: 'node3' },
      {
        time: at('03:08:10'),
        kind: 'loss',
        node: node(1),
        resources: ['vip', 'nginx'],
      },
      {
        time: at('03:08:07'),
        kind: 'links',
        node: node(1),
        others: [],
        numbers: [0, 1],
        connected: false,
      },
    ];
    expect(tell(night)).toMatch(
      /03:08 node1 vanished web away for 26 s 03:08:07 Links 0 and 1 to node1 down 03:08:10 node1 vanished nobody had stopped Corosync there 03:08:31 node3 fenced node1 03:08:33 vip started .* node1 joined/,
    );
  });

  test('what fails again and again is one line, with what its agent said', () => {
    const often = Array.from(
      { length: 30 },
      (_, i) => at('03:00:00') - i * 60_000,
    ).flatMap((time) => [started(time + 5_000, 'mail', 'node3'), failed(time)]);
    expect(tell(often)).toMatch(
      /02:31 mail failed on node3, 30 times until 03:00 mail away for 3 min .* No such file/,
    );
  });

  test('a node that is back belongs to its death, however long it was off, and what fails later does not', () => {
    const night: ClusterEvent[] = [
      { time: at('03:08:00'), kind: 'pause', seconds: 2 },
      { time: at('02:50:05'), kind: 'membership', joined: [node(2)], left: [] },
      { time: at('01:00:00'), kind: 'loss', node: node(2), resources: [], died: true },
    ];
    expect(tell(night)).toMatch(
      /03:08 Corosync waited 2.0 s for the CPU 01:00 node2 died 01:00:00 node2 died .* 02:50:05 node2 joined/,
    );
  });

  test('that a node joins is no incident by itself', () => {
    const joined = { kind: 'membership', joined: [node(2)], left: [] } as const;
    expect(tell([{ time: at('02:50:05'), ...joined }])).toMatch(
      /^What happened Watched/,
    );
  });

  test('services that stopped because there was no quorum were away, and a node that stays off is named', () => {
    const night: ClusterEvent[] = [
      started(at('03:00:40'), 'vip'),
      { time: at('03:00:38'), kind: 'quorum', quorate: true },
      { time: at('03:00:00'), kind: 'quorum', quorate: false, resources: ['vip'] },
      { time: at('03:00:00'), kind: 'membership', joined: [], left: [node(2)] },
    ];
    expect(tell(night)).toMatch(/03:00 Quorum lost web away for 40 s/);
    expect(read(buildCluster({ absent: [2], changes: night })).changes).toMatch(
      /03:00 Quorum lost node2 is not back/,
    );
  });

  test('a red incident is unfolded, also if there was another one later', () => {
    const links = { kind: 'links', node: node(2), others: [], numbers: [0] } as const;
    const changes: ClusterEvent[] = [
      { time: at('03:01:00'), ...links, connected: true },
      { time: at('03:00:00'), ...links, connected: false },
      { time: at('01:00:09'), kind: 'membership', joined: [node(3)], left: [] },
      { time: at('01:00:00'), kind: 'loss', node: node(3), resources: [] },
    ];
    expect(
      renderPage(buildCluster({ changes })).match(
        /<details[^>]* open>.*?<.summary>/,
      )?.[0],
    ).toContain('node3 vanished');
  });

  test('the worst of the last day is unfolded, not the newest, and not an older one', () => {
    const death = { kind: 'loss', resources: [], died: true } as const;
    const changes: ClusterEvent[] = [
      { time: at('03:00:00'), kind: 'down', problem: 'frozen' },
      { time: at('02:59:00'), kind: 'quorum', quorate: false },
      { time: at('01:05:00'), kind: 'membership', joined: [node(3)], left: [] },
      { time: at('01:00:00'), kind: 'loss', node: node(3), resources: [] },
      { time: at('00:05:00') - 30 * 3_600_000, kind: 'quorum', quorate: true },
      { time: at('00:00:00') - 30 * 3_600_000, ...death, node: node(2) },
    ];
    const unfolded = (list: readonly ClusterEvent[]) =>
      renderPage(buildCluster({ changes: list })).match(
        /<details[^>]* open>.*?<.summary>/,
      )?.[0];
    expect(unfolded(changes)).toContain('Quorum lost');
    expect(unfolded(changes.slice(2))).toContain('node3 vanished');
    expect(unfolded(changes.slice(4))).toContain('node2 died');
  });

  test('nodes that die within two minutes are one line', () => {
    const death = (clock: string, id: number): ClusterEvent => {
      return {
        time: at(clock),
        kind: 'loss',
        node: node(id),
        resources: [],
        died: true,
      };
    };
    expect(tell([death('01:00:44', 3), death('01:00:00', 1)])).toMatch(
      /^What happened 01:00 node1 and node3 died/,
    );
    expect(tell([death('01:00:44', 10), death('01:00:00', 2)])).toContain(
      'node2 and node10 died',
    );
    // The title names all of them.
    expect(tell([death('01:05:00', 3), death('01:00:00', 1)])).toMatch(
      /01:00 node1 and node3 died 01:00:00 node1 died .* 01:05:00 node3 died/,
    );
  });

  test('only where Pacemaker runs, it knows more', () => {
    const more = 'What is older comes from Pacemaker';
    expect(read(buildCluster({ pacemaker: buildPacemaker([]) })).changes).toContain(
      more,
    );
    expect(read(buildCluster()).changes).not.toContain(more);
  });

  test('a service that only started is no news, and the clock can jump', () => {
    expect(tell([started(at('01:00:00'), 'vip')])).toMatch(
      /^What happened Watched since 17 Dec, 00:00/,
    );
    const jumped: ClusterEvent = {
      time: buildCluster().time + 3_600_000,
      kind: 'pause',
      seconds: 2,
    };
    expect(
      tell([{ time: at('03:00:00'), kind: 'quorum', quorate: false }, jumped]),
    ).toMatch(/Quorum lost .* waited 2.0 s/);
  });
});

test('corosync that might be fine did not stop answering', () => {
  const { changes } = read(
    buildCluster({ changes: [{ time: 0, kind: 'down', problem: 'full' }] }),
  );
  expect(changes).toContain('The exporter cannot connect to Corosync');
});

test('links that nobody knows are not called healthy', () => {
  expect(read(buildCluster({ links: [] })).facts).toContain(
    'Links from here Not known',
  );
});

test('lists end after three names and a count', () => {
  const members = { 1: 1, 2: 0, 3: 1 };
  const groups = Array.from({ length: 100 }, (_, i) => ({
    name: `daemon${i}`,
    members,
  }));
  const { verdict } = read(buildCluster({ groups }));
  expect(verdict).toContain(
    'node2 lacks a daemon Why: daemon0, daemon1, daemon2 and 97 others are missing there.',
  );
});

test('names cannot contain HTML', () => {
  const name = '<img src=x onerror=alert(1)>';
  const pacemaker = buildPacemaker(
    [resource(name, [name], { group: `${name}s` }), resource(`${name}2`, [])],
    {
      nodes: [
        pacemakerNode(1, { name }),
        pacemakerNode(2, { name: `${name}2`, unclean: true }),
      ],
    },
  );
  for (const nodes of [2, 20]) {
    const state = buildCluster({
      nodes,
      name: (id) => name + id,
      pacemaker,
      notReady: { 1: [name] },
    });
    const configuration = state.configuration && {
      ...state.configuration,
      clusterName: name,
    };
    const page = renderPage({ ...state, configuration });
    expect(page).toContain('&#60;img');
    expect(page).not.toContain('<img');
  }
});

test('a member that no link reaches does not answer, until Corosync gives it up', () => {
  const state = buildCluster({ nodes: 3, pacemaker: buildPacemaker(web) });
  const configuration = state.configuration && {
    ...state.configuration,
    tokenTimeout: 30,
  };
  const cut = (...ids: number[]) => ({
    ...state,
    configuration,
    links: state.links?.map((link) => ({
      ...link,
      connected: !ids.includes(link.node.id),
    })),
  });
  const { title, level, verdict } = read(cut(3));
  expect([title, level]).toEqual(['Quorate, but node3 does not answer', 'bad']);
  expect(verdict).toContain('Corosync gives it up after about 66 s');
  expect(read(cut(2, 3)).title).toBe('Quorate, but node2 and node3 do not answer');
  expect(read(cut()).title).toBe('Quorate');
});

test('what is wrong with Corosync in a cluster that has quorum', () => {
  const state = buildCluster();
  const failed = state.configuration && { ...state.configuration, reloadFailed: true };
  expect(read(buildCluster({ broken: [[2, 3]] })).verdict).toContain(
    'link 0 between node2 and node3 is down',
  );
  expect(read(buildCluster({ faultyRings: [true] })).verdict).toContain(
    'Ring 0 is faulty',
  );
  expect(read({ ...state, configuration: failed }).verdict).toContain(
    'Corosync has failed to reload corosync.conf',
  );
  const nodes = [1, 2, 3].map((id) => pacemakerNode(id, { dc: false }));
  expect(
    read(buildCluster({ pacemaker: buildPacemaker([], { nodes }) })).verdict,
  ).toContain('Pacemaker has no DC');
});
