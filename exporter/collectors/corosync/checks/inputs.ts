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
  // With these three, the configuration of every node is known.
  readonly currentConfiguration: true | undefined;
  readonly configFile: true | undefined;
  readonly reportsOfAllMembers: true | undefined;
}

/** The inputs that a Corosync check can declare. */
export type CorosyncCheckInputs = CheckInputs & DerivedInputs;

/** Derives the inputs of the Corosync checks from a snapshot. */
export const corosyncCheckInputs: CheckInputReaders<
  CorosyncStateWithPlatform,
  DerivedInputs
> = {
  linkFaults: listLinkQualityFaults,
  latencyLimit: getLinkLatencyLimit,
  // Only Corosync 2 has redundant rings. They are read together with the totem statistics.
  faultyRings: ({ faultyRings, totem }) => faultyRings ?? (totem && NOT_APPLICABLE),
  currentConfiguration: ({ configurationConfirmed }) =>
    configurationConfirmed || undefined,
  configFile: ({ pendingChanges, isConfigFileUnknown }) =>
    (pendingChanges && !isConfigFileUnknown) || undefined,
  // An exporter that restarts sends no report for a moment.
  reportsOfAllMembers: ({ members = [], peerReports }) =>
    members.every((id) => id in peerReports) || undefined,
};
