import type { AbsenceEvidence, NodeDepartureKind } from '../../model/absence.ts';
import type { ShutdownAnnouncer } from '../../model/event.ts';
import type {
  MembershipRecord,
  StallPercentByResource,
} from '../../model/membership-record.ts';
import type { FractionalRingSequence } from '../../model/ring-position.ts';
import { CLOCK_SKEW_TOLERANCE_MS } from '../clocks/clock-offset.ts';
import {
  hasRingOutlastedRejoinGrace,
  wereOtherNodesSplitWithoutQuorum,
} from './cluster-split.ts';
import {
  findNodeRestarts,
  type NodeRestart,
  type RingWithNodeRecord,
} from './node-restarts.ts';
import { readRecordsOfEndedBoot, readRecordsOfReturnedNode } from './own-records.ts';
import {
  createRingHasMemberPredicate,
  followsCorosyncRestart,
  getRecordEnd,
  type ReconstructedRing,
  ringsShareABootId,
} from './rings.ts';

/** A period in which a node was not part of the cluster. */
export interface NodeOutage {
  readonly nodeId: number;
  readonly kind: NodeDepartureKind;
  /**
   * The kernel boot ID that the node had when it left. Undefined if unknown, or if only
   * Corosync exited.
   */
  readonly bootId: string | undefined;
  /** The last ring of the node before the outage. */
  readonly lastRing: ReconstructedRing;
  /**
   * The first ring of the primary (quorate) partition in which the node was a member again.
   * Undefined if it has not returned.
   */
  readonly rejoinRing: ReconstructedRing | undefined;
  readonly startedAt: number;
  /**
   * The sequence number of the first ring without the node, with a fraction for quorum
   * changes. Undefined if no node saw it leave.
   */
  readonly firstPositionWithout: FractionalRingSequence | undefined;
  /** When the outage became known, which can be hours after it started. */
  readonly detectedAt: number;
  /** The partition that kept quorum saw the node leave. */
  readonly wasSeenByPrimary?: boolean | undefined;
  /** Resources that ran only on the node. */
  readonly resources: readonly string[];
  /**
   * The node's Linux pressure stall (PSI) percentages for CPU, memory and disk, as last
   * recorded before the outage.
   */
  readonly pressure?: StallPercentByResource | undefined;
  /** How long the node ran outside the cluster before its boot ended, by its own uptime. */
  readonly outsideMs?: number | undefined;
  /** What the membership records show about the cause. */
  readonly evidence: AbsenceEvidence;
}

/** Everything from which the outages of one node are determined. */
interface OutageInputs {
  readonly nodeId: number;
  readonly rings: readonly ReconstructedRing[];
  readonly primaryRings: readonly ReconstructedRing[];
  /** The rings that the node has recorded itself. */
  readonly recorded: readonly RingWithNodeRecord[];
  readonly restarts: readonly NodeRestart[];
  readonly now: number;
}

/** The rings that delimit a period in which the cluster ran without a node. */
interface Gap {
  readonly lastRing: ReconstructedRing;
  /**
   * The first ring of the primary (quorate) partition after the node left. If quorum has not
   * returned yet, it is the ring that the remaining nodes formed.
   */
  readonly firstRingWithout: ReconstructedRing;
  readonly rejoinRing: ReconstructedRing | undefined;
}

/** What the other nodes observed when a node left. */
interface DepartureEvidence {
  /** The first ring in which another node recorded the departure. */
  readonly witnessRing: ReconstructedRing | undefined;
  readonly signals: readonly ShutdownAnnouncer[];
  /** When the reboot lock expired, if the node held it. */
  readonly approvedUntil: number | undefined;
  readonly resources: readonly string[];
}

/**
 * The longest time between a node leaving the membership and going down for which both count
 * as one outage. Fencing takes less time, and the node's last recorded heartbeat is somewhat
 * older than its reset.
 */
const SAME_OUTAGE_WINDOW_MS = 120_000;
/**
 * The time after quorum returns within which a node can rejoin without being reported as
 * having been isolated.
 */
