import type { Service } from '../../model/service.ts';
import { dateOf } from './problems.ts';
import type { DrbdState, Replica } from './state.ts';

/**
 * DRBD decides nothing, so this completes what others predict: a service that would run
 * again finds only the data that is there.
 */
export function applyReplicaState(service: Service, { resources }: DrbdState): Service {
  const { drbdResources: data = [], nodes, promoted = [], status: fate } = service;
  const [host, ...others] = promoted.length > 0 ? promoted : nodes;
  if (fate.level !== 'good' || host === undefined || others.length > 0) return service;
  const own = resources.filter(({ name }) => data.includes(name));
  const left = own
    .flatMap(({ copies }) => volumesOf(copies))
    .map((copies) => copies.filter(({ node }) => node !== host))
    .find((copies) => !copies.some(({ complete }) => complete));
  const isBlocked = own.some(({ quorum }) => quorum?.needed.includes(host));
  if (left === undefined && !isBlocked) return service;
  const what = left ? whatIsIn(left) : 'without the quorum of DRBD';
  return {
    ...service,
    status: { level: 'warning', text: `left ${what} if ${host} fails` },
  };
}

const volumesOf = (copies: readonly Replica[]): (readonly Replica[])[] =>
  [...new Set(copies.map(({ volume }) => volume))].map((number) =>
    copies.filter(({ volume }) => volume === number),
  );

/** DRBD uses no copy that it knows to be old. */
function whatIsIn(copies: readonly Replica[]): string {
  const usable = copies.find(({ disk }) =>
    /^(UpToDate|Consistent|DUnknown)$/.test(disk),
  );
  if (usable === undefined) return 'without data';
  if (usable.complete === undefined) return 'with data that might be old';
  if (usable.differing !== undefined) return 'with data that differs';
  return usable.since === undefined
    ? 'with old data'
    : `with the data of ${dateOf(usable.since)}`;
}
