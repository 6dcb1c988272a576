import { type CheckInput, NOT_APPLICABLE } from '../../../model/check-finder.ts';
import type { CheckInputReaders, CheckInputs } from '../../check-inputs.ts';
import {
  type LinkQualityFault,
  listLinkQualityFaults,
} from '../links/quality/faults.ts';
import {
  type CorosyncStateWithPlatform,
  getLinkLatencyLimit,
  type LinkLatencyLimit,
} from '../links/quality/limits.ts';

interface DerivedInputs {
  readonly linkFaults: readonly LinkQualityFault[];
  readonly latencyLimit: LinkLatencyLimit | undefined;
  readonly faultyRings: CheckInput<readonly boolean[]>;
}

/** The inputs that the checks of links and the totem protocol can declare. */
export type LinkCheckInputs = CheckInputs & DerivedInputs;

/** Derives the inputs of the checks of links and the totem protocol. */
export const linkCheckInputs: CheckInputReaders<
  CorosyncStateWithPlatform,
  DerivedInputs
> = {
  linkFaults: listLinkQualityFaults,
  latencyLimit: getLinkLatencyLimit,
  // Only Corosync 2 has redundant rings. They are read together with the totem statistics.
  faultyRings: ({ faultyRings, totem }) => faultyRings ?? (totem && NOT_APPLICABLE),
};
