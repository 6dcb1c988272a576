import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import {
  describeEvent,
  isNodeDeparture,
  isNodeFailure,
} from '../../exporter/model/event.ts';
import { at, days, hours, minutes, Night, seconds } from './played-cluster.ts';

// Nights that people might have. What do the pages say in the morning, and the alert?
// test/history/nights.system.test.ts has a real Corosync.

afterEach(() => vi.useRealTimers());

/** The incidents that all pages tell. */
async function told(night: Night): Promise<string[]> {
  const pages = [];
  for (const { id } of night.watching) pages.push(await night.page(id));
  for (const page of pages) expect(page).toEqual(pages[0]);
  return pages[0] ?? [];
}

test('all nodes lose power, and are back with wrong clocks', async () => {
  const night = await Night.begin();
  await night.play('03:00, crash 1 2 3');
  night.now += 5 * minutes;
  night.machine(1).wrong = -hours;
  night.machine(2).wrong = 20 * seconds - night.now;
  night.machine(3).wrong = 2 * hours;
  await night.boot(1, 2, 3);
  for (const id of [1, 3])
    expect(await night.page(id)).toEqual(['02:59 All 3 nodes crashed']);
  expect(await night.page(2)).toEqual(['15 Jul, 02:59 All 3 nodes crashed']);
  const alerts = ['node1 at 02:59', 'node2 at 02:59', 'node3 at 02:59'];
  expect(await night.alerts()).toEqual(alerts);
  await night.pass(minutes);
  for (const id of [1, 2, 3]) await night.setClock(id);
  expect(await told(night)).toEqual(['02:59 All 3 nodes crashed']);
  expect(await night.alerts()).toEqual(alerts);
});

test('the clock is right before the node tells that it died', async () => {
  const night = await Night.begin();
  await night.play('03:00, crash 1 2 3');
  night.machine(1).wrong = -2 * hours;
  // It hears nobody, and waits for that.
  await night.boot(1);
  await night.play('setClock 1, 1 min');
  expect(await night.alerts()).toContain('node1 at 02:59');
  expect(await night.metrics(1)).toMatch(/losses_total\{.*node="node1"\} 1$/m);
});

test('one wrong clock does not change the time in the alert', async () => {
  const night = await Night.begin();
  await night.shutDown(3);
  night.machine(3).wrong = 2 * hours;
  await night.play('boot 3, 00:10, crash 2, 1 min, boot 2');
  expect(await night.alerts()).toEqual(['node2 at 00:10']);
  await night.setClock(3);
  expect((await told(night))[0]).toBe('00:10 node2 crashed');
});

test('power fails again before the clocks are right', async () => {
  const night = await Night.begin();
  await night.play('03:00, crash 1 2 3');
  night.now += 5 * minutes;
  night.machine(1).wrong = -hours;
  night.machine(2).wrong = 20 * seconds - night.now;
  await night.play('boot 1 2 3, 2 min, crash 1 2 3');
  night.machine(2).wrong = 20 * seconds - night.now;
  await night.boot(1, 2, 3);
  for (const id of [1, 2]) await night.setClock(id);
  expect(await told(night)).toEqual(['02:59 All 3 nodes crashed, 2 times until 03:06']);
  await night.play('03:30, crash 3, 1 min, boot 3');
  expect((await told(night))[0]).toBe('03:30 node3 crashed');
  expect(await night.alerts()).toEqual([
    'node1 at 03:06',
    'node2 at 03:06',
    'node3 at 03:30',
  ]);
});

test('after a power cut, nobody can correct the clocks for hours', async () => {
  const night = await Night.begin(4);
  await night.play('01:00, crash 1 2 3 4');
  night.machine(1).wrong = -4 * hours;
  night.machine(2).wrong = 20 * seconds - night.now;
  night.machine(3).wrong = 2 * hours;
  await night.play('boot 1 2 3 4, 01:30, crash 4, boot 4, 04:00');
  for (const id of [1, 2, 3]) await night.setClock(id);
  expect(await told(night)).toEqual([
    '01:30 node4 crashed',
    '00:59 All 4 nodes crashed',
  ]);
  expect(await night.alerts()).toEqual([]);
});

