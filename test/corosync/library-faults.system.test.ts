import { expect, type TestContext, test } from 'vitest';
import {
  EXCHANGE_TIMEOUT_MS,
  readEvents,
  waitUntilRingIsStored,
} from '../history/lab-history.ts';
import {
  EXPORTER_PATH,
  Exporter,
  isUp,
  type Scrape,
  seesAllPeers,
} from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import {
  createOptionsWithLibraryFaults,
  failCall,
  killCorosyncDuringCall,
} from '../lab/library-faults.ts';
import { allowForDelay } from '../lab/processes.ts';

const ALL = [1, 2, 3];

async function start(
  nodes: number,
  { onTestFinished }: TestContext,
): Promise<[Lab, Exporter[]]> {
  const lab = await Lab.up({ nodes, links: 2 });
  onTestFinished(() => lab.down());
  return [lab, await Exporter.startOnAllNodes(lab, createOptionsWithLibraryFaults)];
}

const waitFor = (exporter: Exporter, condition: (scrape: Scrape) => boolean) =>
  exporter.scrapeUntil(condition, allowForDelay(30), 500);
const has = (series: string, expected: number | undefined) => (scrape: Scrape) =>
  scrape.value(series) === expected;
const fires =
  (check: string) =>
  ({ body }: Scrape) =>
    new RegExp(`^corosync_health_check\\{.*"${check}".*"firing"`, 'm').test(body);
const hasCollectorFailed = fires('CorosyncExporterCollectorFailed');
const run = (lab: Lab, nodeid: number, command: string) =>
  lab.exec(nodeid, 'env', [
    `STATE_DIRECTORY=${lab.node(nodeid).stateDir}`,
    EXPORTER_PATH,
    command,
  ]);

test('each library that keeps failing is named by the alert, the log, check and doctor, until it works again', async (context) => {
  const [lab, exporters] = await start(3, context);
  const calls = [
    ['quorum_dispatch', 'cmap_get'],
    ['cpg_dispatch', 'votequorum_getinfo'],
    ['cmap_dispatch'],
  ];
  const repairs = calls.flatMap((names, index) =>
    names.map((name) => failCall(lab, index + 1, name)),
  );
  for (const [index, exporter] of exporters.entries()) {
    const causes = calls[index].map((name) => `${name} returns CS_ERR_MESSAGE_ERROR`);
    const scrape = await waitFor(exporter, ({ body }) =>
      causes.every((cause) => body.includes(cause)),
    );
    expect(hasCollectorFailed(scrape)).toBe(true);
    expect(scrape.value('corosync_quorum_quorate')).toBe(1);
    expect(exporter.logLines.join('\n')).toMatch(/Collector failed.*MESSAGE_ERROR/);
  }
  for (const [command, code] of [
    ['check', 2],
    ['doctor', 1],
  ] as const)
    expect(await run(lab, 3, command)).toMatchObject({
      code,
      stdout: expect.stringContaining('cmap_dispatch'),
    });

  const link = 'corosync_link_connected{node_id="1",node="node1",link="1"}';
  lab.setLink(1, 1, 'down');
  await waitFor(exporters[1], has(link, 0));
  expect((await exporters[2].scrape()).value(link)).toBeUndefined();

  for (const repair of repairs) repair();
  await waitFor(exporters[2], has(link, 0));
  for (const exporter of exporters)
    await waitFor(exporter, (scrape) => !hasCollectorFailed(scrape));
});

test.concurrent('an isolated node reports its loss of quorum while quorum_dispatch fails, and counts it once', async (context) => {
  const [lab, exporters] = await start(3, context);
  const isolated = exporters[2];
  await waitUntilRingIsStored(lab, ALL, ALL);
  const repair = failCall(lab, 3, 'quorum_dispatch');
  lab.partition([1, 2], [3]);
  const { value, body } = await waitFor(isolated, fires('CorosyncNodeWithoutQuorum'));
  expect(value('corosync_quorum_quorate')).toBe(0);
  expect(value('corosync_membership_members')).toBeUndefined();
  expect(body).not.toContain('CorosyncSyncStuck');

  lab.heal();
  await waitFor(isolated, has('corosync_quorum_quorate', 1));
  repair();
  const after = await waitFor(isolated, has('corosync_membership_members', 3));
  expect(after.value('corosync_quorum_losses_total')).toBe(1);
  expect(after.value('corosync_library_connects_total{library="quorum"}')).toBe(1);
  for (const exporter of exporters)
    await context.expect
      .poll(
        async () =>
          (await readEvents(exporter)).filter(({ text }) =>
            /node3 (was|left|lost)|crashed|Corosync|Quorum/.test(text),
          ),
        { interval: 1_000, timeout: EXCHANGE_TIMEOUT_MS },
      )
      .toMatchObject([{ text: expect.stringContaining('node3 was isolated') }]);
});

// Concurrent, because it idles for a minute until the exporter lists the groups again.
test.concurrent('the exporter outlives a Corosync that dies during cpg_iteration_next, and still stops at SIGTERM', async (context) => {
  const [lab, [exporter]] = await start(1, context);
  await killCorosyncDuringCall(lab, 1, 'cpg_iteration_next');
  await lab.node(1).start();
  await waitFor(
    exporter,
    (scrape) =>
      seesAllPeers(lab)(scrape) &&
      scrape.value('corosync_library_connects_total{library="cpg"}') === 2,
  );
  expect(exporter.logLines.join('\n')).toContain('Abandoned a call');
  expect(await exporter.stop('SIGTERM')).toBe(0);
});

test('a Corosync that dies during the probe is stopped, and not frozen', async (context) => {
  const [lab, [exporter]] = await start(1, context);
  await killCorosyncDuringCall(lab, 1, 'votequorum_getinfo');
  await waitFor(exporter, has('corosync_up', 0));
  await lab.node(1).start();
  await waitFor(exporter, isUp);
  const outages = (await readEvents(exporter))
    .map(({ text }) => text)
    .filter((text) => text.includes('Corosync'));
  expect(outages).toEqual(['Cannot connect to Corosync', 'Corosync is responding']);
});
