// The promises of "States and delays" in docs/alert-timing.md. Each must hold after any history of
// results and restarts, with reads that are 1 to 60 seconds apart.
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { AlertTimerStore } from '../../exporter/health/alert-store.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import { allChecks } from '../../exporter/health/catalog.ts';
import { createProblem, type Problem } from '../../exporter/model/problem.ts';
import { findProblems } from '../corosync/find-problems.ts';
import { scaleRuns } from '../support/quick-run.ts';
import { buildCluster } from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';

// Each write ends before the next read, and has the time of the fake clock.
vi.mock('../../exporter/util/replace-file.ts', async () => {
  const { utimesSync, writeFileSync } = await import('node:fs');
  return {
    async replaceFile(file: string, text: string) {
      writeFileSync(file, text);
      utimesSync(file, new Date(), new Date());
    },
  };
});

let uptimeSeconds = 0;
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date'] });
  vi.spyOn(performance, 'now').mockImplementation(() => 1000 * uptimeSeconds);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

function create(id: string, forSeconds?: number): Problem {
  const check = allChecks.find((each) => each.id === id);
  if (!check) throw new Error(`There is no check ${id}`);
  const labels = Object.fromEntries(check.labels.map((name) => [name, 'x']));
  return createProblem(check, labels, { command: 'true', forSeconds });
}

type Result = 'fail' | 'pass' | 'unknown';

/** An exporter whose state directory outlives its restarts. */
class Exporter {
  readonly directory = mkdtempSync(join(tempDir, 'promises-'));
  #tracker!: AlertTracker;

  constructor() {
    this.restart(0);
  }

  restart(downSeconds: number) {
    vi.advanceTimersByTime(1000 * downSeconds);
    uptimeSeconds = 0;
    this.#tracker = new AlertTracker(new AlertTimerStore(this.directory));
  }

  /** Reads after a gap, and returns the state of the problem's alert. All other checks pass. */
  async read(problem: Problem, result: Result, gapSeconds: number) {
    vi.advanceTimersByTime(1000 * gapSeconds);
    uptimeSeconds += gapSeconds;
    const alerts = this.#tracker.update({
      problems: result === 'fail' ? [problem] : [],
      isUnknown: ({ check }) => result === 'unknown' && check.id === problem.check.id,
    });
    await setImmediate();
    return alerts.find(({ check }) => check.id === problem.check.id)?.state ?? 'none';
  }
}

const gap = fc.integer({ min: 1, max: 60 });
const histories = fc.array(
  fc.record({
    result: fc.constantFrom<Result>('fail', 'fail', 'fail', 'pass', 'unknown'),
    gaps: fc.array(gap, { minLength: 1, maxLength: 6 }),
    downSeconds: fc.option(fc.integer({ min: 1, max: 700 }), { freq: 2 }),
  }),
  { maxLength: 5 },
);
const delay = fc.integer({ min: 10, max: 300 });
const problemsOf = (...ids: string[]) =>
  fc.tuple(fc.constantFrom(...ids), delay).map(([id, seconds]) => create(id, seconds));
const ordinaryProblem = problemsOf(
  'PacemakerResourceDown',
  'CorosyncNodeWithoutQuorum',
  'CorosyncNodeMissing',
);
const anyProblem = fc.oneof(
  ordinaryProblem,
  problemsOf(
    'CorosyncSyncStuck',
    'CorosyncNodeUnresponsive',
    'PacemakerFailoverUnknown',
  ),
);

interface Run {
  readonly exporter: Exporter;
  readonly problem: Problem;
  /** A random number from 0 to 1, and a random gap between two reads. */
  readonly share: number;
  nextGap(): number;
  /** Reads until `seconds` after the first read. Returns each state, with the time since then. */
  keep(result: Result, seconds: number): Promise<{ state: string; after: number }[]>;
  /** Passes for so long that nothing of the history remains. */
  recover(): Promise<unknown>;
}

