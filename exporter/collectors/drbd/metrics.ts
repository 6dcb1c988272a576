import { getStatusIfAvailable, isDaemonResponding } from '../../model/component.ts';
import type { MetricDefinition, Sample } from '../../model/metric.ts';
import { memoizeByObjectIdentity } from '../../util/memoize.ts';
import type { CorosyncStateWithDrbd, DrbdResource, DrbdState } from './state.ts';

/** The `drbd_*` metrics: whether resources are usable, and replicas are up to date. */
export const drbdMetrics: readonly MetricDefinition<CorosyncStateWithDrbd>[] = [
  {
    name: 'drbd_up',
    type: 'gauge',
    help: 'Whether DRBD on this node is responding (1) or not (0).',
    read: ({ drbd }) => isDaemonResponding(drbd),
  },
  {
    name: 'drbd_resource_usable',
    type: 'gauge',
    help: 'Whether a resource that is primary on this node can serve I/O (1) or not (0).',
    labelNames: ['resource'],
    read: readPerResource(({ name, isPrimary, ioBlocker }) =>
      isPrimary ? [[{ resource: name }, ioBlocker === undefined]] : [],
    ),
  },
  {
    name: 'drbd_copy_up_to_date',
    type: 'gauge',
    help: 'Whether the replica of a volume on a node is up to date (1) or not (0).',
    labelNames: ['resource', 'volume', 'node'],
    read: readPerResource(listUpToDateSamples),
  },
  {
    name: 'drbd_copy_synced_ratio',
    type: 'gauge',
    help: 'Fraction of a replica that is in sync during a resync, from 0 to 1.',
    labelNames: ['resource', 'volume', 'node'],
    read: readPerResource(({ name: resource, replicas }) =>
      replicas.flatMap(({ volume, node, resync }): Sample[] =>
        resync ? [[{ resource, volume, node }, resync.percentInSync / 100]] : [],
      ),
    ),
  },
];

function readPerResource(
  listSamples: (resource: DrbdResource) => readonly Sample[],
): (state: CorosyncStateWithDrbd) => readonly Sample[] | undefined {
  const listAll = memoizeByObjectIdentity(({ resources }: DrbdState) =>
    resources.flatMap(listSamples),
  );
  return (state) => {
    const drbd = getStatusIfAvailable(state.drbd);
    return drbd && listAll(drbd);
  };
}

/**
 * Returns the samples of `drbd_copy_up_to_date` for the replicas of one resource whose state
 * is known. An up-to-date peer gets no sample while the local replica of the same volume is
 * also up to date.
 */
function listUpToDateSamples({ name: resource, replicas }: DrbdResource): Sample[] {
  const healthyVolumes = new Set<number>();
  const samples: Sample[] = [];
  for (const { volume, node, connection, isUpToDate } of replicas) {
    if (isUpToDate === undefined || (isUpToDate && healthyVolumes.has(volume)))
      continue;
    if (isUpToDate && connection === 'local') healthyVolumes.add(volume);
    samples.push([{ resource, volume, node }, isUpToDate]);
  }
  return samples;
}
