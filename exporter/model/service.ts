import {
  HOUR_SECONDS,
  info,
  type Problem,
  type Problems,
  problem,
  warning,
} from './legacy-report.ts';

/**
 * What runs services in a cluster, such as Pacemaker: all that the page, its verdict
 * and its story know about it. Nodes have the manager's own names.
 */
export interface ResourceManager {
  /** In any order. */
  readonly services: readonly Service[];
  /** All but those of single services. */
  readonly problems: readonly Problem[];
  /** `id` is Corosync's, and `note` says why the node takes no services. */
  readonly nodes: readonly {
    readonly id?: number | undefined;
    readonly name: string;
    readonly note?: string;
  }[];
  /** It runs services without quorum, too. */
  readonly ignoresQuorum?: boolean;
  /** Without quorum, it leaves running services alone, and does nothing else. */
  readonly freezesWithoutQuorum?: boolean;
  /** It never switches a node off. */
  readonly fencingDisabled?: boolean;
  /** What the watchdog of this node does without quorum, in a sentence. */
  readonly watchdog?: string | undefined;
}

/**
 * A guest, a group, a bundle, another resource, or several services that share a fate.
 */
export interface Service {
  readonly names: readonly string[];
  readonly parts: readonly ServicePart[];
  readonly nodes: readonly string[];
  readonly promoted?: readonly string[];
  readonly everywhere?: boolean;
  /** The resources of DRBD that have its data, if that is known. */
  readonly drbdResources?: readonly string[] | undefined;
  readonly status: ServiceStatus;
}

export interface ServicePart {
  readonly id: string;
  /** The event that ends an outage; undefined if other instances go on meanwhile. */
  readonly recoveryEvent?: 'started' | 'promoted' | undefined;
  /** It does not serve anybody, although it should. */
  readonly isUnavailable: boolean;
}

/** How a service is, or would be after a failure. */
export interface ServiceStatus {
  /** `bad`: now. `warning`: after a failure. `off`: somebody wants that. */
  readonly level: 'bad' | 'warning' | 'unknown' | 'good' | 'off';
  readonly text: string;
  /** The node that must not fail. */
  readonly node?: string;
  /** Half a sentence that can follow "because", and what to type. */
  readonly reason?: string | undefined;
  readonly command?: string | undefined;
  /** Seconds that this has to last before somebody is called. */
  readonly forSeconds?: number | undefined;
}

/** What a source gets when it opens. */
export interface CollectorOptions {
  /** Selects Pacemaker's node attributes by their name. */
  readonly attributes?: RegExp | undefined;
  /** The source has something new. */
  readonly onChange?: () => void;
}

/** What somebody who runs services adds to what Corosync says. */
export interface CollectorReport<State> {
  /** Its part of the state. */
  readonly state?: Partial<State>;
  /** What happened, in any order. */
  readonly events?: readonly ServiceEvent[] | undefined;
  /** What runs only on one node. Those that are offline are missing. */
  readonly places?: readonly {
    readonly id?: number | undefined;
    readonly services: readonly string[];
  }[];
  /**
   * What runs on this node, and would not run again if it failed now; undefined if not
   * known.
   */
  readonly notReady?: readonly string[] | undefined;
  readonly losses?: readonly FailoverBlocker[] | undefined;
}

/** Why some resources would not run again. */
export interface FailoverBlocker {
  readonly resources: readonly string[];
  readonly why: string;
  readonly command: string;
  /** The fence device that would not work. */
  readonly device?: string | undefined;
  /** Somebody wants them to run on this node only. */
  readonly isMeant?: boolean | undefined;
}

/** Something that a manager remembers, or that changed in what it says. */
export type ServiceEvent = { readonly time: number; readonly node: string } & (
  | {
      readonly kind: 'started' | 'promoted' | 'demoted' | 'stopped';
      readonly resource: string;
    }
  /** `reason` is what the agent of the resource said. */
  | { readonly kind: 'failed'; readonly resource: string; readonly reason: string }
  /** It ran on another node, too, although it may on one only. */
  | { readonly kind: 'duplicate'; readonly resource: string; readonly other: string }
  | { readonly kind: 'fenced' | 'fencingFailed'; readonly by: string }
  /** In words of its own. The importance is that of `describe()` in the story. */
  | {
      readonly kind: 'note';
      readonly text: string;
      readonly importance: number;
      readonly detail?: string;
      /** The text of another note that is over now, however long that took. */
      readonly ends?: string;
    }
);

/** The most important first. */
export function sortByStatus(services: readonly Service[]): readonly Service[] {
  const order = ['bad', 'warning', 'unknown', 'good', 'off'];
  return [...services].sort(
    (a, b) => order.indexOf(a.status.level) - order.indexOf(b.status.level),
  );
}

/** What is wrong with single services, or would be after a failure. */
export function* problemsOf(services: readonly Service[]): Problems {
  for (const service of services) {
    if (service.status.level === 'good' || service.status.level === 'off') continue;
    for (const about of service.names) yield* problemOf(about, service);
  }
}

function* problemOf(about: string, service: Service): Problems {
  const { nodes, promoted = [], status: fate } = service;
  const { level, text, node, reason: why, command = '', forSeconds: patience } = fate;
  const serving = promoted.length > 0 ? promoted : nodes;
  const needed = node === undefined ? serving : [node];
  const details = { why, command, needed, patience };
  // Large databases can need several minutes.
  const onItsWay = {
    ...details,
    // Nobody knows yet whether it starts there.
    needed: 'all',
    patience: HOUR_SECONDS / 4,
    later: 'critical',
  } as const;
  if (level === 'unknown')
    yield info(about, 'might not fail over', {
      ...details,
      why: why ?? text,
      patience: HOUR_SECONDS,
      later: 'unknown',
    });
  else if (node !== undefined)
    yield warning(about, 'cannot fail over', {
      ...details,
      patience: patience ?? HOUR_SECONDS / 4,
    });
  else if (why !== undefined)
    yield level === 'bad'
      ? problem('critical', about, `is ${text}`, details)
      : warning(about, `is ${text}`, onItsWay);
}