const REJOIN_GRACE_MS = 10_000;
/** Once the others have had quorum without a node for this long, their split is a separate fault. */
const SAME_NETWORK_FAILURE_MS = 10_000;

/**
 * Finds and classifies all outages of one node. It combines two sources: gaps, in which the
 * primary partition ran without the node, and restarts in the node's own records.
 */
export function findNodeOutages(
  nodeId: number,
  rings: readonly ReconstructedRing[],
  primaryRings: readonly ReconstructedRing[],
  now: number,
): readonly NodeOutage[] {
  const recorded = rings.flatMap((ring) =>
    ring.records
      .filter((record) => record.nodeId === nodeId)
      .map((record) => ({ ring, record })),
  );
  const restarts = findNodeRestarts(recorded, rings);
  const inputs = { nodeId, rings, primaryRings, recorded, restarts, now };
  return mergeOutages(
    findGaps(nodeId, rings, primaryRings).flatMap(
      (gap) => classifyGap(gap, inputs) ?? [],
    ),
    [
      ...restarts.map((restart) => classifyRestart(restart, inputs)),
      ...findStop(inputs),
    ],
  );
}

/** Returns the outage of a node whose Corosync was stopped cleanly, and has not started again. */
function findStop({ nodeId, rings, recorded }: OutageInputs): readonly NodeOutage[] {
  const last = recorded.at(-1);
  const lastSeen = rings.findLast(createRingHasMemberPredicate(nodeId));
  if (!last || !lastSeen || !wasStoppedIn(lastSeen, last)) return [];
  const { witnessRing, resources, approvedUntil } = collectEvidence(
    nodeId,
    last.ring,
    rings,
  );
  const startedAt = witnessRing?.startedAt ?? last.ring.lastSeenAt + 1;
  return [
    {
      nodeId,
      kind: 'shutDown',
      bootId: undefined,
      lastRing: last.ring,
      rejoinRing: undefined,
      startedAt,
      detectedAt: startedAt,
      firstPositionWithout: witnessRing?.position,
      resources,
      evidence: { approvedUntil },
    },
  ];
}

/**
 * Whether a record shows a clean stop of Corosync during a ring. Corosync can exit before the
 * exporter has read its last rings, so the record can be that of an earlier one.
 */
const wasStoppedIn = (
  lastRing: ReconstructedRing,
  { ring, record }: RingWithNodeRecord,
): boolean =>
  record.corosyncStopped === true &&
  (ring === lastRing || lastRing.startedAt <= getRecordEnd(ring, record));

/**
 * Whether Corosync was stopped cleanly only after the other nodes had lost it without an
 * announcement. A Corosync that cannot form a membership stays in its last ring until then.
 */
const wasStoppedAfterFailure = (
  { ring, record }: RingWithNodeRecord,
  { witnessRing, signals }: DepartureEvidence,
): boolean =>
  record.corosyncStopped === true &&
  witnessRing !== undefined &&
  signals.length === 0 &&
  getRecordEnd(ring, record) > witnessRing.startedAt + CLOCK_SKEW_TOLERANCE_MS;

function findGaps(
  nodeId: number,
  rings: readonly ReconstructedRing[],
  primaryRings: readonly ReconstructedRing[],
): readonly Gap[] {
  // If quorum has not returned, the gap begins with the ring of the nodes that remained.
  const lastSeen = rings.findLast(
    createRingHasMemberPredicate(nodeId),
  ) as ReconstructedRing;
  const remainder = rings
    .slice(lastSeen.index + 1)
    .find((ring) => ringsShareABootId(lastSeen, ring));
  const ringsWithNode = primaryRings.filter(createRingHasMemberPredicate(nodeId));
  return ringsWithNode.flatMap((lastRing, i) => {
    const following = primaryRings[primaryRings.indexOf(lastRing) + 1] ?? remainder;
    const rejoinRing = ringsWithNode[i + 1];
    return following && following !== rejoinRing
      ? { lastRing, firstRingWithout: following, rejoinRing }
      : [];
  });
}