test('somebody sets a clock wrong for a moment, days after the boot', async () => {
  const night = await Night.begin();
  await night.play('01:00, crash 3, boot 3, 2 days');
  for (const wrong of [hours, 0, -hours, 0]) await night.setClock(1, wrong);
  expect(await told(night)).toEqual(['15 Jul, 01:00 node3 crashed']);
});

test('what happened while a clock was wrong for a moment has the right time later', async () => {
  const night = await Night.begin();
  await night.play('2 days');
  await night.setClock(2, hours);
  await night.play('01:00, crash 3, boot 3');
  await night.setClock(2);
  expect(await told(night)).toEqual(['01:00 node3 crashed']);
});

test('after the switch has failed, nodes that come one after the other were not away', async () => {
  const night = await Night.begin();
  await night.play('01:00, partition 1 | 2 | 3, 15 s, partition 1 | 2 3, heal');
  expect(await told(night)).toEqual(['01:00 Quorum lost']);
});

test('a clock that was corrected during an update does not change when a node dies later', async () => {
  const night = await Night.begin();
  await night.shutDown(1);
  night.machine(1).wrong = 2 * hours;
  await night.play('boot 1, unwatch 1 stopped');
  night.machine(1).wrong = 0;
  await night.play('watch 1, 05:00, crash 1 2 3');
  night.now += 4 * hours;
  await night.boot(1, 2, 3);
  for (const id of [1, 2, 3])
    expect((await night.page(id))[0]).toBe('04:59 All 3 nodes crashed');
});

test('a new machine, a backup, and a copied disk', async () => {
  const night = await Night.begin(4);
  const folder = (id: number) => night.machine(id).folder;
  await night.play('01:00, crash 1, 1 min, boot 1, 18 days');
  cpSync(folder(2), `${folder(2)}-backup`, { recursive: true });
  await night.play('3 days, 02:00');
  expect(await night.alerts()).toEqual([]);
  await night.play('crash 3, 2 h');
  rmSync(join(folder(3), 'story'));
  await night.boot(3);
  expect(await night.alerts()).toEqual([]);
  expect(await night.metrics(3)).toMatch(
    /^corosync_membership_node_losses_total\{.*"node1"\} 0$/m,
  );

  await night.play('05:00, crash 2, 2 h');
  cpSync(`${folder(2)}-backup`, folder(2), { recursive: true });
  await night.play('boot 2, 08:00, shutDown 4');
  cpSync(folder(1), folder(4), { recursive: true });
  await night.boot(4);
  expect(await told(night)).toEqual([
    '08:00 node4 was shut down',
    '05:00 node2 crashed',
    '02:00 node3 crashed',
    '15 Jul, 01:00 node1 crashed',
  ]);
  expect(await night.alerts()).toEqual([]);
});

test('a backup does not bring back the death of a boot that somebody had ended', async () => {
  const night = await Night.begin();
  const { folder } = night.machine(2);
  cpSync(folder, `${folder}-backup`, { recursive: true });
  await night.play('1 h, shutDown 2');
  cpSync(`${folder}-backup`, folder, { recursive: true });
  await night.boot(2);
  expect(await told(night)).toEqual(['01:00 node2 was shut down']);
  expect(await night.alerts()).toEqual([]);
});

