import { readFileSync, statSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { bySeverity, type Problem } from '../model/legacy-report.ts';

/** A problem, for how many seconds it has lasted, and when it was last seen. */
interface Lasting {
  readonly problem: Problem;
  readonly since: number;
  readonly seen: number;
}

/** Seconds. Many a problem is away for a moment, as while Pacemaker thinks. */
const OVER = 90;
/** Seconds. It writes down since when problems last. */
const STEP = 30;
/** Seconds. After an update or a reboot, the exporter goes on where it was. */
const BREAK = 600;

const patience = { critical: 120, warning: 300, unknown: 300, info: Infinity };

/** Knows since when each problem lasts, and so when somebody has to hear of it. */
export class AlertTracker {
  readonly #file: string | undefined;
  readonly #known = new Map<string, Lasting>();
  /** What there was before a restart. It goes on if it is found again. */
  readonly #before = new Map<string, Lasting>();
  readonly #started = now();
  #written = 0;

  /** `folder` is what the service manager keeps for the exporter. */
  constructor(folder?: string) {
    this.#file = folder && join(folder, 'problems');
    // What had just begun can be a part of the restart.
    for (const [problem, age] of readAges(this.#file)) {
      const since = now() - age;
      if (age > OVER)
        this.#before.set(nameOf(problem), { problem, since, seen: now() });
    }
  }

  /** Returns the problems that somebody has to hear of. `found` has the worst first. */
  judge(found: readonly Problem[]): readonly Problem[] {
    for (const [name, { seen }] of this.#known)
      if (now() - seen > OVER) this.#known.delete(name);
    if (now() - this.#started > OVER) this.#before.clear();
    // Two sources can say the same.
    const heard = new Set<string>();
    for (const problem of found) {
      if (!heard.has(nameOf(problem))) this.#hear(problem);
      heard.add(nameOf(problem));
    }
    void this.#write();
    const told = [...this.#known.values()].filter(isTold);
    return bySeverity(
      told.map(({ problem, since }) => ({
        ...problem,
        severity: problem.later ?? problem.severity,
        lasted: 60 * Math.floor((now() - since) / 60),
      })),
    );
  }

  #hear(problem: Problem): void {
    const name = nameOf(problem);
    const before = this.#known.get(name) ?? this.#before.get(name);
    // When somebody has ended his work, what he left behind might be over in a moment.
    const goesOn =
      before && (isTold(before) || patienceOf(before.problem) <= patienceOf(problem));
    this.#known.set(name, {
      problem,
      since: goesOn ? before.since : now(),
      seen: now(),
    });
  }

  /** For the next start. */
  async #write(): Promise<void> {
    if (!this.#file || now() - this.#written < STEP) return;
    // A disk can hang.
    this.#written = Infinity;
    const ages = [...this.#known.values()].map(({ problem, since }) => [
      problem,
      Math.round(now() - since),
    ]);
    await writeFile(`${this.#file}.new`, JSON.stringify(ages))
      .then(() => rename(`${this.#file}.new`, `${this.#file}`))
      .catch(() => {});
    this.#written = now();
  }
}

export const nameOf = ({ about, what }: Problem): string => `${about}\0${what}`;

const isTold = ({ problem, since, seen }: Lasting): boolean =>
  seen - since >= patienceOf(problem);

/** Seconds after which somebody has to hear of it. */
export const patienceOf = ({ severity, patience: own, later }: Problem): number =>
  severity === 'info' && !later ? Infinity : (own ?? patience[severity]);

const now = () => performance.now() / 1000;

function readAges(file = ''): [Problem, age: number][] {
  try {
    const age = (Date.now() - statSync(file).mtimeMs) / 1000;
    return age < BREAK ? [...JSON.parse(readFileSync(file, 'utf8'))] : [];
  } catch {
    return [];
  }
}
