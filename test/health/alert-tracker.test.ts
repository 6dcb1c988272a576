import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { anything, assert, property } from 'fast-check';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { PacemakerFailoverUnknown } from '../../exporter/collectors/pacemaker/checks/services.ts';
import { parseAlertTimerFile } from '../../exporter/formats/timer-file.ts';
import {
  dropProblemsBeyondAlertLimit,
  findAlertLimitProblems,
} from '../../exporter/health/alert-limit.ts';
import { AlertTimerStore } from '../../exporter/health/alert-store.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import type { CheckDefinition } from '../../exporter/model/check.ts';
import { createProblem, type Problem } from '../../exporter/model/problem.ts';
import { log } from '../../exporter/util/log.ts';
import { tempDir } from '../support/temp-dir.ts';

vi.mock('node:fs/promises', async (importOriginal) => {
  const fs = await importOriginal<typeof import('node:fs/promises')>();
  return { ...fs, writeFile: vi.fn(fs.writeFile) };
});

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }));
afterEach(() => void vi.useRealTimers());

const check: CheckDefinition = {
  id: 'WebDown',
  severity: 'critical',
  pendingSeverity: 'warning',
  forSeconds: 120,
  labels: ['resource'],
  summary: '{resource} is down',
  impact: 'Clients cannot use it.',
  rebootRefusal: { kind: 'none', because: 'It is a test.' },
};
const down = createProblem(check, { resource: 'web' }, { command: 'true' });

/** Evaluates every 10 seconds, and returns the state of the alert after each evaluation. */
function run(
  tracker: AlertTracker,
  result: Problem | 'passing' | 'unknown',
  seconds: number,
) {
  return Array.from({ length: seconds / 10 }, () => {
    const [alert] = tracker.update({
      problems: typeof result === 'string' ? [] : [result],
      isUnknown: () => result === 'unknown',
    });
    vi.advanceTimersByTime(10_000);
    return alert?.state ?? 'inactive';
  });
}

const times = (count: number, state: string) => Array(count).fill(state);

test('a failing check is pending for its delay, then fires, and resolves as soon as it passes', () => {
  const tracker = new AlertTracker();
  expect(run(tracker, down, 140)).toEqual([
    ...times(12, 'pending'),
    ...times(2, 'firing'),
  ]);
  expect(run(tracker, 'passing', 10)).toEqual(['inactive']);
});

test('an alert has its pending severity until it fires', () => {
  const tracker = new AlertTracker();
  const update = () => tracker.update({ problems: [down], isUnknown: () => false });
  expect(update()).toMatchObject([{ severity: 'warning', activeSeconds: 0 }]);
  run(tracker, down, 120);
  expect(update()).toMatchObject([{ severity: 'critical', activeSeconds: 120 }]);
});

test('an informational problem is never an alert', () => {
  expect(run(new AlertTracker(), { ...down, forSeconds: Infinity }, 20)).toEqual(
    times(2, 'inactive'),
  );
});

test('a pending timer survives a gap of 90 seconds, but not a longer one', () => {
  for (const [gap, state] of [
    [80, 'firing'],
    [90, 'pending'],
  ] as const) {
    const tracker = new AlertTracker();
    run(tracker, down, 60);
    run(tracker, 'passing', gap);
    expect(run(tracker, down, 10)).toEqual([state]);
  }
});

test('a check that fails again soon after it resolved fires without delay', () => {
  const tracker = new AlertTracker();
  run(tracker, down, 200);
  run(tracker, 'passing', 60);
  expect(run(tracker, down, 10)).toEqual(['firing']);
});

test('a check that ignores flapping starts its delay again after each pass', () => {
  const tracker = new AlertTracker();
  const brief = { ...down, check: { ...check, ignoresFlapping: true } };
  run(tracker, brief, 200);
  run(tracker, 'passing', 10);
  expect(run(tracker, brief, 100)).toEqual(times(10, 'pending'));
  run(tracker, 'unknown', 60);
  expect(run(tracker, brief, 10)).toEqual(['pending']);
});

test('an unknown check keeps a firing alert for five minutes', () => {
  const tracker = new AlertTracker();
  run(tracker, down, 200);
  expect(run(tracker, 'unknown', 320)).toEqual([
    ...times(30, 'firing'),
    ...times(2, 'inactive'),
  ]);
});

test('an unknown check keeps a pending alert pending, and a long hold pauses its timer', () => {
  const tracker = new AlertTracker();
  run(tracker, down, 70);
  expect(run(tracker, 'unknown', 200)).toEqual(times(20, 'pending'));
  expect(run(tracker, down, 70)).toEqual([...times(6, 'pending'), 'firing']);
});

test('a firing alert keeps firing when its delay changes', () => {
  const tracker = new AlertTracker();
  run(tracker, down, 200);
  for (const forSeconds of [150, 60])
    expect(run(tracker, { ...down, forSeconds }, 10)).toEqual(['firing']);
});

test('a resolved alert does not return when its check becomes unknown', () => {
  const tracker = new AlertTracker();
  run(tracker, down, 200);
  run(tracker, 'passing', 10);
  expect(run(tracker, 'unknown', 10)).toEqual(['inactive']);
});

