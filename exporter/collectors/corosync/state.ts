import * as channel from '../../corosync-client/connection.ts';
import type { ClusterEvent } from '../../model/event.ts';
import * as twins from '../../peers/duplicate-node.ts';
import * as peers from '../../peers/exchange.ts';
import * as configuration from './config.ts';
import * as groups from './cpg-groups.ts';
import * as links from './links.ts';
import * as health from './liveness.ts';
import * as membership from './membership.ts';
import * as disk from './state-dir.ts';
import * as statistics from './stats.ts';
import * as totem from './totem.ts';
import * as votes from './votequorum.ts';

/**
 * One file each, with its part of the state, its metrics, and its faults if it can have
 * any. In the order of the metrics.
 */
export const subjects = {
  health,
  disk,
  channel,
  membership,
  votes,
  links,
  totem,
  groups,
  peers,
  configuration,
  twins,
  statistics,
};

/**
 * What Corosync says right now, as plain data. Anything that it did not just confirm is
 * undefined.
 */
export interface CorosyncState
  extends health.LivenessState,
    channel.ConnectionsState,
    votes.VotequorumState,
    links.LinksState,
    totem.TotemState,
    disk.StateDirState,
    groups.CpgGroupsState,
    twins.DuplicateNodeState,
    statistics.StatisticsState {
  /** When it was read, in milliseconds since 1970. */
  readonly time: number;
  /** The cluster of --demo, which does not exist. */
  readonly simulated: boolean;
  /** Since when the exporter knows what happened, in milliseconds since 1970. */
  readonly since: number;
  /** The last 200 changes, newest first. What matters less is forgotten first. */
  readonly changes: readonly ClusterEvent[];
}
