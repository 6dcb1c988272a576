import type { HaService } from '../../model/service.ts';
import { memoizeByObjectIdentity } from '../../util/memoize.ts';
import { formatUtcTime, groupByVolume } from './replicas.ts';
import type { DrbdResource, DrbdState, VolumeReplica } from './state.ts';

/** The disk states with which DRBD may promote a node. It refuses a known stale disk. */
const PROMOTABLE_STATES: ReadonlySet<string> = new Set([
  'UpToDate',
  'Consistent',
  'DUnknown',
]);

const indexResources = memoizeByObjectIdentity(
  ({ resources }: DrbdState): ReadonlyMap<string, DrbdResource> =>
    new Map(resources.map((resource) => [resource.name, resource])),
);

/**
 * Returns a Pacemaker service or Proxmox VE guest with its failover status corrected for the
 * state of its DRBD replicas. The status "can fail over" becomes a warning if the other nodes
 * would have no current data, or no DRBD quorum.
 */
export function warnIfFailoverLacksUpToDateReplica(
  service: HaService,
  drbd: DrbdState,
): HaService {
  const { drbdResources, nodes, promoted = [], status } = service;
  if (status.level !== 'good' || !drbdResources?.length) return service;
  const [host, ...otherHosts] = promoted.length > 0 ? promoted : nodes;
  if (host === undefined || otherHosts.length > 0) return service;
  const index = indexResources(drbd);
  const resources = drbdResources.flatMap((name) => index.get(name) ?? []);
  const outcome = predictOutcome(resources, host);
  if (outcome === undefined) return service;
  return {
    ...service,
    status: {
      level: 'warning',
      text: `would ${outcome} if ${host} failed`,
      failover: 'notReady',
    },
  };
}

/**
 * Returns a phrase, such as "use outdated data" or "lose DRBD quorum", for what a service on
 * these DRBD resources would do if the node `host` failed. Undefined if current data would
 * remain available.
 */
function predictOutcome(
  resources: readonly DrbdResource[],
  host: string,
): string | undefined {
  const staleSurvivors = resources
    .flatMap(({ replicas }) => [...groupByVolume(replicas).values()])
    .map((replicas) => replicas.filter(({ node }) => node !== host))
    .find((survivors) => !survivors.some(({ isUpToDate }) => isUpToDate));
  if (staleSurvivors) return describeStaleData(staleSurvivors);
  const losesQuorum = resources.some(({ quorum }) =>
    quorum?.requiredNodes.includes(host),
  );
  return losesQuorum ? 'lose DRBD quorum' : undefined;
}

function describeStaleData(survivors: readonly VolumeReplica[]): string {
  const usable = survivors.find(({ diskState }) => PROMOTABLE_STATES.has(diskState));
  if (usable === undefined) return 'have no usable replica';
  if (usable.isUpToDate === undefined) return 'use data that may be outdated';
  if (usable.mismatchKiB !== undefined) return 'use a replica with out-of-sync blocks';
  return usable.staleSinceMs === undefined
    ? 'use outdated data'
    : `use data from ${formatUtcTime(usable.staleSinceMs)}`;
}
