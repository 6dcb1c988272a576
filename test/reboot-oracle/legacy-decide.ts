// decide.ts for release 0.7.0, whose source directory is the argument. The names of its
// modules and fields are those of that release.
import type { Problem } from '../../exporter/model/problem.ts';
import type { ResourceManagerState } from '../../exporter/model/service.ts';
import {
  buildHealthyCorosync,
  indexByResource,
  listAnnouncedResources,
  serveQuestions,
} from './question.ts';

const load = (path: string) => import(`${process.argv[2]}/exporter/${path}.ts`);
const { pacemakerMetrics } = await load('collectors/pacemaker/metrics');
const { PacemakerStatusReader } = await load('collectors/pacemaker/reader');
const { createDemoCorosync } = await load('demo/scenario');
const { decideReboot, findRebootBlockers } = await load('health/reboot-blockers');
const { getCombinedResourceManagerState } = await load('health/resource-managers');
const { ClusterMonitor } = await load('monitor/cluster-monitor');
const demo = await new ClusterMonitor({
  corosync: createDemoCorosync(),
  joinsGroups: false,
}).read();
const readiness = pacemakerMetrics.find(
  ({ name }: { name: string }) => name === 'pacemaker_failover_ready',
);

await serveQuestions(async (question) => {
  const reports = await Promise.all(
    question.files.map((files, index) =>
      new PacemakerStatusReader((name: string) => ({
        text: files[name] ?? '',
        ageMs: 0,
      })).report(buildHealthyCorosync(demo, question, index + 1)),
    ),
  );
  const peerReports = Object.fromEntries(
    reports.map(({ blockedResources, failoverBlockers }, index) => [
      index + 1,
      { quorate: true, downLinks: {}, blockedResources, failoverBlockers },
    ]),
  );
  const states = reports.map(({ state }, index) => ({
    ...buildHealthyCorosync(demo, question, index + 1),
    ...state,
    peerReports,
  }));
  return question.nodes.map((node, index) => {
    const own = states[index];
    const all = states.map((state) => decideReboot(state, node));
    const manager: ResourceManagerState = getCombinedResourceManagerState(own);
    return {
      ...(all.find(({ yes }) => !yes) ?? all[index]),
      checks: findRebootBlockers([node], own).map(({ check }: Problem) =>
        [check.id, check.variant].filter(Boolean).join('/'),
      ),
      announced: manager.services
        .filter(({ pinnedNodes }) => pinnedNodes?.includes(node))
        .map(({ names: [name = ''] }) => ({
          effect: 'down',
          resources: listAnnouncedResources(name, manager),
        })),
      ready: indexByResource(readiness.read(own)),
    };
  });
});
