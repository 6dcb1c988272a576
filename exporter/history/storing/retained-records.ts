import type { MembershipRecord } from '../../model/membership-record.ts';

const MAX_RECORDS = 1_000;
const MAX_RESOURCE_NAMES_IN_RECORDS = 100_000;
/** The share of the limits that remains after pruning, so that it does not happen for each ring. */
const KEPT_SHARE = 0.75;

/** Returns the position up to which rings must be pruned, or undefined within the limits. */
export function findLastPositionToPrune(
  records: readonly MembershipRecord[],
): number | undefined {
  const newestFirst = records.toSorted((a, b) => b.position - a.position);
  return (
    findFirstExcess(newestFirst, 1) &&
    findFirstExcess(newestFirst, KEPT_SHARE)?.position
  );
}

function findFirstExcess(
  records: readonly MembershipRecord[],
  shareOfLimits: number,
): MembershipRecord | undefined {
  let nameCount = 0;
  return records.find((record, index) => {
    for (const { services = [] } of [record, ...Object.values(record.departures ?? {})])
      nameCount += services.length;
    return (
      index >= shareOfLimits * MAX_RECORDS ||
      nameCount > shareOfLimits * MAX_RESOURCE_NAMES_IN_RECORDS
    );
  });
}