/** Declares a test of a promise, which starts at the end of a random history. */
function promise(
  title: string,
  problems: fc.Arbitrary<Problem>,
  verify: (run: Run) => Promise<void>,
) {
  const property = fc.property(
    problems,
    histories,
    fc.array(gap, { minLength: 7, maxLength: 7 }),
    fc.noBias(fc.integer({ min: 0, max: 100 })),
    async (problem, history, gaps, percent) => {
      const exporter = new Exporter();
      for (const step of history) {
        for (const each of step.gaps) await exporter.read(problem, step.result, each);
        if (step.downSeconds !== null) exporter.restart(step.downSeconds);
      }
      let count = 0;
      const nextGap = () => gaps[count++ % gaps.length] as number;
      const keep: Run['keep'] = async (result, seconds) => {
        const read = (gapSeconds: number) => exporter.read(problem, result, gapSeconds);
        const rows = [{ state: await read(nextGap()), after: 0 }];
        for (let after = 0; after < seconds;) {
          const gapSeconds = Math.min(nextGap(), seconds - after);
          after += gapSeconds;
          rows.push({ state: await read(gapSeconds), after });
        }
        return rows;
      };
      const recover = () => keep('pass', 90);
      await verify({ exporter, problem, share: percent / 100, nextGap, keep, recover });
      rmSync(exporter.directory, { recursive: true });
    },
  );
  test(
    title,
    () => fc.assert(property, { seed: 131, numRuns: scaleRuns(100) }),
    60_000,
  );
}

async function expectWholeDelay({ problem, keep }: Pick<Run, 'problem' | 'keep'>) {
  for (const { state, after } of await keep('fail', problem.forSeconds))
    expect(state).toBe(after < problem.forSeconds ? 'pending' : 'firing');
}

promise(
  'a check that fails for its whole delay fires, and keeps firing',
  anyProblem,
  async ({ problem, keep }) => {
    expect((await keep('fail', problem.forSeconds)).at(-1)?.state).toBe('firing');
    for (const { state } of await keep('fail', 120)) expect(state).toBe('firing');
  },
);

promise(
  'a passing check resolves at once, and stays resolved while it is unknown',
  anyProblem,
  async ({ keep }) => {
    for (const { state } of [
      ...(await keep('pass', 0)),
      ...(await keep('unknown', 60)),
    ])
      expect(state).toBe('none');
  },
);

describe('a new fault', () => {
  promise('is pending for its whole delay', anyProblem, async (run) => {
    await run.recover();
    await expectWholeDelay(run);
  });

  promise('also waits if another alert has just ended', anyProblem, async (run) => {
    await run.recover();
    const other = create('CorosyncDown');
    await run.exporter.read(other, 'fail', 1);
    expect(await run.exporter.read(other, 'fail', 30)).toBe('firing');
    await expectWholeDelay(run);
  });

  promise(
    'of a missing node fires at once only within 45 s of a lasting loss of quorum',
    fc.constant(create('CorosyncNodeWithoutQuorum')),
    async ({ exporter, problem, keep, nextGap, recover }) => {
      await recover();
      await keep('fail', problem.forSeconds);
      const gapSeconds = nextGap();
      expect(
        await exporter.read(create('CorosyncNodeMissing'), 'fail', gapSeconds),
      ).toBe(gapSeconds <= 45 ? 'firing' : 'pending');
    },
  );
});

describe('a check that passes between its failures', () => {
  /** Alternates between both results. Returns the state at the first failure after the delay. */
  async function flap({ exporter, problem, nextGap }: Run, periodSeconds: number) {
    let state = await exporter.read(problem, 'fail', nextGap());
    for (let after = 0; after < problem.forSeconds; after += periodSeconds) {
      const gapSeconds = Math.max(
        periodSeconds - 60,
        Math.min(nextGap(), periodSeconds - 1),
      );
      await exporter.read(problem, 'pass', gapSeconds);
      state = await exporter.read(problem, 'fail', periodSeconds - gapSeconds);
    }
    return state;
  }

  for (const [limitSeconds, problems] of [
    [90, ordinaryProblem],
    [33, problemsOf('CorosyncSyncStuck')],
  ] as const) {
    promise(
      `fires if they are up to ${limitSeconds} s apart`,
      problems,
      async (run) => {
        const periodSeconds =
          limitSeconds - Math.round(run.share ** 3 * (limitSeconds - 2));
        expect(await flap(run, periodSeconds)).toBe('firing');
      },
    );

    promise(`starts again after more than ${limitSeconds} s`, problems, async (run) => {
      await run.recover();
      const periodSeconds = limitSeconds + 1 + Math.round(run.share ** 3 * 29);
      expect(await flap(run, periodSeconds)).toBe('pending');
    });
  }

  promise(
    'starts again after one passing result, if the manual says so',
    problemsOf('CorosyncNodeUnresponsive', 'PacemakerFailoverUnknown'),
    async (run) => {
      await run.recover();
      await run.keep('fail', Math.round(run.share * (run.problem.forSeconds - 1)));
      await run.keep('pass', 0);
      await expectWholeDelay(run);
    },
  );
});