/**
 * Turns a period in which the cluster ran without a node into an outage, and determines how
 * the node left. Returns undefined if the node only lost quorum along with the others, and
 * rejoined promptly, or if only a Corosync that was starting has missed it.
 */
function classifyGap(gap: Gap, inputs: OutageInputs): NodeOutage | undefined {
  const { nodeId, rings, recorded, restarts } = inputs;
  const { lastRing, firstRingWithout, rejoinRing } = gap;
  const earlier = recorded.filter(({ ring }) => ring.index <= lastRing.index);
  const later = recorded.filter(({ ring }) => ring.index > lastRing.index);
  // The node can have rebooted, rejoined and left again before its exporter started.
  const isBootUnrecorded = restarts.some(
    ({ before, after, firstRingAfter }) =>
      before.record.bootId !== after.record.bootId &&
      firstRingAfter.index <= lastRing.index &&
      lastRing.index < after.ring.index,
  );
  const bootId =
    findOwnSideAfterRestart(gap, inputs)?.record.bootId ??
    (isBootUnrecorded ? undefined : earlier.at(-1)?.record.bootId);
  const isBackInSameBoot =
    rejoinRing !== undefined && later.some(({ record }) => record.bootId === bootId);
  const witnessed = collectEvidence(
    nodeId,
    lastRing,
    rings.slice(0, rejoinRing?.index),
  );
  const { witnessRing, signals, resources, approvedUntil } = witnessed;
  const departureRing = findDepartureRing(nodeId, gap, rings);
  const outage = {
    nodeId,
    bootId,
    lastRing,
    rejoinRing,
    startedAt: departureRing.startedAt,
    detectedAt: firstRingWithout.startedAt,
    firstPositionWithout: departureRing.position,
    wasSeenByPrimary: firstRingWithout.quorate && witnessRing === firstRingWithout,
    resources,
    evidence: { approvedUntil },
  };
  const last = earlier.at(-1);
  const wasStuck = last && wasStoppedAfterFailure(last, witnessed);
  if (last && wasStoppedIn(lastRing, last) && !wasStuck)
    return { ...outage, kind: 'shutDown' };
  // If the node did not reboot, the exit of its exporter does not prove a shutdown.
  if (isBackInSameBoot ? signals.includes('corosync') : signals.length > 0)
    return { ...outage, kind: 'shutDown' };

  if (!witnessRing && beginsWithStartupRing(gap) && !findLastingRing(gap, inputs))
    return undefined;
  const confirmingRing = findRingThatConfirmsFailure(gap, inputs);
  if (!confirmingRing)
    return isBackInSameBoot ? undefined : { ...outage, kind: 'left' };
  const failure = { ...outage, detectedAt: confirmingRing.startedAt };
  if (!isBackInSameBoot) {
    const wasUnseen = !witnessRing && !ringsShareABootId(lastRing, firstRingWithout);
    const evidence = { approvedUntil, ...(wasUnseen && { wasUnseen }) };
    return { ...failure, kind: 'leftUnexpectedly', evidence };
  }

  const othersKeptQuorum =
    (outage.wasSeenByPrimary || !haveOthersRebooted(gap, rings)) &&
    rings
      .slice(lastRing.index, firstRingWithout.index)
      .every((ring) => ring.quorate || ring.members.includes(nodeId));
  if (!othersKeptQuorum && rejoinRing.startedAt - outage.detectedAt < REJOIN_GRACE_MS)
    return undefined;
  const ownRecord = wasStuck
    ? 'missing'
    : readRecordsOfReturnedNode(
        earlier.filter(({ record }) => record.bootId === bootId),
        later,
        outage.startedAt,
        rejoinRing,
      );
  return { ...failure, kind: 'isolated', evidence: { approvedUntil, ownRecord } };
}

/**
 * Whether so many of the other nodes have rebooted that the rest was a minority. Their exporters
 * can start too late to record a ring without quorum.
 */