test('time under a long delay does not count once the delay is short again', () => {
  const tracker = new AlertTracker();
  run(tracker, { ...down, forSeconds: 3600 }, 3000);
  expect(run(tracker, down, 130)).toEqual([...times(12, 'pending'), 'firing']);
});

test('a firing alert that ignores flapping is kept while its check is unknown', () => {
  const tracker = new AlertTracker();
  run(tracker, { ...down, check: { ...check, ignoresFlapping: true } }, 200);
  expect(run(tracker, 'unknown', 20)).toEqual(times(2, 'firing'));
});

test('an alert is marked as held only while its check is unknown', () => {
  const tracker = new AlertTracker();
  const isHeld = (...problems: Problem[]) =>
    tracker.update({ problems, isUnknown: () => true }).map((each) => each.isHeld);
  expect(isHeld(down, { ...down })).toEqual([false]);
  expect(isHeld({ ...down, forSeconds: 60 })).toEqual([false]);
  expect(isHeld()).toEqual([true]);
});

test.each<[string, [Problem | 'passing', number][], string]>([
  [
    'it has passed for two minutes',
    [
      [down, 200],
      ['passing', 120],
      [down, 10],
    ],
    'pending',
  ],
  [
    'it returns at once with another delay',
    [
      [down, 200],
      ['passing', 10],
      [{ ...down, forSeconds: 150 }, 10],
    ],
    'pending',
  ],
  [
    'its delay becomes longer',
    [
      [down, 100],
      [{ ...down, forSeconds: 150 }, 60],
    ],
    'firing',
  ],
  [
    'its long delay has been short for a while',
    [
      [{ ...down, forSeconds: 3600 }, 10],
      [{ ...down, forSeconds: 20 }, 40],
      [{ ...down, forSeconds: 3600 }, 20],
    ],
    'firing',
  ],
])('the state of an alert after %s', (_, steps, state) => {
  const tracker = new AlertTracker();
  const states = steps.flatMap(([result, seconds]) => run(tracker, result, seconds));
  expect(states.at(-1)).toBe(state);
});

describe('a check that takes over from another', () => {
  const successor = {
    ...down,
    check: { ...check, id: 'Next', takesOverFrom: check.id },
  };
  const unrelated = { ...down, check: { ...check, id: 'Other' } };

  test.each([
    ['has just been firing', down, 200, 30, successor, 'firing'],
    ['ended a minute ago', down, 200, 50, successor, 'pending'],
    ['was only pending', down, 60, 0, successor, 'pending'],
    ['is not the one that fired', unrelated, 200, 0, successor, 'pending'],
    [
      'has just been firing, but the operator has set a delay',
      down,
      200,
      0,
      { ...successor, forSeconds: 3600 },
      'pending',
    ],
  ])('if that %s', (_, earlier, seconds, gapSeconds, problem, state) => {
    const tracker = new AlertTracker();
    run(tracker, earlier, seconds);
    run(tracker, 'passing', gapSeconds);
    expect(run(tracker, problem, 10)).toEqual([state]);
  });
});

describe('the limit on the number of alerts', () => {
  const create = (count: number, fields: Partial<Problem> = {}): Problem[] =>
    Array.from({ length: count }, (_, i) => ({
      ...down,
      labels: { resource: `r${i}` },
      ...fields,
    }));
  const other = { check: { ...check, id: 'Other' } };

  test.each([
    ['6,000 problems', create(6_000), 6_000, false],
    [
      '6,000 problems and a note',
      [...create(6_000), ...create(1, { ...other, forSeconds: Infinity })],
      6_000,
      false,
    ],
    [
      '6,000 problems and those of another check',
      [...create(6_000), ...create(1_000, other)],
      2_000,
      true,
    ],
  ])('with %s', (_, problems, count, isReported) => {
    expect(
      dropProblemsBeyondAlertLimit(problems).filter(
        ({ forSeconds }) => forSeconds < Infinity,
      ),
    ).toHaveLength(count);
    expect(
      findAlertLimitProblems({} as never, problems).map(({ cause }) => cause),
    ).toEqual(
      isReported ? [expect.stringContaining('each of WebDown have an alert')] : [],
    );
  });
});