test('the exporters of the nodes that die had ended long before', async () => {
  const night = await Night.begin();
  await night.until('19:00');
  await night.unwatch(3);
  await night.until('20:00');
  await night.unwatch(2, 'stopped');
  await night.until('03:00');
  await night.crash(3);
  await night.pass(5 * minutes);
  await night.crash(2);
  await night.pass(25 * minutes);
  await night.boot(2, 3);
  expect(await told(night)).toEqual(['03:00 node2 and node3 crashed']);
  await night.until('10:00');
  await night.unwatch(3);
  await night.until('18:00');
  await night.shutDown(3);
  await night.pass(2 * minutes);
  await night.boot(3);
  expect((await told(night))[0]).toBe('18:00 node3 was shut down');
  expect(await night.alerts()).toEqual([]);
});

test('the log has each line once, although several tell it', async () => {
  const night = await Night.begin(5);
  await night.play('01:00, partition 1 2 | 3 4 5, 1 min, crash 2, 1 min, heal, boot 2');
  await night.play('1 min');
  const lines = night
    .machine(1)
    .log.filter((line) => /node2 (crashed|left unexpectedly)/.test(line));
  expect(lines).toEqual(['node2 left unexpectedly', 'node2 crashed']);
});

test('two nights are two incidents, also for a node that was off in one of them', async () => {
  const night = await Night.begin();
  for (const [clock, id] of [
    ['01:00', 3],
    ['05:00', 2],
  ] as const) {
    await night.until(clock);
    await night.crash(id);
    await night.pass(3 * minutes);
    await night.boot(id);
  }
  expect(await told(night)).toEqual(['05:00 node2 crashed', '01:00 node3 crashed']);
});

test('a node that was cut off again and again dies later', async () => {
  const night = await Night.begin();
  await night.until('01:00');
  for (let i = 0; i < 6; i += 1) {
    await night.play('partition 1 2 | 3, 20 s, heal, 30 s');
  }
  expect(await night.metrics(1)).toMatch(
    /^corosync_membership_node_losses_total\{.*"node3"\} 6$/m,
  );
  await night.play('05:00, crash 1 2 3, boot 1 2 3');
  expect(await night.page(1)).toEqual([
    '04:59 All 3 nodes crashed',
    expect.stringMatching(/^01:00 node3 was isolated, 6 times until 01:0\d$/),
  ]);
});

test('who has met a node again tells that to those who have not', async () => {
  const night = await Night.begin(5);
  await night.play('1 min, partition 5 | 1 2 3 4, 1 min, partition 1 5 | 2 3 4, 1 min');
  await night.play('crash 5, 1 min, heal, boot 5');
  for (const { id } of night.machines) {
    const { changes } = await night.state(id);
    expect(changes.filter(isNodeFailure).map((loss) => describeEvent(loss)[0])).toEqual(
      ['node5 crashed', 'node1 was isolated', 'node5 was isolated'],
    );
  }
});

test('a node that has never heard of a boot learns from others which one has ended', async () => {
  const night = await Night.begin(5);
  await night.play('unwatch 1, 1 min, crash 3, 1 min, boot 3, 4 min, crash 1 2 5');
  await night.play('1 min, boot 1 2 5');
  for (const { id } of night.machines) {
    const { changes } = await night.state(id);
    expect(changes.filter(isNodeFailure)).toHaveLength(4);
  }
});

test('nobody has vanished in a split because all nodes were shut down days later', async () => {
  const night = await Night.begin();
  await night.play('partition 1 3 | 2, 1 min, heal, 2 days, shutDown 1 2 3');
  await night.play('boot 1 2 3');
  for (const { id } of night.machines) {
    const { changes } = await night.state(id);
    expect(changes.filter(isNodeFailure).map(({ node }) => node.id)).toEqual([2]);
  }
  expect(await night.alerts()).toEqual([]);
});

test('a node that was reset after a split does not know how the others were stopped later', async () => {
  const night = await Night.begin();
  await night.play('partition 1 2 | 3, 20 s, crash 3, heal, 5 min, shutDown 1 2');
  await night.play('boot 1 2 3');
  expect(await night.alerts()).toEqual(['node3 at 00:00']);
});

