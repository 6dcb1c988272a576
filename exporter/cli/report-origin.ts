import type { ReportOriginJsonV1 } from '../http/api/origin-v1.ts';

/** Names the cluster, the reporting node and the time, for the first line of `status` and `history`. */
export const describeReportOrigin = ({
  cluster = 'the cluster',
  node = 'this node',
  time,
  simulated,
}: ReportOriginJsonV1): string =>
  `${cluster}${simulated ? ' (simulated)' : ''}, as seen by ${node} at ${formatDateAndTime(time)}`;

/** Shortens a UTC time in the format of RFC 3339 to "2026-12-18 03:12:40 UTC". */
export const formatDateAndTime = (rfc3339Time: string): string =>
  `${rfc3339Time.slice(0, 19).replace('T', ' ')} UTC`;
