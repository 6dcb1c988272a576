// Rebuilds public reports of Proxmox VE users on real Corosync clusters, and compares the
// failing health checks with what the operator needed. Arguments select reports by name.
import { setTimeout as sleep } from 'node:timers/promises';
import { type ClusterStack, startClusterStack } from '../lab/cluster-stack.ts';
import { Lab } from '../lab/lab.ts';
import { pollUntil } from '../lab/processes.ts';
import type { ExpectedHealthCheck, UserReportScenario } from './scenario.ts';
import { userReportScenarios } from './scenarios.ts';

const EXPECTATION_TIMEOUT_MS = 100_000;
/** How long the passing effects of a fault may last before they count as unexpected. */
const SETTLE_MS = 15_000;
/** A busy machine really does delay Corosync. */
const ALWAYS_TOLERATED = /^CorosyncStarved/;

/** A failing check that is not informational, and the node that reports it. */
interface FailingCheck {
  readonly nodeid: number;
  readonly name: string;
}

async function listFailingChecks({ exporters }: ClusterStack): Promise<FailingCheck[]> {
  const failing: FailingCheck[] = [];
  for (const exporter of exporters) {
    const { body = '' } = (await exporter.scrape().catch(() => undefined)) ?? {};
    for (const [series] of body.matchAll(/^corosync_health_check\{.*/gm)) {
      const read = (label: string) =>
        new RegExp(`[{,]${label}="([^"]*)"`).exec(series)?.[1] ?? [];
      if (read('severity') === 'info') continue;
      const id = ['check', 'variant'].flatMap(read).join('/');
      const subject = ['guest', 'storage', 'node', 'peer'].flatMap(read);
      failing.push({ nodeid: exporter.nodeid, name: [id, ...subject].join(' ') });
    }
  }
  return failing;
}

/** Prints what the operator would read on each node. */
async function printCauses({ exporters }: ClusterStack): Promise<void> {
  for (const exporter of exporters) {
    const { body = '' } = (await exporter.scrape().catch(() => undefined)) ?? {};
    for (const [, texts] of body.matchAll(
      /^corosync_health_check_info.*?,(summary=.*)\}/gm,
    ))
      console.log(`    node${exporter.nodeid}: ${texts}`);
  }
}

const isMetBy = (
  { reportedBy, matching }: ExpectedHealthCheck,
  { nodeid, name }: FailingCheck,
): boolean => (reportedBy ?? nodeid) === nodeid && matching.test(name);

/** Waits for the expected checks, and returns what is missing or unexpected. */
async function findDeviations(
  site: ClusterStack,
  expected: readonly ExpectedHealthCheck[],
  tolerated: RegExp | undefined,
): Promise<string[]> {
  const listMissing = (failing: readonly FailingCheck[]) =>
    expected.filter((each) => !failing.some((check) => isMetBy(each, check)));
  await pollUntil(
    async () => listMissing(await listFailingChecks(site)).length === 0,
    EXPECTATION_TIMEOUT_MS,
    5_000,
  );
  await sleep(SETTLE_MS);
  const failing = await listFailingChecks(site);
  const accepted = [
    ALWAYS_TOLERATED,
    tolerated ?? [],
    expected.map(({ matching }) => matching),
  ].flat();
  const unexpected = failing.filter(
    ({ name }) => !accepted.some((each) => each.test(name)),
  );
  await printCauses(site);
  return [
    ...listMissing(failing).map(({ matching }) => `missing ${matching}`),
    ...unexpected.map(({ nodeid, name }) => `unexpected on node${nodeid}: ${name}`),
  ];
}

async function playScenario(scenario: UserReportScenario): Promise<string[]> {
  const lab = await Lab.up({ nodes: 3, ...scenario });
  try {
    const site = await startClusterStack(lab, { proxmox: true });
    const { guests } = site.haManager;
    if (!scenario.usesHa) for (const id of Object.keys(guests)) delete guests[id];
    for (const exporter of site.exporters)
      await exporter.scrapeUntil(
        ({ value }) =>
          value('proxmox_ha_up') === 1 &&
          (value('proxmox_ha_armed') === 1) === scenario.usesHa,
      );
    const deviations: string[] = [];
    await scenario.play(site, async (...expected) => {
      deviations.push(...(await findDeviations(site, expected, scenario.tolerated)));
    });
    return deviations;
  } finally {
    await lab.down();
  }
}

const names =
  process.argv.length > 2 ? process.argv.slice(2) : Object.keys(userReportScenarios);
for (const name of names) {
  const scenario = userReportScenarios[name];
  if (scenario === undefined) throw new Error(`There is no report named ${name}`);
  console.log(`${name}: ${scenario.source}`);
  const deviations = await playScenario(scenario);
  const isRight = deviations.length === 0;
  console.log(isRight ? `RIGHT ${name}` : `WRONG ${name}: ${deviations.join('; ')}`);
  if (isRight) continue;
  if (scenario.knownLimit) console.log(`    Known limit: ${scenario.knownLimit}`);
  else process.exitCode = 1;
}
// The timers of the simulated HA managers would keep the process alive.
process.exit();
