/** The number of minutes in a day. */
export const DAY_MINUTES: number = 24 * 60;
const WEEK_MINUTES = 7 * DAY_MINUTES;
const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];

const KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['minutely', '*'],
  ['hourly', '0'],
  ['daily', '0:0'],
  ['weekly', 'mon'],
]);

/**
 * Returns the longest time, in minutes, that `count` consecutive intervals of a calendar event
 * take, such as `mon..fri 8..17:0/15`. Undefined if the event has a date, or is invalid.
 */
export function measureIntervals(schedule: string, count: number): number | undefined {
  const runs = listRunsOfWeek(schedule);
  if (runs.length === 0) return undefined;
  const getRun = (index: number): number =>
    (runs[index % runs.length] ?? 0) + WEEK_MINUTES * Math.floor(index / runs.length);
  return runs.reduce(
    (longest, run, index) => Math.max(longest, getRun(index + count) - run),
    0,
  );
}

/** Lists the minutes since the start of Monday at which a calendar event occurs. */
function listRunsOfWeek(schedule: string): readonly number[] {
  const text = schedule
    .toLowerCase()
    .trim()
    .replace(/\s+utc$/, '');
  const [, weekdays = '*', time] =
    /^([a-z][a-z.,]*)?\s*([\d*][\d*.,/:]*)?$/.exec(KEYWORDS.get(text) ?? text) ?? [];
  if (weekdays === '*' && time === undefined) return [];
  const fields = (time ?? '0:0').split(':');
  // A single field has the minutes, and a third one the seconds.
  const [hours = '', minutes = ''] = fields.length === 1 ? ['*', ...fields] : fields;
  const days = weekdays.replace(
    /[a-z]+/g,
    (name) => `${WEEKDAYS.indexOf(name.replace(/(?<=^...).*day$/, ''))}`,
  );
  const minutesOfHour = expandField(minutes, 60);
  return expandField(days, 7).flatMap((day) =>
    expandField(hours, 24).flatMap((hour) =>
      minutesOfHour.map((minute) => day * DAY_MINUTES + 60 * hour + minute),
    ),
  );
}

/** Lists the values below `limit` that a field such as `1,5..9,30/10` selects. None if it is invalid. */
function expandField(field: string, limit: number): readonly number[] {
  const selected = new Set<number>();
  for (const item of field.split(',')) {
    const [, first, last, step] =
      /^(\*|\d+)(?:\.\.(\d+))?(?:\/([1-9]\d*|0[1-9]))?$/.exec(item) ?? [];
    if (first === undefined) return [];
    const start = first === '*' ? 0 : Number(first);
    const end = Number(last ?? (first === '*' || step ? limit - 1 : start));
    if (start > end || end >= limit) return [];
    for (let value = start; value <= end; value += Number(step ?? 1))
      selected.add(value);
  }
  return [...selected].sort((a, b) => a - b);
}
