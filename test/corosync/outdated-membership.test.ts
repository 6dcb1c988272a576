import { expect, test } from 'vitest';
import { corosync, member, pass, scrape } from '../support/simulation.ts';

const FLAG = 'stats.srp.firewall_enabled_or_nic_failure';
const SERIES = [
  'corosync_quorum_quorate',
  'corosync_membership_members',
  'corosync_votequorum_total_votes',
  member(2),
];

test('a Corosync that cannot form a membership has no quorum, members or votes in the metrics', async () => {
  expect(SERIES.map(await scrape())).toEqual([1, 5, 5, 1]);
  corosync.setStats({ [FLAG]: 1 });
  await pass(20);
  const value = await scrape();
  expect(SERIES.map(value)).toEqual(SERIES.map(() => undefined));
  expect(value('corosync_up')).toBe(1);
});

test('a node that has lost quorum still says so, because the quorum alerts need that', async () => {
  corosync.join([1]);
  corosync.setStats({ [FLAG]: 1 });
  await pass(20);
  expect((await scrape())('corosync_quorum_quorate')).toBe(0);
});