function haveOthersRebooted(
  { lastRing, firstRingWithout: { members, records } }: Gap,
  rings: readonly ReconstructedRing[],
): boolean {
  const rebooted = members.filter((id) => {
    const isOwn = ({ nodeId }: MembershipRecord): boolean => nodeId === id;
    const before = rings
      .findLast((ring) => ring.index <= lastRing.index && ring.records.some(isOwn))
      ?.records.findLast(isOwn);
    const after = records.find(isOwn);
    return before && after && before.bootId !== after.bootId;
  });
  // The missing node has a vote too.
  return members.length - rebooted.length < (members.length + 1) / 2;
}

/**
 * Returns a node's first record after a restart, if it is of the other side of a split: a quorate
 * ring with the same number as that of the others. A Corosync that starts alone uses that number
 * too, so an earlier absence must account for the restart.
 */
const findOwnSideAfterRestart = (
  { lastRing, firstRingWithout }: Gap,
  { nodeId, rings, restarts }: OutageInputs,
): RingWithNodeRecord | undefined =>
  restarts.find(
    ({ before, after }) =>
      after.ring.quorate &&
      after.ring.position === firstRingWithout.position &&
      rings
        .slice(before.ring.index + 1, lastRing.index)
        .some(({ records }) => records.some(({ departures }) => departures?.[nodeId])),
  )?.after;

/**
 * Returns the ring which shows that the fault was with the missing node, because the others
 * had quorum without it. If they were separated from each other too, the network has failed
 * as a whole, and the order in which the nodes left and returned means nothing.
 */
function findRingThatConfirmsFailure(
  gap: Gap,
  inputs: OutageInputs,
): ReconstructedRing | undefined {
  const { lastRing, firstRingWithout, rejoinRing } = gap;
  const { nodeId, rings } = inputs;
  if (!firstRingWithout.quorate) return undefined;
  // After a stop of the cluster, the first nodes to start only miss those that start later.
  const wereOthersStopped = rings
    .slice(lastRing.index, firstRingWithout.index)
    .some(({ startedAt, records }) =>
      records.some(
        ({ nodeId, corosyncStopped, durationMs }) =>
          corosyncStopped &&
          firstRingWithout.members.includes(nodeId) &&
          startedAt + durationMs < firstRingWithout.startedAt,
      ),
    );
  if (wereOthersStopped) return undefined;
  const laterRings = rings.slice(
    lastRing.index + 1,
    rejoinRing && rejoinRing.index + 1,
  );
  const until = firstRingWithout.startedAt + SAME_NETWORK_FAILURE_MS;
  return wereOtherNodesSplitWithoutQuorum(nodeId, lastRing, laterRings, until)
    ? findLastingRing(gap, inputs)
    : firstRingWithout;
}

/** Every Corosync starts in a ring of its own, which is quorate if the votes of one node suffice. */
const beginsWithStartupRing = ({ lastRing, firstRingWithout: ring }: Gap): boolean =>
  ring.quorate &&
  ring.members.length === 1 &&
  (followsCorosyncRestart(ring) || !ringsShareABootId(lastRing, ring));

/** Returns the first primary ring of a gap that has left the missing node enough time to join. */
const findLastingRing = (
  { lastRing, rejoinRing }: Gap,
  { rings, primaryRings, now }: OutageInputs,
): ReconstructedRing | undefined =>
  rings
    .slice(lastRing.index + 1, rejoinRing?.index)
    .find(
      (ring) =>
        primaryRings.includes(ring) && hasRingOutlastedRejoinGrace(ring, rings, now),
    );

/**
 * Returns the ring in which the other nodes lost contact with a node. If quorum was lost with
 * the node, that can be long before the next primary ring.
 */
