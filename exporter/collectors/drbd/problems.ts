import type { Problem } from '../../model/problem.ts';
import {
  critical,
  info,
  type Problems,
  problem,
  warning,
} from '../../model/transitional.ts';
import { sh } from '../../util/shell.ts';
import { formatList } from '../../util/text.ts';
import { HOUR_SECONDS } from '../../util/time.ts';
import { getLocalNodeName } from '../corosync/config.ts';
import { findAbsentNodes } from '../corosync/membership.ts';
import type { DrbdCluster, DrbdResource, DrbdState, Replica } from './state.ts';

/** What is wrong with the data, as this node sees it. */
export function* problemsIn({ resources }: DrbdState, cluster: DrbdCluster): Problems {
  for (const resource of resources) {
    yield* useless(resource, getLocalNodeName(cluster));
    yield* undecided(resource, getLocalNodeName(cluster));
    yield* lonely(resource);
    for (const copy of resource.copies) yield* incomplete(copy, resource, cluster);
  }
}

const statusOf = ({ name }: DrbdResource) => sh`drbdadm status ${name}`;

/** Nobody can use the resource, or this node cannot. */
function* useless(resource: DrbdResource, self: string): Problems {
  const { name, primary, blocked, copies } = resource;
  const command = statusOf(resource);
  const isOld = copies.some(({ volume }) =>
    copies.every((copy) => copy.volume !== volume || copy.complete === false),
  );
  const why = blocked ?? (isOld ? 'no copy of it is up to date' : undefined);
  if (why === undefined) return;
  if (primary || isOld) {
    yield critical(name, 'cannot be used', { why, command, needed: 'all' });
    return;
  }
  const needed = copies.map(({ node }) => node).filter((node) => node !== self);
  yield warning(`${name} on ${self}`, 'cannot be promoted', { why, command, needed });
}

/** One node less, and DRBD lets nobody write. */
function* undecided({ name, blocked, quorum }: DrbdResource, self: string): Problems {
  const { needed = [], lost = [] } = quorum ?? {};
  if (blocked !== undefined || needed.length === 0) return;
  const reason =
    lost.length > 0
      ? `${self} has no connection to ${formatList(lost)}`
      : 'needs each of its nodes';
  yield info(name, 'cannot lose another node', {
    why: `DRBD has a quorum of its own, and ${reason}`,
    command: sh`drbdadm status ${name}`,
    needed,
    patience: HOUR_SECONDS,
    later: 'warning',
  });
}

/** Whoever uses the resource needs the node with the only copy. */
function* lonely(resource: DrbdResource): Problems {
  const { name, primary, copies } = resource;
  for (const { node, volume } of primary ? copies : [])
    if (copies.filter((copy) => copy.volume === volume).length === 1)
      yield info(name, 'has only one copy', {
        why: `its data is on ${node} only`,
        command: statusOf(resource),
        needed: [node],
      });
}

/** A copy that lacks data, or might. */
function* incomplete(
  copy: Replica,
  resource: DrbdResource,
  cluster: DrbdCluster,
): Problems {
  const copies = resource.copies.filter(({ volume }) => volume === copy.volume);
  const lack = lackOf(copy, copies, resource, getLocalNodeName(cluster));
  if (lack === undefined) return;
  const [severity, what, why] = lack;
  const hasVolumes = copies.length < resource.copies.length;
  const name = hasVolumes ? `${resource.name}/${copy.volume}` : resource.name;
  const command = repairOf(copy, resource, getLocalNodeName(cluster));
  if (what === SPLIT) {
    yield problem(severity, name, what, { why, command, needed: 'all' });
    return;
  }
  // That a node is missing is a problem of its own.
  const isAway = findAbsentNodes(cluster).some((node) => node.name === copy.node);
  // Any of them can have the last data.
  const isUnsure = copy.complete === undefined && !isAlone(copy);
  const others = copies.filter((each) => each !== copy && each.complete !== false);
  const complete = others.filter((each) => each.complete);
  const usable = complete.length > 0 ? complete : others;
  const sources = isUnsure ? copies : usable;
  yield problem(isAway ? 'info' : severity, `${name} on ${copy.node}`, what, {
    why,
    command,
    needed: isUnsure || sources.length === 1 ? sources.map(({ node }) => node) : [],
  });
}

