import { setTimeout as sleep } from 'node:timers/promises';
import type { DatabaseCluster } from './cluster.ts';

const TICK_MS = 500;
const START_SECONDS = 6;
/** For how long an instance works after each start. Its first monitor succeeds. */
const LIFETIME_MS = 2_000;
/** A page is due after two minutes. A loop that does not affect the clients lasts a little longer. */
const QUIET_LOOP_MS = 140_000;
const MAX_PAGE_DELAY_MS = 200_000;
const PAGE =
  /^corosync_health_check_info\{(?=.*check="PacemakerResourceDown")(?=.*state="firing")(?=.*cause=".*db failed on)/m;

/**
 * Lets the instances on some nodes crash soon after each start, out of phase. An exporter must page,
 * and name the failure, if the clients are mostly not served. None may if they always are.
 */
export async function playCrashLoop(
  cluster: DatabaseCluster,
  nodes: readonly number[],
): Promise<void> {
  // The exporter would still distrust a serving instance that has crashed in the steps before.
  await cluster.waitFor('the end of earlier crashes', () =>
    cluster.servingNodes.every(
      (id) => nodes.includes(id) || !cluster.keepsCrashing(id),
    ),
  );
  const startedAt = Date.now();
  const crashTimes = new Map(
    nodes.map((nodeid, index) => [nodeid, startedAt + 4_000 * index]),
  );
  let [ticks, servedTicks, hasPaged] = [0, 0, false];
  const isOver = (): boolean =>
    Date.now() - startedAt >
    (servedTicks === ticks ? QUIET_LOOP_MS : MAX_PAGE_DELAY_MS);
  for (; !hasPaged && !isOver(); await sleep(TICK_MS)) {
    for (const nodeid of nodes.filter((each) => cluster.workingNodes.includes(each))) {
      const crashAt = crashTimes.get(nodeid) ?? Date.now() + LIFETIME_MS;
      crashTimes.set(nodeid, crashAt);
      if (Date.now() < crashAt) continue;
      crashTimes.delete(nodeid);
      cluster.slowDownOnce('start', START_SECONDS, [nodeid]);
      cluster.crash(nodeid);
    }
    servedTicks += Number(cluster.servingNodes.length > 0);
    if (++ticks % 10 === 0) hasPaged = await isPaging(cluster);
  }
  cluster.removeFaults();
  const seconds = Math.round((Date.now() - startedAt) / 1000);
  const result = `the clients were served for ${Math.round((100 * servedTicks) / ticks)} % of ${seconds} s, and ${hasPaged ? 'an' : 'no'} exporter has paged`;
  cluster.note(`  ${result}`);
  if (hasPaged ? servedTicks === ticks : servedTicks < ticks / 2)
    cluster.violations.push(result);
}

async function isPaging({ exporters }: DatabaseCluster): Promise<boolean> {
  const scrapes = await Promise.all(
    Array.from(exporters.values(), ({ exporter }) => exporter.scrape()),
  );
  return scrapes.some(({ body }) => PAGE.test(body));
}
