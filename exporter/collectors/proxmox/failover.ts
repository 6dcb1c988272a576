import { memoizeLast } from '../../util/memoize.ts';
import { sh } from '../../util/shell.ts';
import type { Outlook } from './failover-context.ts';
import { type Failover, failoverOf } from './recovery.ts';
import type { Guest, ProxmoxState, Reason } from './state.ts';

/** What would happen if a node failed, by its name. */
export type Forecast = ReadonlyMap<string, Failover>;

/**
 * With a thousand guests, this takes long. They seldom change, so the last forecast is
 * mostly still true.
 */
export function forecastOf(state: ProxmoxState, outlook: Outlook): Forecast {
  const { guests, time, events, ...others } = state;
  const outlooks = state.nodes.map(({ id }) => outlook(id));
  return forecast(guests, JSON.stringify([others, outlooks]));
}

const forecast = memoizeLast((guests: readonly Guest[], source: string): Forecast => {
  const [others, outlooks] = JSON.parse(source);
  const state: ProxmoxState = { ...others, guests };
  const byId = new Map(guests.map((guest) => [guest.id, guest]));
  return new Map(
    state.nodes.map(({ name }, i) => {
      const { quorate, lost }: ReturnType<Outlook> = outlooks[i];
      const failover = [...failoverOf(name, state, quorate !== false)];
      const doubt = (id: string) =>
        quorate === undefined ? unknownQuorum : doubtAbout(byId.get(id), lost);
      return [name, new Map(failover.map(([id, why]) => [id, why ?? doubt(id)]))];
    }),
  );
});

/**
 * Whether each guest of a node would run again. Those are missing of which nobody knows
 * it, and those that are meant for one node.
 */
export function readinessOn(
  nodeid: number | undefined,
  state: ProxmoxState,
  outlook: Outlook,
): readonly (readonly [guest: string, isReady: boolean])[] {
  const node = state.nodes.find(({ id }) => id === nodeid)?.name ?? '';
  return [...(forecastOf(state, outlook).get(node) ?? [])]
    .filter(([, reason]) => reason?.[2] === undefined)
    .map(([id, reason]) => [id, reason === undefined]);
}

const unknownQuorum: Reason = [
  'not known, because the votes are unclear. See corosync-quorumtool -s',
  'corosync-quorumtool -s',
  'unknown',
];

/** Only its own node knows whether the replicas of a guest work. */
function doubtAbout(
  guest: Guest | undefined,
  lost: readonly string[] | undefined,
): Reason | undefined {
  if (!guest?.ties.some(({ replicated }) => replicated)) return undefined;
  const command = sh`ssh ${guest.node} pvesr status`;
  if (lost === undefined)
    return [
      `not known here, but pvesr status on ${guest.node} tells`,
      command,
      'unknown',
    ];
  return lost.includes(guest.id)
    ? ['its replication does not work', command]
    : undefined;
}