test('a stop without a goodbye has nothing to do with a split days before', async () => {
  const night = await Night.begin();
  await night.play('partition 1 3 | 2, 1 min, heal, 2 days, unwatch 3 stopped');
  await night.play('crash 3, boot 3');
  expect(await night.alerts()).toEqual([]);
});

test('the title names all nodes that died', async () => {
  const night = await Night.begin(7);
  await night.play('01:00, crash 1 2 3 4 5, 1 min, boot 1 2 3 4 5');
  expect(await told(night)).toEqual([
    '01:00 node1, node2, node3, node4 and node5 crashed',
  ]);
});

test('a node that was off hears of all deaths in a large cluster', async () => {
  const night = await Night.begin(16);
  await night.shutDown(16);
  const others = night.machines.map(({ id }) => id).slice(0, 15);
  for (const clock of ['01:00', '03:00']) {
    await night.until(clock);
    await night.crash(...others);
    await night.boot(...others);
  }
  await night.play('05:00, boot 16');
  const { changes } = await night.state(16);
  expect(changes.filter(isNodeFailure)).toHaveLength(30);
});

test('a fence loop is one line, with its count', async () => {
  const night = await Night.begin();
  await night.until('01:00');
  for (let i = 0; i < 8; i += 1) {
    await night.play('crash 3, 2 min, boot 3, 2 min');
  }
  expect(await told(night)).toEqual([
    expect.stringMatching(/^01:00 node3 crashed, 8 times until 01:\d\d$/),
  ]);
});

test('the alert about a node that is still off outlives an update of the exporters', async () => {
  const night = await Night.begin(4);
  await night.play('01:00, crash 4, 5 min');
  const alerts = ['node4 at 01:00'];
  expect(await night.alerts()).toEqual(alerts);
  await night.update(1, 2, 3);
  expect(await night.alerts()).toEqual(alerts);
  expect(await told(night)).toEqual([
    '01:00 node4 left unexpectedly node4 is still offline',
  ]);
});

test('a node that was back for a moment is not back', async () => {
  const night = await Night.begin();
  await night.play('01:00, crash 3, 1 min, boot 3, crash 3 2');
  expect(await told(night)).toEqual([
    expect.stringMatching(/node2 and node3 are still offline$/),
  ]);
});

test('a node that is off since yesterday is missing since then, and not since tonight', async () => {
  const night = await Night.begin();
  await night.play('12:00, crash 3, 03:00, crash 1 2, boot 1 2');
  expect(await told(night)).toEqual([
    '02:59 node1 and node2 crashed',
    '15 Jul, 12:00 node3 left unexpectedly node3 is still offline',
  ]);
});

test('a service was away for as long before the dead node is back as after', async () => {
  const night = new Night(3, at('00:00'));
  for (let i = 1; i <= 31; i += 1) night.start(`vm${i}`, 1);
  await night.play('boot 1 2 3, 01:00, crash 1');
  night.now += 25 * seconds;
  for (let i = 1; i <= 31; i += 1) night.start(`vm${i}`, 2);
  await night.look();
  const cost = '31 services down for up to 28 s';
  expect(await told(night)).toEqual([
    `01:00 node1 left unexpectedly ${cost}, node1 is still offline`,
  ]);
  await night.play('5 min, boot 1');
  expect(await told(night)).toEqual([`01:00 node1 crashed ${cost}`]);
});

test('nodes that reset themselves because the switch had died did so after that', async () => {
  const night = await Night.begin();
  await night.play('01:00, partition 1 | 2 | 3, 1 min, crash 1 2 3, heal, boot 1 2 3');
  expect(await told(night)).toEqual(['01:00 All 3 nodes crashed']);
  const { changes } = await night.state(1);
  const cutOff = changes.findLast(
    (change) => change.kind === 'quorum' && !change.quorate,
  );
  for (const death of changes.filter(isNodeFailure))
    expect(death.time - (cutOff?.time ?? 0)).toBeGreaterThan(20 * seconds);
});

