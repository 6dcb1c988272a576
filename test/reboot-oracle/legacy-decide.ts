// decide.ts for release 0.6.0, whose source directory is the argument. The names of its
// modules and fields are those of that release.
import { createInterface } from 'node:readline';
import { buildHealthyVotes, type OracleQuestion } from './question.ts';

const load = (path: string) => import(`${process.argv[2]}/exporter/${path}.ts`);
const { Cluster } = await load('cluster/cluster');
const { mayReboot } = await load('cluster/may-reboot');
const { createDemo } = await load('demo/demo');
const { metrics } = await load('pacemaker/metrics');
const { Pacemaker } = await load('pacemaker/pacemaker');
const demo = await new Cluster({ corosync: createDemo(), join: false }).read();

function buildCorosync(question: OracleQuestion, localId: number): object {
  const members = question.files.map((_, index) => index + 1);
  return {
    ...demo,
    localId,
    members,
    links: [],
    moves: [],
    changes: [],
    views: {},
    votesOfOthers: undefined,
    groups: [
      { name: 'crmd', members: Object.fromEntries(members.map((id) => [id, 1])) },
    ],
    configuration: {
      ...demo.configuration,
      nodes: members.map((id) => ({ id, name: `node${id}`, votes: 1, links: [] })),
      qdevice: question.quorum === 'qdevice',
    },
    votes: { ...demo.votes, ...buildHealthyVotes(question, localId) },
  };
}

for await (const line of createInterface({ input: process.stdin })) {
  const question: OracleQuestion = JSON.parse(line);
  const reports = await Promise.all(
    question.files.map((files, index) =>
      new Pacemaker((name: string) => ({ text: files[name], age: 0 })).report(
        buildCorosync(question, index + 1),
      ),
    ),
  );
  const views = Object.fromEntries(
    reports.map(({ notReady, losses }, index) => [
      index + 1,
      { quorate: true, down: {}, notReady, losses },
    ]),
  );
  const states = reports.map(({ state }, index) => ({
    ...buildCorosync(question, index + 1),
    ...state,
    views,
  }));
  const answers = states.map((own, index) => {
    const all = states.map((state) => mayReboot(state, `node${index + 1}`));
    const samples: [{ resource: string }, unknown][] =
      metrics(own).pacemaker_failover_ready[1] ?? [];
    return {
      ...(all.find(({ yes }) => !yes) ?? all[index]),
      ready: Object.fromEntries(
        samples.map(([{ resource }, value]) => [resource, value]),
      ),
    };
  });
  console.log(JSON.stringify(answers));
}
process.exit();
