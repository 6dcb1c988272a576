/** A value of a JSON document. */
export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };

/** Everything that an exporter has shown to the outside at the end of a scenario. */
export interface Output {
  /** The type of each metric, by name. */
  readonly types: Readonly<Record<string, string>>;
  /** The value of each series. Labels are sorted by name. */
  readonly metrics: Readonly<Record<string, string>>;
  /** The bodies of /api/v1/status and /api/v1/history. */
  readonly api: { readonly status: Json; readonly history: Json };
  /** The answers to requests for the reboot lock. */
  readonly responses: Json[];
  /** The texts of the state files, by name. */
  readonly files: Readonly<Record<string, string>>;
  /** The last report to the other exporters, and then all messages with history. */
  readonly peerMessages: readonly string[];
  /** All messages that were sent in the group of the reboot lock. */
  readonly lockMessages: readonly string[];
}