test('a clock that is an hour ahead or behind does not change how long a service was away', async () => {
  const night = new Night(3, at('00:00'));
  night.start('web', 1);
  await night.play('boot 1 2 3, 1 min');
  await night.setClock(2, hours);
  await night.setClock(3, -hours);
  await night.play('03:00, crash 1, 10 s');
  night.start('web', 2);
  await night.look();
  for (const id of [2, 3])
    expect((await night.page(id))[0]).toMatch(
      /node1 left unexpectedly web down for 1[5-9] s/,
    );
});

test('without quorum, services stop, and the last node does not judge the others', async () => {
  const night = new Night(3, at('00:00'));
  night.start('web', 1);
  await night.play('boot 1 2 3, 03:00, crash 2 3');
  expect(await night.page(1)).toEqual([
    '03:00 Quorum lost node2 and node3 are still offline',
  ]);
  expect(await night.alerts()).toEqual([]);
  await night.play('1 min, boot 2 3');
  night.start('web', 1);
  await night.look();
  expect(await told(night)).toEqual([
    '03:00 node2 and node3 crashed web down for 65 s',
  ]);
});

test('nodes that are restarted one after the other are never all off', async () => {
  const night = await Night.begin();
  await night.until('22:00');
  for (const id of [1, 2, 3]) {
    await night.shutDown(id);
    night.now += 20 * seconds;
    await night.boot(id);
  }
  for (const id of [1, 2, 3]) {
    const page = night.render(await night.state(id), id);
    for (const stopped of [1, 2, 3])
      expect(page).toContain(`node${stopped} was shut down`);
    expect(page).not.toMatch(/All 3 nodes were/);
  }
  await night.play('23:00, shutDown 2 3');
  expect(night.render(await night.state(1), 1)).toContain(
    'node2 and node3 were shut down',
  );
});

test('a node that is back after hours has nothing to do with what happened meanwhile', async () => {
  const night = await Night.begin();
  await night.play('shutDown 3, 03:00, crash 2, boot 2, 10:00, boot 3, 1 min, crash 2');
  await night.play('boot 2');
  expect(await told(night)).toEqual([
    '10:01 node2 crashed',
    '03:00 node2 crashed',
    '00:00 node3 was shut down',
  ]);
});

test('an old node is back, and then all die: that is when the title says', async () => {
  const night = await Night.begin();
  await night.play('01:00, crash 3, 05:00, boot 3, 1 min, crash 1 2 3, boot 1 2 3');
  for (const id of [1, 2, 3])
    expect((await night.page(id))[0]).toBe('05:00 All 3 nodes crashed');
});

test('a node that fails before its exporter can tell a boot has failed each time', async () => {
  const night = await Night.begin();
  await night.play('03:00, crash 3');
  night.machine(3).isWatched = false;
  for (let i = 0; i < 4; i += 1) {
    await night.play('boot 3, 20 s, crash 3');
  }
  night.machine(3).isWatched = true;
  await night.boot(3);
  for (const { id } of night.machines) {
    const { changes } = await night.state(id);
    const losses = changes.filter(isNodeFailure).map(({ died = false }) => died);
    expect(losses).toEqual([false, false, false, false, true]);
    expect(await night.page(id)).toEqual(['03:00 node3 crashed']);
  }
});

test('of two nodes that did not hear each other, the one that was reset had vanished', async () => {
  const night = new Night(2, at('00:00'));
  night.start('web', 2);
  await night.play('boot 1 2, 03:00, partition 1 | 2, 20 s');
  expect(await night.alerts()).toEqual(['node1 at 03:00', 'node2 at 03:00']);
  await night.crash(2);
  night.start('web', 1);
  await night.look();
  const cost = 'web down for 30 s';
  expect(await told(night)).toEqual([
    `03:00 node2 left unexpectedly ${cost}, node2 is still offline`,
  ]);
  await night.play('heal, boot 2');
  expect(await told(night)).toEqual([`03:00 node2 crashed ${cost}`]);
  expect(await night.alerts()).toEqual(['node2 at 03:00']);
});

