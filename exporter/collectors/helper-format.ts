/** The format of the helpers' output that this exporter reads. helpers/README.md specifies it. */
const HELPER_FORMAT = '1';

/**
 * Whether the exporter understands the output of a helper that has written this format number.
 * The helpers of release 2.0.0 write none, and their output lacks only additions.
 */
export const isKnownHelperFormat = (number: string | undefined): boolean =>
  number === undefined || number === HELPER_FORMAT;
