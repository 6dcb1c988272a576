import {
  isBoolean,
  isDurationMs,
  isNumberList,
  isStringList,
  isTimestampMs,
} from '../util/validate.ts';
import type { ClusterEvent } from './event.ts';

/**
 * The part of a peer report that replicates the event history. Its keys are those of the
 * released wire format, which docs/formats/peer-messages.md describes.
 */
export interface WirePeerHistory {
  /** Events that only the sender can observe, such as a scheduling delay of its Corosync. */
  readonly news?: readonly ClusterEvent[] | undefined;
  /** The membership records that the sender holds. Undefined before version 0.6.0. */
  readonly stays?: readonly WireMembershipRecord[] | undefined;
  /**
   * The sender's wall clock when it sent this report, in milliseconds since the epoch. It is
   * used to convert the times of the report's events to the receiver's clock.
   */
  readonly clock?: number | undefined;
  /** The boot ID of the sender's node. */
  readonly boot?: string | undefined;
}

/** The history's part of a peer report that this exporter has received. */
export interface ReceivedPeerHistory extends WirePeerHistory {
  /** When a report with `clock` arrived, on the local monotonic clock. It is never sent. */
  readonly receivedAtMonotonicMs?: number | undefined;
  /**
   * The exporter sends its report on change, and understands pieces and separate history, as it
   * does since version 0.8.0.
   */
  readonly isPaced?: boolean | undefined;
  /** How often the sender's wall clock has been stepped. Exporters send it since version 0.8.0. */
  readonly clockSteps?: number | undefined;
  /**
   * How many seconds the clocks of other nodes are at least ahead of the sender's, by node ID.
   * Undefined if none is.
   */
  readonly clockLeads?: Readonly<Record<number, number>> | undefined;
}

/** One node's record of one Corosync ring, as exporters send it to each other. */
export interface WireMembershipRecord {
  /** The ring's sequence number. Each change of quorum within the ring adds 1/64. */
  readonly ring: number;
  /** The node ID of the ring's representative. */
  readonly former: number;
  readonly members: readonly number[];
  readonly quorate: boolean;
  /** The ID of the node that recorded the ring. */
  readonly by: number;
  /** The kernel boot ID of the node that recorded the ring. */
  readonly boot: string;
  /** The whole boot ID, in the first record of a boot. */
  readonly journal?: string | undefined;
  /** When the ring formed, in milliseconds since the epoch on that node's clock. */
  readonly from: number;
  /**
   * How long the node was in the ring: the milliseconds from `from` to its last update of
   * this record, on a monotonic clock.
   */
  readonly lasted: number;
  /**
   * How often the start time in `from` has been adjusted because the node's wall clock was
   * corrected.
   */
  readonly corrected?: number | undefined;
  /** The ring had formed before the exporter connected. */
  readonly late?: boolean | undefined;
  /** Corosync was restarted before this ring. */
  readonly restarted?: boolean | undefined;
  /** The exporter was stopped cleanly during this ring. */
  readonly ended?: boolean | undefined;
  /** Corosync was stopped cleanly during this ring. */
  readonly stopped?: boolean | undefined;
  /** Without quorum: the timeout of the node's armed watchdog, in seconds. */
  readonly watchdog?: number | undefined;
  /** The members of the previous ring that are not in this one, by node ID. */
  readonly left?: Readonly<Record<number, WireNodeDeparture>> | undefined;
  /** The services that ran only on the recording node. */
  readonly services?: readonly string[] | undefined;
  /**
   * The percentage of time in which tasks stalled on the recording node (Linux PSI), by the
   * resource that they waited for, at the last periodic update of this record.
   */
  readonly pressure?: Readonly<Record<string, number>> | undefined;
}

/** How a node left a ring, as exporters send it to each other. */
export interface WireNodeDeparture {
  /** Which program announced a clean shutdown, if any. */
  readonly goodbye?: 'corosync' | 'exporter' | undefined;
  /** If the node held the reboot lock: for how many more milliseconds. */
  readonly approved?: number | undefined;
  /** The services that ran only on the node that left. */
  readonly services?: readonly string[] | undefined;
}

/** Whether a value from a peer has the required fields of a membership record. */
export function isWireMembershipRecord(value: unknown): value is WireMembershipRecord {
  const record = Object(value);
  const { ring, former, by, corrected = 0, watchdog = 0 } = record;
  const pressure = Object.values(Object(record.pressure));
  const departures = Object.values(Object(record.left)).map(Object);
  return (
    isNumberList([ring, former, by, corrected, watchdog, ...pressure]) &&
    departures.every(({ approved = 0 }) => isDurationMs(approved)) &&
    isTimestampMs(record.from) &&
    isDurationMs(record.lasted) &&
    record.pressure !== null &&
    isNumberList(record.members) &&
    isStringList([record.boot, record.journal ?? '']) &&
    isBoolean(record.quorate) &&
    [record, ...departures].every(({ services = [] }) => isStringList(services))
  );
}
