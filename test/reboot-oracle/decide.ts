// The exporter's side of the comparison. Each input line has the helper's files of all
// nodes, and each output line has the answers for all nodes. Only Corosync is simulated.

import { pacemakerMetrics } from '../../exporter/collectors/pacemaker/metrics.ts';
import { PacemakerStatusReader } from '../../exporter/collectors/pacemaker/reading/reader.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { WITHOUT_SBD } from '../../exporter/demo/simulated-pacemaker.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { findBlockingProblems } from '../../exporter/reboot/failing-checks.ts';
import { evaluate } from '../support/evaluate.ts';
import { buildRebootQuestion, decideReboot } from '../support/reboot.ts';
import {
  buildHealthyCorosync,
  indexByResource,
  listAnnouncedResources,
  type OracleQuestion,
  serveQuestions,
} from './question.ts';

const demo = await new ClusterMonitor({
  corosync: createDemoCorosync(),
  joinsGroups: false,
}).read();
const readiness = pacemakerMetrics.find(
  ({ name }) => name === 'pacemaker_failover_ready',
);

/** Builds the state of each exporter, after all of them have exchanged their reports. */
async function buildStates(question: OracleQuestion): Promise<ClusterState[]> {
  const reports = await Promise.all(
    question.files.map((files, index) =>
      new PacemakerStatusReader(
        (name) =>
          name === 'format'
            ? undefined
            : { text: files[name] ?? '', ageMs: 0, sbd: [] },
        undefined,
        undefined,
        () => WITHOUT_SBD,
      ).report(buildHealthyCorosync(demo, question, index + 1)),
    ),
  );
  const peerReports = Object.fromEntries(
    reports.map(({ blockedResources, failoverBlockers }, index) => [
      index + 1,
      {
        quorate: true,
        downLinks: {},
        blockedResources,
        failoverBlockers,
      },
    ]),
  );
  return reports.map(({ state }, index) =>
    evaluate({
      ...buildHealthyCorosync(demo, question, index + 1),
      ...state,
      peerReports,
    }),
  );
}

await serveQuestions(async (question) => {
  const states = await buildStates(question);
  return states.map((own, index) => {
    const node = question.nodes[index] as string;
    // The lock needs the approval of every exporter.
    // The mock agents keep their scores true, so the operator's checks trust the scores.
    const checkedResources = own.manager.services.flatMap(({ parts }) =>
      parts.map(({ id }) => id),
    );
    const ownAnswer = decideReboot(own, node, { checkedResources });
    const peerAnswers = states
      .filter((state) => state !== own)
      .map((state) => decideReboot(state, node, { isAskedByPeer: true }));
    const answer = [ownAnswer, ...peerAnswers].find(({ yes }) => !yes) ?? ownAnswer;
    const { manager } = buildRebootQuestion(own, node);
    return {
      ...answer,
      checks: findBlockingProblems([node], own).map(({ check }) =>
        [check.id, check.variant].filter(Boolean).join('/'),
      ),
      announced: (answer.services ?? []).map(({ name, effect }) => ({
        effect,
        resources: listAnnouncedResources(name, manager),
      })),
      ready: indexByResource(readiness?.read(own)),
    };
  });
});
