import { uptime } from 'node:os';
import { isBoolean, isNumberList, isString, isStringList } from '../util/validate.ts';

/**
 * What one exporter saw of one membership of Corosync. It writes that to its disk and
 * tells it to the others, and judges nothing: see history.ts.
 */
export interface MembershipRecord {
  /** Corosync's name for the membership: a number that grows, and who formed it. */
  readonly ring: number;
  readonly former: number;
  readonly members: readonly number[];
  readonly quorate: boolean;
  /** Who saw it, and in which boot. */
  readonly by: number;
  readonly boot: string;
  /** When it began, by the clock of that node. */
  readonly from: number;
  /** Milliseconds until the last sign of life, whatever happens to the clock. */
  readonly lasted: number;
  /** How often the clock was corrected since. */
  readonly corrected?: number | undefined;
  /** It had begun before the exporter saw it. */
  readonly late?: boolean | undefined;
  /** Another process of Corosync had ended before. */
  readonly restarted?: boolean | undefined;
  /** Somebody has stopped the exporter, and perhaps the whole node. */
  readonly ended?: boolean | undefined;
  /** Who had left before, by id. */
  readonly left?: Readonly<Record<number, Departure>> | undefined;
  /** What ran only on that node. */
  readonly services?: readonly string[] | undefined;
  /** Percentage of the last seconds in which something waited. */
  readonly pressure?: Readonly<Record<string, number>> | undefined;
  /** For its own exporter: how long the machine had run, and how often Corosync was stopped. */
  readonly uptime?: number | undefined;
  readonly stops?: number | undefined;
}

export interface Departure {
  /** Where Corosync said goodbye, somebody has stopped it. */
  readonly goodbye?: 'corosync' | 'exporter' | undefined;
  /** What ran only there. */
  readonly services?: readonly string[] | undefined;
}

/** Only the exporter that saw it knows more than it tells. */
export const isOwn = (stay: MembershipRecord): boolean => stay.uptime !== undefined;

export const keyOf = ({ ring, former, by, boot }: MembershipRecord): string =>
  `${ring}/${former} ${by} ${boot}`;

/** This node is still there. */
export function untilNow(stay: MembershipRecord): MembershipRecord {
  const lasted = Math.round(1000 * (uptime() - (stay.uptime ?? 0)));
  return { ...stay, lasted: Math.max(stay.lasted, lasted) };
}

/** Whether something that was written down, or sent, is one. */
export function isMembershipRecord(value: unknown): value is MembershipRecord {
  const { ring, former, by, from, lasted, ...stay } = Object(value);
  const places = [stay, ...Object.values(Object(stay.left))].map(Object);
  return (
    isNumberList([
      ring,
      former,
      by,
      from,
      lasted,
      ...Object.values(Object(stay.pressure)),
    ]) &&
    isNumberList(stay.members) &&
    isString(stay.boot) &&
    isBoolean(stay.quorate) &&
    places.every(({ services = [] }) => isStringList(services))
  );
}