promise(
  'an unknown check keeps its state for five minutes, but a pending CorosyncNodeUnresponsive ends',
  anyProblem,
  async ({ exporter, problem, keep, nextGap, share }) => {
    const last = (await keep('fail', Math.round(2 * share * problem.forSeconds))).at(
      -1,
    );
    const isDropped =
      problem.check.id === 'CorosyncNodeUnresponsive' && last?.state === 'pending';
    for (let after = 0; after <= 300;) {
      const gapSeconds = nextGap();
      after += gapSeconds;
      expect(await exporter.read(problem, 'unknown', gapSeconds)).toBe(
        after > 300 || isDropped ? 'none' : last?.state,
      );
    }
  },
);

describe('after a restart of the exporter', () => {
  /** The last save is up to 30 s older than the last read. */
  const SAVE_AGE_SECONDS = 30;

  promise(
    'a fault of over two minutes continues its delay',
    anyProblem,
    async (run) => {
      const { exporter, problem, keep, share } = run;
      await keep('fail', 91 + SAVE_AGE_SECONDS);
      exporter.restart(Math.round(share * (599 - SAVE_AGE_SECONDS)));
      const rows = await keep('fail', Math.max(0, problem.forSeconds - 91));
      expect(rows.at(-1)?.state).toBe('firing');
    },
  );

  promise(
    'a fault that has just resumed keeps firing',
    ordinaryProblem,
    async (run) => {
      const { exporter, problem, keep } = run;
      await keep('fail', Math.max(91, problem.forSeconds));
      await exporter.read(problem, 'pass', 1);
      await exporter.read(problem, 'fail', 1);
      exporter.restart(1);
      expect(await exporter.read(problem, 'fail', 1)).toBe('firing');
    },
  );

  promise('a fault of up to 90 s starts again', anyProblem, async (run) => {
    await run.recover();
    await run.keep('fail', Math.round(run.share * 90));
    run.exporter.restart(1);
    await expectWholeDelay(run);
  });

  promise('any fault starts again after ten minutes', anyProblem, async (run) => {
    await run.keep('fail', 150);
    run.exporter.restart(600);
    await expectWholeDelay(run);
  });

  promise('a fault that had ended starts again', anyProblem, async (run) => {
    await run.keep('fail', 15 + run.nextGap() * 3);
    await run.keep('pass', Math.round(run.share ** 3 * 90));
    run.exporter.restart(run.nextGap());
    await expectWholeDelay(run);
  });
});

describe('CorosyncSyncStuck, if the exporter restarts right after the blocked time has reached 90 s', () => {
  /** Reads after 15 s. Corosync has been blocked for 80 % of `faultSeconds`. */
  function readBlocked(
    exporter: Exporter,
    syncing: boolean,
    faultSeconds: number,
    pauseSeconds = 2,
  ) {
    const recentBlockedTime = {
      seconds: 0.8 * faultSeconds,
      streakSeconds: 0.8 * faultSeconds,
      pauseSeconds,
    };
    const state = {
      ...buildCluster(),
      syncing,
      recentBlockedTime,
      isBlockedTimeComplete: true,
    };
    const [problem] = findProblems(state, 'CorosyncSyncStuck');
    const anyResult = findProblems({ ...state, syncing: true }, 'CorosyncSyncStuck')[0];
    return exporter.read(problem ?? anyResult, problem ? 'fail' : 'pass', 15);
  }

  async function restartAfterPage() {
    const exporter = new Exporter();
    // This read saves an empty file, and the next regular save is 30 s later.
    await readBlocked(exporter, false, 0);
    await readBlocked(exporter, false, 0);
    expect(await readBlocked(exporter, false, 115)).toBe('firing');
    exporter.restart(2);
    return exporter;
  }

  test('fires during each further change, without a new delay', async () => {
    const exporter = await restartAfterPage();
    for (let read = 1; read <= 7; read++) {
      const isChanging = read % 2 === 1;
      expect(await readBlocked(exporter, isChanging, 15 * read)).toBe(
        isChanging ? 'firing' : 'none',
      );
    }
  });

  test('is not restored if the fault was over before the restart', async () => {
    const exporter = new Exporter();
    for (const pauseSeconds of [0, 15, 30, 45])
      expect(await readBlocked(exporter, false, 125, pauseSeconds)).toBe('firing');
    exporter.restart(120);
    expect(await readBlocked(exporter, true, 4)).toBe('pending');
  });
});