describe('after a restart of the exporter', () => {
  /** Returns a state directory in which the problem has been active for this long. */
  async function saveTimers(problem: Problem, seconds: number) {
    const directory = mkdtempSync(join(tempDir, 'timers-'));
    vi.advanceTimersByTime(60_000);
    new AlertTimerStore(directory).save(() => [{ problem, activeSeconds: seconds }]);
    await expect.poll(() => existsSync(join(directory, 'problems'))).toBe(true);
    return directory;
  }
  const restart = (directory: string) =>
    new AlertTracker(new AlertTimerStore(directory));

  test('the tracker has saved its timers, and continues them', async () => {
    const directory = mkdtempSync(join(tempDir, 'timers-'));
    vi.advanceTimersByTime(3_600_000);
    const startedAt = performance.now() / 1000;
    const tracker = restart(directory);
    const readSavedSeconds = () => {
      run(tracker, down, 40);
      const text = readFileSync(join(directory, 'problems'), 'utf8');
      return parseAlertTimerFile(text)[0]?.activeSeconds;
    };
    await expect.poll(readSavedSeconds).toBeGreaterThan(120);
    expect(readSavedSeconds()).toBeLessThan(performance.now() / 1000 - startedAt);
    expect(run(restart(directory), down, 10)).toEqual(['firing']);
  });

  test('the file is emptied once, and not written again until a problem begins', async () => {
    const directory = await saveTimers(down, 600);
    const file = join(directory, 'problems');
    const tracker = restart(directory);
    const countSavedTimers = (result: Problem | 'passing') => {
      run(tracker, result, 40);
      return parseAlertTimerFile(readFileSync(file, 'utf8')).length;
    };
    const options = { interval: 5 };
    await expect.poll(() => countSavedTimers('passing'), options).toBe(0);
    vi.mocked(writeFile).mockClear();
    for (let i = 0; i < 5; i += 1) {
      await setTimeout(2);
      run(tracker, 'passing', 40);
    }
    expect(writeFile).not.toHaveBeenCalled();
    await expect.poll(() => countSavedTimers(down), options).toBe(1);
    await expect.poll(() => countSavedTimers('passing'), options).toBe(0);
  });

  test.each([
    ['pending continues', 120, 100, 0, 'firing'],
    ['firing under a longer delay continues', 300, 300, 0, 'firing'],
    ['gone for two minutes starts again', 120, 600, 120, 'pending'],
  ])('a timer that was %s', async (_, forSeconds, seconds, goneSeconds, state) => {
    const tracker = restart(await saveTimers({ ...down, forSeconds }, seconds));
    run(tracker, 'passing', goneSeconds);
    expect(run(tracker, down, 30).at(-1)).toBe(state);
  });

  test('a problem that is gone raises no alert', async () => {
    expect(run(restart(await saveTimers(down, 600)), 'unknown', 10)).toEqual([
      'inactive',
    ]);
  });

  test('a timer starts again if it was young, deferred, or saved over ten minutes ago', async () => {
    const stale = await saveTimers(down, 600);
    const savedAt = Date.now() / 1000 - 601;
    utimesSync(join(stale, 'problems'), savedAt, savedAt);
    const young = await saveTimers(down, 80);
    const deferred = await saveTimers({ ...down, forSeconds: 3600 }, 600);
    for (const directory of [stale, young, deferred])
      expect(run(restart(directory), down, 120)).toEqual(times(12, 'pending'));
  });

  test.each([
    '{',
    '{}',
    '[1]',
    '[[null, 500]]',
    '[{"check":"Down","labels":{"resource":"web"},"activeSeconds":"x"}]',
  ])('a damaged timer file is ignored: %s', (text) => {
    vi.spyOn(log, 'warn').mockReturnValue();
    const directory = mkdtempSync(join(tempDir, 'timers-'));
    writeFileSync(join(directory, 'problems'), text);
    expect(run(restart(directory), down, 10)).toEqual(['pending']);
  });

  test.each([
    ['cut off', '[{"check":"a","la'],
    ['too large', `[${' '.repeat(8 * 2 ** 20)}]`],
  ])('a timer file that is %s is set aside', (_, text) => {
    vi.spyOn(log, 'warn').mockReturnValue();
    const directory = mkdtempSync(join(tempDir, 'timers-'));
    writeFileSync(join(directory, 'problems'), text);
    restart(directory);
    expect(readdirSync(directory)).toEqual(['problems.damaged']);
  });

  test('a timer of another form starts again, and its file does not count as damaged', () => {
    const warn = vi.spyOn(log, 'warn').mockClear();
    const directory = mkdtempSync(join(tempDir, 'timers-'));
    writeFileSync(
      join(directory, 'problems'),
      '[[{"about":"web","what":"is down"},500]]',
    );
    expect(run(restart(directory), down, 10)).toEqual(['pending']);
    expect(warn).not.toHaveBeenCalled();
  });

  test('any JSON array yields only well-formed timers', async () => {
    const yieldsNumbers = (problem: unknown, age: unknown) =>
      parseAlertTimerFile(
        JSON.stringify([
          problem,
          [problem, age],
          { check: 'a', labels: problem, forSeconds: problem, activeSeconds: age },
        ]),
      ).every(({ activeSeconds, forSeconds }) =>
        Number.isFinite(activeSeconds + 0 * forSeconds),
      );
    await assert(property(anything(), anything(), yieldsNumbers), { seed: 62 });
  });
});

test('the gaps between predictions do not add up, but a prediction that keeps failing fires', () => {
  const tracker = new AlertTracker();
  const unknown = createProblem(
    PacemakerFailoverUnknown,
    { resource: 'web' },
    { command: 'true' },
  );
  for (let crash = 0; crash < 200; crash++) {
    expect(run(tracker, unknown, 10)).toEqual(['pending']);
    run(tracker, 'passing', 10);
  }
  run(tracker, unknown, 1800);
  run(tracker, 'unknown', 30);
  expect(run(tracker, unknown, 1800).at(-1)).toBe('firing');
});
