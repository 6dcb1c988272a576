import { createInterface } from 'node:readline';
import type { ResourceManagerState } from '../../exporter/model/service.ts';
import { VotequorumFlag } from '../../src/index.ts';

/** One case as compare.py sends it to an exporter: the kind of quorum, and the helpers' output. */
export interface OracleQuestion {
  readonly quorum: 'majority' | 'two_node' | 'qdevice';
  /** The names of the nodes, whose IDs start at 1. */
  readonly nodes: readonly string[];
  /** The helper's files by name, for each node. */
  readonly files: readonly Readonly<Record<string, string>>[];
}

/** What the exporters say about one node. */
export interface OracleAnswer {
  readonly yes: boolean;
  readonly reason: string;
  /** The checks that refuse the reboot on the node itself. */
  readonly checks: readonly string[];
  readonly code?: string | undefined;
  readonly assumptions?: readonly string[] | undefined;
  readonly announced: readonly { effect: string; resources: readonly string[] }[];
  /** `pacemaker_failover_ready`, by resource. */
  readonly ready: Readonly<Record<string, unknown>>;
}

const QUORUM_FLAGS = {
  majority: 0,
  two_node:
    VotequorumFlag.VOTEQUORUM_INFO_TWONODE |
    VotequorumFlag.VOTEQUORUM_INFO_WAIT_FOR_ALL,
  qdevice:
    VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_REGISTERED |
    VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_ALIVE |
    VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE,
};

/** Turns the snapshot of the demo into that of a healthy Corosync on one node of a case. */
export function buildHealthyCorosync<
  State extends { configuration?: object | undefined; votes?: object | undefined },
>(demo: State, { quorum, nodes, files }: OracleQuestion, localId: number): State {
  const members = nodes.map((_, index) => index + 1);
  const qdeviceVotes = quorum === 'qdevice' ? 1 : 0;
  const total = nodes.length + qdeviceVotes;
  const hasSbd = files[0]?.configuration?.includes('have-watchdog" value="true');
  return {
    ...demo,
    localId,
    members,
    links: [],
    events: [],
    peerReports: {},
    totalVotesAtPeer: undefined,
    groups: ['crmd', ...(hasSbd ? ['sbd:cluster'] : [])].map((name) => ({
      name,
      members: Object.fromEntries(members.map((id) => [id, 1])),
    })),
    configuration: {
      ...demo.configuration,
      nodes: nodes.map((name, index) => ({ id: index + 1, name, votes: 1, links: [] })),
      qdevice: quorum === 'qdevice',
    },
    votes: {
      ...demo.votes,
      nodeid: localId,
      nodeExpectedVotes: total,
      highestExpected: total,
      totalVotes: total,
      quorum: quorum === 'two_node' ? 1 : Math.floor(total / 2) + 1,
      qdeviceVotes,
      flags: VotequorumFlag.VOTEQUORUM_INFO_QUORATE | QUORUM_FLAGS[quorum],
    },
  };
}

/** Lists the resources that an announced name, such as `web` or `shard:1`, stands for. */
export function listAnnouncedResources(
  name: string,
  { services }: ResourceManagerState,
): string[] {
  const [base, number] = name.split(':');
  const parts = services.find(({ names }) => names[0] === base)?.parts ?? [];
  return parts.map(({ id }) => (number === undefined ? id : `${id}:${number}`));
}

/** Turns the samples of `pacemaker_failover_ready` into an object. */
export const indexByResource = (samples: unknown): Record<string, unknown> =>
  Object.fromEntries(
    (Array.isArray(samples) ? samples : []).map(([labels, value]) => [
      labels.resource,
      value,
    ]),
  );

/** Answers each question on standard input with one line, and then ends the process. */
export async function serveQuestions(
  answer: (question: OracleQuestion) => Promise<OracleAnswer[]>,
): Promise<never> {
  for await (const line of createInterface({ input: process.stdin }))
    console.log(JSON.stringify(await answer(JSON.parse(line))));
  process.exit();
}