export const isAlone = ({ connection }: Replica): boolean =>
  connection === 'lost' || connection === 'refused';

/** What to type, if that is known, or what to look at. */
function repairOf(copy: Replica, resource: DrbdResource, self: string): string {
  const { name, quorum } = resource;
  const { node, host, pausedOn, stuck, differing, connection } = copy;
  const on = (place: string) => (place === self ? '' : sh`ssh ${place} `);
  const peer = host ? `${name}:${host}` : name;
  const again = sh`drbdadm disconnect ${peer}; drbdadm connect ${peer}`;
  if (pausedOn) return `${on(pausedOn)}${sh`drbdadm resume-sync ${name}`}`;
  if (stuck) return `${again}   # begins again`;
  if (differing) {
    const command = host
      ? sh`drbdadm invalidate-remote --reset-bitmap=no ${peer}`
      : again;
    return `${command}   # copies them. Meanwhile, ${node} cannot take over`;
  }
  // It was a primary without quorum, and has written nothing since then.
  return connection === 'refused' && quorum
    ? `${on(node)}${sh`drbdadm secondary ${name}   # then, here: drbdadm connect ${name}`}`
    : statusOf(resource);
}

type Lack = readonly [severity: Problem['severity'], what: string, why: string];

const OLD = 'is not up to date';
const SPLIT = 'might have a split brain';

/** What is wrong with one of the copies of a volume, as the node `self` sees it. */
function lackOf(
  copy: Replica,
  copies: readonly Replica[],
  resource: DrbdResource,
  self: string,
): Lack | undefined {
  const { complete, connection, disk, synced, differing } = copy;
  if (differing) {
    const why = `${differing} KiB are not the same as on ${self}, although DRBD calls both up to date`;
    return ['warning', 'differs', why];
  }
  if (complete) return undefined;
  if (synced !== undefined) return whileCopied(copy, synced);
  if (isAlone(copy)) return withoutConnection(copy, resource, self);
  if (complete === undefined)
    return ['warning', 'might be old', lossOf(copies.find(isAlone), self)];
  const why = `DRBD has called it ${disk}${since(copy)}`;
  if (/^(Diskless|Failed|Detaching)$/.test(disk))
    return ['warning', 'has no disk', why];
  // The other node knows better whether it gets the rest from a third one.
  return [connection === 'local' ? 'warning' : 'info', OLD, why];
}

function whileCopied({ pausedOn, stuck }: Replica, synced: number): Lack {
  const part = `${Math.floor(synced)} % are there`;
  if (pausedOn)
    return ['warning', OLD, `${part}, and somebody has paused the rest on ${pausedOn}`];
  return stuck
    ? ['warning', OLD, `${part}, and DRBD does not go on`]
    : ['info', OLD, `${part}, and DRBD copies the rest`];
}

function withoutConnection(
  copy: Replica,
  { primary, quorum }: DrbdResource,
  self: string,
): Lack | undefined {
  const { node, complete, connection, disk } = copy;
  // A secondary does not know whether another node has written.
  if (complete === undefined)
    return primary || (quorum && connection === 'refused')
      ? ['warning', 'is not connected', lossOf(copy, self)]
      : undefined;
  // With a quorum, only one of them can have written.
  if (connection === 'refused' && disk !== 'Outdated' && !quorum) {
    const why = `${self} and ${node} refuse each other, and both can have written`;
    return ['critical', SPLIT, why + since(copy)];
  }
  return ['warning', OLD, lossOf(copy, self)];
}

const lossOf = (copy: Replica | undefined, self: string): string =>
  copy?.since === undefined
    ? `${self} has no connection, and since when is not known`
    : `${self} lost the connection on ${dateOf(copy.since)}`;

/** Such as " since 15 Dec, 03:12 UTC". */
const since = (copy: Replica): string =>
  copy.since === undefined
    ? '; since when is not known'
    : ` since ${dateOf(copy.since)}`;

/** Such as "15 Dec, 03:12 UTC". */
export function dateOf(time: number): string {
  const text = new Date(time).toUTCString();
  return `${Number(text.slice(5, 7))} ${text.slice(8, 11)}, ${text.slice(17, 22)} UTC`;
}
