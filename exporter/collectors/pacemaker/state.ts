import type { ServiceEvent } from '../../model/service.ts';
import type { Reading } from '../corosync/daemon.ts';
import type { CorosyncState } from '../corosync/state.ts';
import type { Cause } from './causes.ts';

export interface PacemakerCluster extends CorosyncState {
  readonly pacemaker: Reading<PacemakerState>;
  /**
   * Configured on this node. Empty where sbd does not run; undefined where Pacemaker
   * does not answer.
   */
  readonly sbd?: readonly SbdDevice[] | undefined;
}

/** A disk through which nodes are fenced. */
export interface SbdDevice {
  readonly device: string;
  /** sbd on this node watches it, and it answers. */
  readonly up: boolean;
}

/**
 * Pacemaker right now, as plain data: what crm_mon(8) reports. Nodes are named as
 * Pacemaker names them.
 */
export interface PacemakerState {
  /** Its scheduler has not yet seen this status, so it is perhaps not done. */
  readonly settling?: boolean;
  /** pacemaker-status is older than this exporter, and asks no scheduler. */
  readonly unasked?: boolean;
  readonly fencing: boolean;
  /**
   * A node that has lost the others switches itself off, and Pacemaker relies on that.
   */
  readonly watchdog: boolean;
  /** One node waits before it fences another one. */
  readonly delaysFencing?: boolean;
  readonly maintenance: boolean;
  /**
   * What a partition without quorum does: stop, ignore, freeze, demote, fence or
   * suicide.
   */
  readonly withoutQuorum: string;
  readonly nodes: readonly PacemakerNode[];
  /** The instances of a clone and the replicas of a bundle are one resource. */
  readonly resources: readonly Resource[];
  /** What else the scheduler has found. */
  readonly findings?: readonly Finding[];
  readonly failures: readonly Failures[];
  readonly bans: readonly Ban[];
  /**
   * What Pacemaker remembers, the newest first. It forgets the older one of two of a
   * kind.
   */
  readonly events: readonly ServiceEvent[];
  /** Node attributes that --pacemaker.attributes selects. */
  readonly attributes: readonly NodeAttribute[];
  /**
   * Cluster options that it selects. Some agents for SAP HANA keep their state there.
   */
  readonly clusterAttributes?: readonly Omit<NodeAttribute, 'node'>[];
}

export interface NodeAttribute {
  readonly node: string;
  readonly name: string;
  readonly value: string;
}

export interface PacemakerNode {
  readonly name: string;
  /**
   * Corosync's id of the node. Remote nodes and guests are not members of Corosync's
   * cluster.
   */
  readonly id?: number | undefined;
  readonly online: boolean;
  readonly standby: boolean;
  /** A resource with `on-fail=standby` has failed on it. */
  readonly standbyOnFail?: boolean;
  /** It waits until its resources have stopped. */
  readonly shutdown?: boolean;
  readonly maintenance: boolean;
  readonly pending: boolean;
  readonly unclean: boolean;
  /** Its health attributes keep resources away from it. */
  readonly unhealthy: boolean;
  readonly dc: boolean;
  /** Nothing starts on it, because this fence device could not unfence it. */
  readonly fencedOffBy?: string | undefined;
  /** Undefined if Pacemaker does not look at that. */
  readonly capacity?: Amounts | undefined;
  /** Fence devices that can switch it off. Those in one list have to work together. */
  readonly fencedBy: readonly (readonly string[])[];
}

/** By the names that somebody has chosen, such as `memory`. */
export type Amounts = Readonly<Record<string, number>>;

export interface Resource {
  readonly id: string;
  /** Such as `ocf:heartbeat:IPaddr2`. Fence devices start with `stonith:`. */
  readonly agent: string;
  /** The group that it belongs to. */
  readonly group?: string | undefined;
  readonly clone?: string | undefined;
  /**
   * The bundle that it runs in. A bundle is itself a resource: its containers and their
   * addresses.
   */
  readonly bundle?: string | undefined;
  /** It has an instance that can be promoted. */
  readonly promotable: boolean;
  /** How many instances may be promoted. */
  readonly primaries?: number;
  /** Nodes on which it runs, and its agent does not allow a promotion. */
  readonly unfit?: readonly string[];
  /** It is meant to be stopped. */
  readonly disabled: boolean;
  /** Why it is meant to be stopped, or unpromoted. */
  readonly disabledBy?: Cause | undefined;
  readonly managed: boolean;
  /** The setting that keeps Pacemaker from managing it. */
  readonly unmanagedBy?: Cause | undefined;
  /** Why it does not run although it should, as Pacemaker's scheduler found out. */
  readonly cause?: Cause | undefined;
  readonly blocked: boolean;
  readonly failed: boolean;
  /**
   * The nodes that a fence device is for, in lower case; undefined if it is for each
   * one. `unknown`: only the device itself knows.
   */
  readonly targets?: readonly string[] | 'unknown' | undefined;
  /** The resource of DRBD that it manages. */
  readonly data?: string | undefined;
  /** It runs only after these. */
  readonly needs: readonly Relation[];
  /** An instance waits only for what it needs on its own node. */
  readonly interleaved?: boolean;
  /** How much it takes of a node's capacity, if that matters. */
  readonly load?: Amounts | undefined;
  /** It may not run beside these. */
  readonly rivals?: readonly Relation[];
  /** Pacemaker does not notice if it dies. */
  readonly unwatched?: boolean;
  /** Where it runs: one entry a node. */
  readonly active: readonly Instance[];
  /** Nodes on which it is being started or promoted, and does not serve anybody yet. */
  readonly starting: readonly string[];
  /**
   * The nodes on which it runs, or is promoted, at the same time, although it may on
   * one only.
   */
  readonly duplicates?: readonly string[];
}

/** @see findings in problems.ts */
export interface Finding {
  readonly kind: string;
  readonly resource: string;
  readonly node: string;
  readonly other: string;
}

export interface Instance {
  readonly node: string;
  readonly promoted: boolean;
  /** It has failed, or Pacemaker has blocked it after a failure. */
  readonly failed?: boolean;
  /** It has failed once, and Pacemaker was told to ignore that. */
  readonly ignored?: boolean;
  /** It is being stopped or demoted, which can take as long as its timeout. */
  readonly stopping?: boolean;
}

/** Another resource, or a ticket of a geo cluster. */
export interface Relation {
  readonly resource?: string;
  readonly ticket?: string;
  /** Only where the other resource is promoted. */
  readonly promoted?: boolean;
  /** This one may run nevertheless, but not be promoted. */
  readonly toPromote?: boolean;
  /** It runs on the node of the other resource. */
  readonly beside?: boolean;
  /** It starts after the other resource, and stops before that does. */
  readonly ordered?: boolean;
}

/**
 * Failures of a resource on a node. Pacemaker does not start it there again once
 * `count` reaches `threshold`.
 */
export interface Failures {
  readonly resource: string;
  readonly node: string;
  readonly count: number;
  /** 0: no limit. */
  readonly threshold: number;
  /** Why Pacemaker does not even try it there, such as `not installed`. */
  readonly refusal?: string | undefined;
}

/**
 * A constraint that keeps a resource away from a node, such as `crm_resource --ban` and
 * `--move` leave behind.
 */
export interface Ban {
  readonly id: string;
  readonly resource: string;
  readonly node: string;
  /** It may run there, but not be promoted. */
  readonly promotion?: boolean;
  /** It depends on this attribute of the node, such as `pingd`, or on the `#date`. */
  readonly attribute?: string | undefined;
}
