// The exporter's side of the comparison. Each input line has the helper's files of all
// nodes, and each output line has the answers for all nodes. Only Corosync is simulated.

import { createInterface } from 'node:readline';
import { pacemakerMetrics } from '../../exporter/collectors/pacemaker/metrics.ts';
import { PacemakerStatusReader } from '../../exporter/collectors/pacemaker/reader.ts';
import type { RunningCorosyncConfig } from '../../exporter/corosync/config.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { findBlockingProblems } from '../../exporter/reboot/failing-checks.ts';
import type { VotequorumInfo } from '../../src/index.ts';
import { evaluate } from '../support/evaluate.ts';
import { decideReboot } from '../support/reboot.ts';
import { buildHealthyVotes, type OracleQuestion } from './question.ts';

const demo = await new ClusterMonitor({
  corosync: createDemoCorosync(),
  joinsGroups: false,
}).read();

/** Builds the snapshot of a healthy Corosync on one node. */
function buildCorosync(question: OracleQuestion, localId: number): ClusterState {
  const members = question.files.map((_, index) => index + 1);
  return {
    ...demo,
    localId,
    members,
    links: [],
    events: [],
    peerReports: {},
    totalVotesAtPeer: undefined,
    groups: [
      { name: 'crmd', members: Object.fromEntries(members.map((id) => [id, 1])) },
    ],
    configuration: {
      ...(demo.configuration as RunningCorosyncConfig),
      nodes: members.map((id) => ({ id, name: `node${id}`, votes: 1, links: [] })),
      qdevice: question.quorum === 'qdevice',
    },
    votes: {
      ...(demo.votes as VotequorumInfo),
      ...buildHealthyVotes(question, localId),
    },
  };
}

/** Builds the snapshot of each exporter, after all of them have exchanged their reports. */
async function buildSnapshots(question: OracleQuestion): Promise<ClusterState[]> {
  const reports = await Promise.all(
    question.files.map((files, index) =>
      new PacemakerStatusReader((name) => ({
        text: files[name] ?? '',
        ageMs: 0,
      })).report(buildCorosync(question, index + 1)),
    ),
  );
  const peerReports = Object.fromEntries(
    reports.map(({ blockedResources, failoverBlockers }, index) => [
      index + 1,
      { quorate: true, downLinks: {}, blockedResources, failoverBlockers },
    ]),
  );
  return reports.map(({ state }, index) =>
    evaluate({
      ...buildCorosync(question, index + 1),
      ...state,
      peerReports,
    }),
  );
}

function readFailoverReadiness(state: ClusterState): Record<string, unknown> {
  const metric = pacemakerMetrics.find(
    ({ name }) => name === 'pacemaker_failover_ready',
  );
  const samples = metric?.read(state);
  return Object.fromEntries(
    (Array.isArray(samples) ? samples : []).map(([labels, value]) => [
      labels.resource,
      value,
    ]),
  );
}

for await (const line of createInterface({ input: process.stdin })) {
  const states = await buildSnapshots(JSON.parse(line));
  const answers = states.map((own, index) => {
    const node = `node${index + 1}`;
    // The lock needs the approval of every exporter.
    const refusal = states
      .map((state) => decideReboot(state, node))
      .find(({ yes }) => !yes);
    const checks = findBlockingProblems([node], own).map(({ check }) =>
      [check.id, check.variant].filter(Boolean).join('/'),
    );
    return {
      ...(refusal ?? decideReboot(own, node)),
      checks,
      ready: readFailoverReadiness(own),
    };
  });
  console.log(JSON.stringify(answers));
}
process.exit();
