import type { ClusterStack, ClusterStackOptions } from '../lab/cluster-stack.ts';

/** The section `checks` of exporter.yml: a delay or "never", by check ID and optional name. */
export type CheckOverrides = Readonly<Record<string, string>>;

/**
 * A fault or a planned operation on a real cluster, and the alerts that it must raise. An
 * alert is written as its name and subject, or as its name alone for any subject.
 */
export interface Fault extends ClusterStackOptions {
  readonly name: string;
  /** The default is three, or two with a quorum device. */
  readonly nodes?: number;
  /** The number of knet links. The default is two. */
  readonly links?: number;
  /** The token timeout from the start. */
  readonly tokenMs?: number;
  /** The alerts that must fire. If none is required, none may fire. */
  readonly requiredAlerts: readonly string[];
  /** The alerts that must fire after the repair, and not before it. */
  readonly requiredAfterRepair?: readonly string[];
  /** Further alerts that may fire at any time. */
  readonly allowedAlerts?: readonly string[];
  /** Further alerts that may fire, but not before the repair. */
  readonly allowedAfterRepair?: readonly string[];
  /** The limit from the injection until the required alerts fire. The default is 60. */
  readonly firesWithinSeconds?: number;
  /**
   * The limit from the repair until the checks pass and the cluster-wide alerts have resolved. The
   * default is 90. The alert of a check may last three minutes longer.
   */
  readonly resolvesWithinSeconds?: number;
  /** Shortens long delays, or mutes a check that always fails on this cluster. */
  readonly overrides?: CheckOverrides;
  /** The fault is also tested with a scrape interval of one minute. */
  readonly repeatWithSlowScrapes?: boolean;
  /** Why the case cannot apply with the timeouts of a cloud. */
  readonly skipInCloud?: string;
  /** Further alerts that may fire with those timeouts. */
  readonly allowedInCloud?: readonly string[];
  /** Runs before the cluster is checked for health. */
  prepare?(site: ClusterStack): unknown;
  /** Breaks the healthy cluster. */
  inject(site: ClusterStack): unknown;
  repair?(site: ClusterStack): unknown;
}
