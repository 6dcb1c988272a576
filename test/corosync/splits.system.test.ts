// @module-tag soak/corosync

import { expect, test } from 'vitest';
import { createOptionsWithStateDir, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

const TWO_NODE = 'two_node: 1';
const LAST_MAN = 'last_man_standing: 1';

test.for([
  { nodes: 3, options: [TWO_NODE], hasTwoQuorums: true },
  { nodes: 4, options: [TWO_NODE, LAST_MAN], hasTwoQuorums: true },
  {
    nodes: 2,
    options: [LAST_MAN, 'expected_votes: 1'],
    restarts: true,
    hasTwoQuorums: true,
  },
  { nodes: 3, options: [LAST_MAN], hasTwoQuorums: false },
])(
  'with $nodes nodes and $options, the exporter warns only if a real split leaves two quorums',
  async ({ nodes, options, restarts, hasTwoQuorums }, { onTestFinished }) => {
    const lab = await Lab.up({
      nodes,
      configure: (text) =>
        text.replace('corosync_votequorum', ['$&', ...options].join('\n  ')),
    });
    onTestFinished(() => lab.down());
    const exporter = new Exporter(lab, 1, createOptionsWithStateDir(lab, 1));
    const { body } = await exporter.scrapeUntil(
      ({ body }) =>
        body.includes('\ncorosync_membership_member{') &&
        !body.includes('CorosyncSyncStuck') &&
        !body.includes('CorosyncNodeUnresponsive'),
    );

    const others = lab.nodes.slice(0, -1).map(({ nodeid }) => nodeid);
    if (restarts) await Promise.all(lab.nodes.map((node) => node.kill()));
    lab.partition(others, [nodes]);
    if (restarts) await Promise.all(lab.nodes.map((node) => node.start()));
    await lab.waitForMembership(1, others, true);
    await lab.waitForMembership(nodes, [nodes], hasTwoQuorums);

    expect(body.includes('check="CorosyncExpectedVotesTooLow"')).toBe(hasTwoQuorums);
  },
);

test('a tie breaker with unequal votes leaves two quorums, until each node has one vote', async ({
  onTestFinished,
}) => {
  const lab = await Lab.up({
    nodes: 2,
    configure: (text) =>
      text
        .replace('corosync_votequorum', '$&\n  auto_tie_breaker: 1\n  wait_for_all: 1')
        .replace('nodeid: 2', '$&\n    quorum_votes: 2'),
  });
  onTestFinished(() => lab.down());
  const exporter = new Exporter(lab, 1, createOptionsWithStateDir(lab, 1));
  const hasWarning = ({ body }) => body.includes('check="CorosyncExpectedVotesTooLow"');
  await exporter.scrapeUntil(hasWarning);
  lab.partition([1], [2]);
  await lab.waitForMembership(1, [1], true);
  await lab.waitForMembership(2, [2], true);
  lab.heal();
  await lab.waitForMembership(1, [1, 2], true);

  for (const node of lab.nodes)
    node.configure((text) => text.replace('quorum_votes: 2', 'quorum_votes: 1'));
  expect((await lab.exec(1, 'corosync-cfgtool', ['-R'])).code).toBe(0);
  await exporter.scrapeUntil((scrape) => !hasWarning(scrape));
  lab.partition([1], [2]);
  await lab.waitForMembership(1, [1], true);
  await lab.waitForMembership(2, [2], false);
});