function findDepartureRing(
  nodeId: number,
  { lastRing, firstRingWithout }: Gap,
  rings: readonly ReconstructedRing[],
): ReconstructedRing {
  const ringsSoFar = rings.slice(0, firstRingWithout.index + 1);
  // The node may have come and gone again while there was no quorum.
  const lastContact = ringsSoFar
    .slice(lastRing.index)
    .filter(createRingHasMemberPredicate(nodeId))
    .findLast(({ members }) =>
      members.some((id) => firstRingWithout.members.includes(id)),
    );
  const evidence = collectEvidence(nodeId, lastContact ?? lastRing, ringsSoFar);
  const { witnessRing } = evidence;
  // A quorate witness is the losing side of a two-node split.
  return witnessRing && !witnessRing.quorate ? witnessRing : firstRingWithout;
}

/**
 * Returns the outage for a node's reboot or Corosync restart between two of its membership
 * records, classified as a clean shutdown, a crash or an unexpected departure. This works
 * whether or not there was quorum.
 */
function classifyRestart(
  { before, after, firstRingAfter }: NodeRestart,
  { rings, primaryRings, recorded }: OutageInputs,
): NodeOutage {
  const { nodeId, bootId, pressure } = before.record;
  const hasRebooted = after.record.bootId !== bootId;
  const earlierRings = rings.slice(0, firstRingAfter.index);
  const witnessed = collectEvidence(nodeId, before.ring, earlierRings);
  const { witnessRing, signals, resources, approvedUntil } = witnessed;
  const wasStuck = wasStoppedAfterFailure(before, witnessed);
  // The node's own note of a clean exit counts unless a witness saw no announcement.
  const wasShutDown =
    (before.record.corosyncStopped && !wasStuck) ||
    signals.includes('corosync') ||
    (before.record.exitedForShutdown && (!witnessRing || signals.length > 0));
  // If only Corosync had failed, the exporter has seen the machine shut down afterwards.
  const wasShutDownLater =
    before.record.exitedForShutdown &&
    getRecordEnd(before.ring, before.record) > (witnessRing?.startedAt ?? Infinity);
  const failureKind = wasStuck || wasShutDownLater ? 'leftUnexpectedly' : 'crashed';
  const { outsideMs, leftAt, ...evidence } =
    hasRebooted && !wasShutDown
      ? readRecordsOfEndedBoot(
          recorded.slice(0, recorded.indexOf(after)),
          rings,
          primaryRings,
        )
      : {};
  const { lastSeenAt } =
    earlierRings.findLast(createRingHasMemberPredicate(nodeId)) ?? before.ring;
  const endedAt =
    witnessRing?.startedAt ?? Math.min(lastSeenAt + 1, firstRingAfter.startedAt - 1);
  // An isolation and the reset that ends it are one absence, which begins with the isolation.
  const isolatedAt =
    evidence.ownRecord === 'isolated' && !evidence.wasWatchdogDue ? leftAt : undefined;
  return {
    nodeId,
    kind: wasShutDown ? 'shutDown' : hasRebooted ? failureKind : 'left',
    bootId: hasRebooted ? bootId : undefined,
    lastRing: before.ring,
    rejoinRing: primaryRings.find(
      (ring) => ring.index >= firstRingAfter.index && ring.members.includes(nodeId),
    ),
    startedAt: isolatedAt ?? endedAt,
    detectedAt: firstRingAfter.startedAt,
    firstPositionWithout: witnessRing?.position,
    resources,
    pressure,
    outsideMs,
    evidence: { approvedUntil, ...evidence, ranUntil: isolatedAt && endedAt },
  };
}

/**
 * Collects what other nodes recorded about a departure after `lastRing`. A record counts
 * only if its node also recorded `lastRing`, or a ring since then, in the same boot.
 */
