import type { CephOkToStopResult } from '../../model/ceph.ts';
import type { CephCommandOutput } from './command.ts';

type Details = Pick<CephOkToStopResult, 'isUnknown' | 'isPermanent' | 'nextStep'>;

/** The error thrown when this node's Ceph daemons cannot be confirmed as safe to stop. */
export class CephRefusal extends Error {
  readonly details: Details;

  /** `reason` is a sentence without its final period. */
  constructor(reason: string, details: Details = {}) {
    super(`${reason}.`);
    this.details = { nextStep: 'ceph status', ...details };
  }
}

const REMEDIES: Readonly<Record<string, string>> = {
  noProgram: 'Install the ceph command, from the package ceph-common.',
  noAccess:
    'Give root a ceph.conf and an admin keyring, so that ceph status works on this node.',
};

/**
 * Returns the refusal for a `ceph` command that has failed. `remedyIfRefused` says that Ceph
 * will not change a negative answer by itself.
 */
export function refuseForFailure(
  args: readonly string[],
  { failure, cause = 'other' }: CephCommandOutput,
  remedyIfRefused?: string,
): CephRefusal {
  const isUnknown = cause !== 'refused';
  const remedy = isUnknown ? REMEDIES[cause] : remedyIfRefused;
  const summary = isUnknown ? 'Ceph could not be asked' : 'Ceph has not agreed';
  return new CephRefusal(`${summary} (ceph ${args.join(' ')}: ${failure})`, {
    isUnknown,
    ...(remedy && { isPermanent: true, nextStep: remedy }),
  });
}

/** Returns the refusal for the output of a `ceph` command that cannot be parsed. */
export const refuseForFormat = (command: string): CephRefusal =>
  new CephRefusal(`The output of ceph ${command} has an unknown format`, {
    isUnknown: true,
    isPermanent: true,
    nextStep:
      'Confirm with ceph status that all daemons are up, and that all placement groups are clean.',
  });
