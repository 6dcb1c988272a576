import type { CmapSettings } from '../../../corosync/nodelist.ts';
import { formatList } from '../../../util/text.ts';
import { listNodeEntries } from './config-parser.ts';

/**
 * Returns the keys of corosync.conf whose combination makes votequorum
 * end Corosync at its start. Both a reload and `corosync -t` accept such a file.
 */
export function findQuorumConflict(file: CmapSettings): readonly string[] | undefined {
  if (file.get('quorum.provider') !== 'corosync_votequorum') return undefined;
  const get = (name: string): number => Number(file.get(`quorum.${name}`) ?? 0);
  const nodes = listNodeEntries(file);
  const votes = nodes.reduce(
    (sum, node) => sum + Number(node.get('quorum_votes') ?? 1),
    0,
  );
  const expectedVotes = get('expected_votes');
  if (nodes.length === 0 && !expectedVotes) return ['nodelist', 'expected_votes'];
  const waitsForAll = get(
    file.has('quorum.wait_for_all') ? 'wait_for_all' : 'two_node',
  );
  const allowsTieBreaker = votes % 2 === 0 || waitsForAll;
  if (get('auto_tie_breaker') && !allowsTieBreaker && get('last_man_standing'))
    return ['auto_tie_breaker', 'last_man_standing'];

  if (!file.get('quorum.device.model')) return undefined;
  const option = ['two_node', 'last_man_standing', 'allow_downscale'].find(get);
  if (option) return [option, 'device'];
  if (get('auto_tie_breaker') && allowsTieBreaker)
    return ['auto_tie_breaker', 'device'];
  const hasDeviceVotes = file.has('quorum.device.votes');
  const deviceVotes = get('device.votes');
  if (
    expectedVotes &&
    (!hasDeviceVotes || (deviceVotes && expectedVotes < deviceVotes + 2))
  )
    return ['expected_votes', 'device.votes'];
  if (!hasDeviceVotes && votes !== nodes.length)
    return ['quorum_votes', 'device.votes'];
  return undefined;
}

/** Describes a result of `findQuorumConflict()` as a clause. */
export const describeQuorumConflict = (keys: readonly string[]): string =>
  `votequorum rejects the settings of ${formatList(keys)} in combination`;