test('after a split of two nodes, the one that was right dies hours later', async () => {
  const night = await Night.begin(2);
  await night.play('01:00, partition 1 | 2, 20 s, crash 2, 05:00, crash 1, heal');
  await night.play('boot 1 2');
  expect(await told(night)).toEqual(['04:59 node1 crashed', '01:00 node2 crashed']);
});

test('a node that was cut off at night did not die then, but when somebody reset it in the morning', async () => {
  const night = await Night.begin();
  await night.until('01:00');
  await night.partition([1, 2], [3]);
  await night.until('09:00');
  await night.crash(3);
  await night.heal();
  await night.boot(3);
  expect(await told(night)).toEqual([
    '08:59 node3 crashed',
    '01:00 node3 was isolated',
  ]);
  expect(await night.alerts()).toEqual([]);
});

test('after a split of two nodes, the one that was right is shut down before the other one is back', async () => {
  const night = await Night.begin(2);
  await night.until('01:00');
  await night.partition([1], [2]);
  await night.pass(20 * seconds);
  await night.crash(2);
  await night.until('08:00');
  await night.shutDown(1);
  await night.heal();
  await night.boot(1, 2);
  expect(await told(night)).toEqual([
    '08:00 node1 was shut down',
    '01:00 node2 crashed',
  ]);
  expect(await night.alerts()).toEqual([]);
});

test('a fence loop of one node leaves room for other news', async () => {
  const night = await Night.begin(2);
  for (let i = 0; i < 21; i += 1) {
    await night.play('crash 1, 2 min, boot 1, 1 min');
  }
  await night.play('12:00, unwatch 2, 13:00, shutDown 2, boot 2');
  const { changes } = await night.state(2);
  expect(changes.filter(isNodeFailure).filter(({ node }) => node.id === 2)).toEqual([]);
});

test('all die as soon as a split has healed, and not when it began', async () => {
  // The last sign of life of each node is up to 44 seconds old.
  for (const more of [1, 15, 30, 41]) {
    const night = await Night.begin();
    await night.play('03:00, partition 1 2 | 3, 10 min');
    await night.pass(more * seconds);
    await night.play('heal, crash 1 2 3, 1 min, boot 1 2 3');
    for (const id of [1, 2, 3])
      expect((await night.page(id))[0]).toBe('03:10 All 3 nodes crashed');
  }
});

test('one of two nodes was cut off, and is reset an hour later', async () => {
  const night = await Night.begin(2);
  await night.partition([1], [2]);
  await night.pass(hours);
  await night.crash(2);
  await night.heal();
  await night.boot(2);
  expect(await told(night)).toEqual([
    '00:59 node2 crashed',
    '00:00 node2 was isolated',
  ]);
});

test('a node dies while somebody updates all exporters', async () => {
  const night = await Night.begin();
  await night.until('03:00');
  for (const id of [1, 2, 3]) await night.unwatch(id, 'stopped');
  await night.crash(2);
  for (const id of [1, 3]) await night.watch(id);
  await night.pass(minutes);
  expect(await night.alerts()).toEqual(['node2 at 03:00']);
  expect(await told(night)).toEqual([
    '03:00 node2 left unexpectedly node2 is still offline',
  ]);
  await night.until('07:00');
  await night.boot(2);
  expect(await told(night)).toEqual(['03:00 node2 crashed']);
});

test('all nodes are restarted at the same time, and nobody hears a goodbye', async () => {
  const night = await Night.begin();
  await night.until('02:00');
  for (const id of [1, 2, 3]) await night.unwatch(id, 'stopped');
  await night.shutDown(1, 2, 3);
  await night.boot(1, 2, 3);
  expect(await told(night)).toEqual(['02:00 All 3 nodes were shut down']);
  expect(await night.alerts()).toEqual([]);
});

