import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { askUntilDecided } from '../../exporter/cli/may-reboot/progress.ts';

const WAITING = { yes: false, reason: 'Not yet.', progress: 'Pacemaker is simulating' };

/** Makes sleeping advance the clock at once, and returns the lines on stderr. */
function skipTime(): string[] {
  let now = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => now);
  vi.spyOn(timers, 'setTimeout').mockImplementation(async (ms = 0) => {
    now += ms;
  });
  syncBuiltinESMExports();
  const lines: string[] = [];
  vi.spyOn(process.stderr, 'write').mockImplementation(
    (text) => lines.push(`${text}`) > 0,
  );
  return lines;
}

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

test('the command shows the progress of a simulation, and returns its result', async () => {
  const lines = skipTime();
  const approval = { yes: true, reason: 'node1 may reboot.' };
  const answers = [WAITING, WAITING];
  expect(await askUntilDecided(async () => answers.shift() ?? approval)).toBe(approval);
  expect(lines).toEqual([
    'Waiting (0 s): Pacemaker is simulating.\n',
    'Waiting (1 s): Pacemaker is simulating.\n',
  ]);
});

test('the command gives up after five minutes', async () => {
  skipTime();
  expect(await askUntilDecided(async () => WAITING)).toBe(WAITING);
  expect(Math.floor(performance.now() / 60_000)).toBe(5);
});
