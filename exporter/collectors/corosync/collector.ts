import { listChecks } from '../../model/check.ts';
import { toDefinitions } from '../../model/transitional.ts';
import type { Collector } from '../collector.ts';
import * as checks from './checks.ts';
import { subjects } from './state.ts';

const { configuration, disk, health, links, membership, votes, ...others } = subjects;

export const corosyncCollector: Collector = {
  name: 'corosync',
  metrics: [],
  checks: listChecks(checks),
  discoverMetrics: (state) =>
    Object.values(subjects).flatMap((subject) => toDefinitions(subject.metrics(state))),
  *findProblems(state, manager) {
    // What a lost quorum does to the services of this node.
    const effect = manager.ignoresQuorum
      ? 'Pacemaker ignores that'
      : manager.freezesWithoutQuorum
        ? 'Pacemaker leaves running services alone, and recovers none'
        : (manager.watchdog ?? 'Services that need quorum are blocked here');
    for (const cause of [
      health.silence(state),
      votes.agreement(state),
      configuration.removal(state),
      links.silentMembers(state),
      votes.lostQuorum(state, effect),
    ]) {
      const found = [...cause];
      if (found.length > 0) return yield* found;
    }
    yield* votes.doubles(state, manager);
    const { totem, groups, peers, twins } = others;
    for (const each of [
      disk,
      membership,
      health,
      votes,
      links,
      totem,
      groups,
      peers,
      configuration,
      twins,
    ])
      yield* each.problems(state);
    yield* membership.losses(state);
  },
};