test('a service was away while all nodes restarted, and not after it had moved', async () => {
  const night = new Night(3, at('00:00'));
  night.start('web', 1);
  await night.play('boot 1 2 3, 02:00, shutDown 1 2 3, 30 s, boot 1 2 3');
  night.start('web', 2);
  await night.look();
  expect(await told(night)).toEqual([
    expect.stringMatching(/^02:00 All 3 nodes were shut down web down for \d\d s$/),
  ]);
  await night.play('04:00');
  night.start('web', 3);
  await night.play('10 s, shutDown 2, 1 min, boot 2, 3 h');
  night.start('web', 1);
  await night.look();
  expect((await told(night))[0]).toBe('04:00 node2 was shut down');
});

test('the cluster is switched off over the holidays', async () => {
  const night = await Night.begin();
  await night.until('17:00');
  await night.shutDown(3, 2, 1);
  await night.pass(11 * days);
  await night.boot(1, 2, 3);
  expect(await told(night)).toEqual(['15 Jul, 17:00 All 3 nodes were shut down']);
});

test('a backup freezes each machine in its turn, and there is quorum all the time', async () => {
  const night = await Night.begin();
  await night.until('02:00');
  for (const id of [1, 2, 3]) {
    await night.partition(
      [id],
      [1, 2, 3].filter((each) => each !== id),
    );
    await night.pass(8 * seconds);
    await night.heal();
    await night.pass(4 * minutes);
  }
  expect(await told(night)).toEqual(['02:00 node1, node2 and node3 were isolated']);
});

test('a machine that was paused after its boot has the same story as the others', async () => {
  const night = await Night.begin(5);
  await night.until('02:25');
  await night.crash(3);
  await night.boot(3);
  await night.until('02:40');
  await night.crash(2);
  await night.partition([1, 4, 5], [3]);
  // Its clock that only counts has missed this.
  night.machine(3).bootedAt += 10 * minutes;
  night.now += 10 * minutes;
  await night.heal();
  expect(await told(night)).toEqual([
    '02:40 node2 left unexpectedly, node3 was isolated node2 is still offline',
    '02:25 node3 crashed',
  ]);
});

test('a node with a new disk counts its memberships from the beginning, and has died once', async () => {
  const night = await Night.begin();
  await night.play(
    '01:00, crash 1, boot 1, 03:00, crash 3, 09:00, reinstall 3, boot 3',
  );
  expect(await told(night)).toEqual(['03:00 node3 crashed', '01:00 node1 crashed']);
  expect(await night.alerts()).toEqual([]);
});

test('nobody dies because Corosync on all nodes counts its memberships from the beginning', async () => {
  const night = await Night.begin();
  await night.play('01:00, crash 1, boot 1, 03:00, shutDown 3, loseRing 3, boot 3');
  await night.play('04:00, shutDown 1 2 3, loseRing 1 2 3, 1 min, boot 1 2 3, 1 min');
  expect(await night.alerts()).toEqual([]);
  await night.play('05:00, crash 2, 1 min, boot 2, update 1 2 3');
  for (const id of [1, 2, 3])
    expect(await night.page(id)).toEqual([
      '05:00 node2 crashed',
      expect.stringMatching(/^04:00 .* shut down$/),
      '03:00 node3 was shut down',
      '01:00 node1 crashed',
    ]);
});

test.each([1, 2])(
  'a service moves from node1 to node2 in seconds, although the clock of node%i has jumped',
  async (wrong) => {
    const night = new Night(3, at('00:00'));
    night.start('web', 1);
    await night.play(`boot 1 2 3, 2 h, setClock ${wrong} ${hours}, 03:00`);
    await night.play('stop web 1, look, 5 s, start web 2, look');
    for (const id of [1, 2, 3])
      expect(await night.page(id)).toEqual([
        expect.stringMatching(/web stopped on node1 web down for (\d|1\d) s$/),
      ]);
  },
);

