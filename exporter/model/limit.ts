/** Input that the exporter could not process completely, because it exceeds a size limit. */
export interface ExceededInputLimit {
  /** What is too large, such as `DRBD status`. It becomes the label `input`. */
  readonly input: string;
  /** The limit and what is lost, as a clause without a final period or a changing number. */
  readonly cause: string;
  /** The next step: a shell command, and perhaps a comment. */
  readonly command: string;
  /** The lost data could contain a reason to refuse a reboot. */
  readonly blocksReboots?: boolean;
}