function collectEvidence(
  nodeId: number,
  lastRing: ReconstructedRing,
  rings: readonly ReconstructedRing[],
): DepartureEvidence {
  const seenBootIds = new Set<string>();
  const signals: ShutdownAnnouncer[] = [];
  let witnessRing: ReconstructedRing | undefined;
  let resources: readonly string[] | undefined;
  let approvedUntil: number | undefined;
  for (const ring of rings.slice(lastRing.index)) {
    for (const { bootId, departures, corosyncRestarted } of ring.records) {
      // A Corosync that starts misses the other nodes, but has not seen them leave.
      const departure = corosyncRestarted ? undefined : departures?.[nodeId];
      if (departure && seenBootIds.has(bootId)) {
        const { shutdownSignal: signal, services, approvedForMs } = departure;
        witnessRing ??= ring;
        if (signal) signals.push(signal);
        if (approvedForMs !== undefined)
          approvedUntil ??= ring.startedAt + approvedForMs;
        if (services?.length) resources ??= services;
      }
      seenBootIds.add(bootId);
    }
  }
  resources ??= lastRing.records.find((record) => record.nodeId === nodeId)?.services;
  return { witnessRing, signals, approvedUntil, resources: resources ?? [] };
}

/**
 * Combines the periods in which the cluster ran without a node with the node's own restarts
 * into one list of outages. An absence and the restart that caused it become one outage.
 */
function mergeOutages(
  allGaps: readonly NodeOutage[],
  restarts: readonly NodeOutage[],
): readonly NodeOutage[] {
  const corosyncRestarts = restarts.filter(({ bootId }) => !bootId);
  const gaps = allGaps.filter(
    (gap) => !corosyncRestarts.some((restart) => supersedesGap(restart, gap)),
  );
  const separateRestarts = corosyncRestarts.filter(
    (restart) =>
      !gaps.some(
        (gap) => gap.rejoinRing === restart.rejoinRing && coincide(gap, restart),
      ),
  );
  const reboots = restarts
    .filter(({ bootId }) => bootId)
    .flatMap((reboot) => {
      const index = gaps.findIndex(
        ({ bootId, rejoinRing }) =>
          bootId === reboot.bootId &&
          (!rejoinRing || rejoinRing.index > reboot.lastRing.index),
      );
      const [gap] = index < 0 ? [] : gaps.splice(index, 1);
      return gap ? mergeGapWithReboot(gap, reboot) : reboot;
    });
  return [...gaps, ...separateRestarts, ...reboots];
}

/**
 * Whether a node's absence from the cluster (`gap`) and its restart are the same outage: the
 * node went down before the absence was detected, or shortly afterwards.
 */
const coincide = (gap: NodeOutage, restart: NodeOutage): boolean =>
  Math.min(restart.startedAt - gap.detectedAt, restart.outsideMs ?? Infinity) <
  SAME_OUTAGE_WINDOW_MS;

/**
 * Whether a restart of Corosync fully explains a node's absence from the cluster (`gap`), and
 * replaces it. That is so if Corosync had exited before the absence was detected, either
 * cleanly or unseen by other nodes.
 */
const supersedesGap = (restart: NodeOutage, gap: NodeOutage): boolean =>
  restart.rejoinRing === gap.rejoinRing &&
  restart.startedAt < gap.detectedAt &&
  (restart.kind === 'shutDown' ||
    (restart.firstPositionWithout === undefined && !gap.wasSeenByPrimary));

function mergeGapWithReboot(
  gap: NodeOutage,
  reboot: NodeOutage,
): readonly NodeOutage[] {
  // A clean shutdown in a ring of its own does not explain why the node had left.
  const wasShutDownInIsolation = gap.kind === 'isolated' && reboot.kind === 'shutDown';
  if (coincide(gap, reboot) && !wasShutDownInIsolation) {
    const startedAt = Math.min(gap.detectedAt, reboot.startedAt);
    const approvedUntil = gap.evidence.approvedUntil ?? reboot.evidence.approvedUntil;
    const evidence = { ...reboot.evidence, approvedUntil };
    return [{ ...reboot, ...gap, kind: reboot.kind, startedAt, evidence }];
  }
  // The node was isolated first and went down later. The cluster already knew that it
  // was missing, so the reboot must not look newly detected.
  return [
    { ...gap, kind: 'isolated', evidence: { ownRecord: 'isolated' } },
    { ...reboot, detectedAt: gap.detectedAt },
  ];
}