test('a service is away while its storage restarts, and nothing else happens', async () => {
  const night = new Night(3, at('00:00'));
  night.start('web', 1);
  await night.play('boot 1 2 3, 01:00, stop web 1, look, 55 s, start web 1, look');
  expect(await told(night)).toEqual(['01:00 web stopped on node1 web down for 58 s']);
});

test('a link keeps its time, although the node that tells of it is back with a wrong clock', async () => {
  const night = await Night.begin();
  await night.play('01:00, partition 1 2 | 3, link 1 3 1 0, look, 1 min, crash 3');
  await night.play(`link 1 3 1 1, heal, setClock 3 ${2 * hours}, boot 3, 1 min`);
  await night.setClock(3);
  expect(await told(night)).toEqual(['01:00 node3 crashed']);
});

test('exporters that start long after the others do not make a death new again', async () => {
  const night = await Night.begin();
  await night.play('01:00, crash 1 2 3');
  for (const machine of night.machines) machine.isWatched = false;
  await night.play('boot 1 2 3, watch 3, 03:00, watch 1, watch 2, look');
  expect((await night.alerts()).join()).not.toContain('node3');
});

test('somebody stops Corosync on one node after the other, and no node reboots', async () => {
  const night = await Night.begin();
  await night.play('01:00, stopCorosync 1, stopCorosync 2, stopCorosync 3, 5 min');
  await night.play('startAgain 1, startAgain 2, 2 min, startAgain 3, 1 min');
  // Nobody was there to hear the last one say goodbye.
  expect(await told(night)).toEqual([
    '01:00 node3 left, node1 and node2 were shut down',
  ]);
  expect(await night.alerts()).toEqual([]);
});

test('the stop that took the quorum is still there when the node is back', async () => {
  const night = await Night.begin();
  await night.play('01:00, crash 1, 1 min, stopCorosync 2, 5 min, startAgain 2');
  await night.play('03:00, partition 2 | 3, heal');
  for (const id of [2, 3]) {
    const { changes } = await night.state(id);
    expect(changes.filter(isNodeDeparture).map((end) => describeEvent(end)[0])).toEqual(
      ['node2 was shut down', 'node1 left unexpectedly'],
    );
  }
});

test('somebody restarts Corosync on a node that is cut off, and then it is reset', async () => {
  const night = await Night.begin();
  await night.play('01:00, partition 1 2 | 3, killCorosync 3');
  await night.play('startAgain 3 1, crash 3, heal, boot 3');
  const { changes } = await night.state(1);
  expect(changes.filter(isNodeDeparture).map((end) => describeEvent(end)[0])).toEqual([
    'node3 crashed',
  ]);
});

test('quorum is lost although nodes were stopped three times, as one of them went on', async () => {
  const night = await Night.begin();
  await night.play('01:00, stopCorosync 1, stopCorosync 2, startAgain 2 2, 3 min');
  await night.play('stopCorosync 2, 1 min, startAgain 2, startAgain 1');
  expect(await told(night)).toEqual(['01:00 Quorum lost']);
});

test('an exporter that starts again does not repeat the story in the log', async () => {
  const night = await Night.begin();
  await night.play('01:00, crash 3, 1 min, boot 3, 1 min, update 1, 1 min');
  expect(night.machine(1).log.filter((line) => line.includes('node3'))).toEqual([
    'node3 left unexpectedly',
    'node3 joined',
    'node3 crashed',
  ]);
});

test('a node that died says what programs had waited for', async () => {
  const night = await Night.begin();
  night.machine(3).waits = [['memory', 93]];
  await night.play('01:00, crash 3, 1 min, boot 3');
  expect(night.render(await night.state(1), 1)).toContain(
    'before that, tasks waited 93 % of the time for memory',
  );
});
