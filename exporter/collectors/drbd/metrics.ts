import type { Sample } from '../../model/metric.ts';
import type { Metrics } from '../../model/transitional.ts';
import { getReadingValue, isResponding } from '../corosync/daemon.ts';
import type { DrbdCluster, Replica } from './state.ts';

/** Which copies are old, and can the resources that are primary here be used? */
export function metrics({ drbd }: DrbdCluster): Metrics {
  const resources = getReadingValue(drbd)?.resources;
  const measure = (
    value: (copy: Replica, own?: Replica) => number | boolean | undefined,
  ) =>
    resources?.flatMap(({ name: resource, copies }) =>
      copies.map((copy): Sample => {
        const { volume, node } = copy;
        const own = copies.find(
          (each) => each.volume === volume && each.connection === 'local',
        );
        return [{ resource, volume, node }, value(copy, own)];
      }),
    );
  return {
    drbd_up: ['1 if DRBD on this node answers, else 0.', isResponding(drbd)],
    drbd_resource_usable: [
      '1 if this node can use the resource, which is primary there, else 0.',
      resources
        ?.filter(({ primary }) => primary)
        .map(({ name, blocked }) => [{ resource: name }, blocked === undefined]),
    ],
    drbd_copy_up_to_date: [
      '1 if the copy of the volume on the node has all data, else 0.',
      // While everything is well, each node reports only its own: that saves most
      // series.
      measure((copy, own) =>
        copy !== own && copy.complete && own?.complete ? undefined : copy.complete,
      ),
    ],
    drbd_copy_synced_ratio: [
      'Part of the volume that is on the node, while DRBD copies the rest.',
      measure(({ synced }) => synced && synced / 100),
    ],
  };
}
