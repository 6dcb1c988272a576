import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { AlertTimerStore } from '../../exporter/health/alert-store.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import { decideReboot } from '../support/reboot.ts';
import { buildCluster } from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';

function saveLinkAlert(activeSeconds) {
  const directory = mkdtempSync(join(tempDir, 'state-'));
  const timer = {
    check: 'CorosyncNetworkTrouble',
    labels: {},
    forSeconds: 0,
    activeSeconds,
  };
  writeFileSync(join(directory, 'problems'), JSON.stringify([timer]));
  return directory;
}

const restart = (directory) => new AlertTracker(new AlertTimerStore(directory));
const decide = ({ beforeRestart }) =>
  decideReboot({ ...buildCluster(), beforeRestart });
const UNMEASURED = { verdict: 'unknown', code: 'LinksNotYetMeasured' };

test.each([40, 200])(
  'a saved alert of %i s about an unstable link makes the reboots unknown',
  (activeSeconds) => {
    expect(decide(restart(saveLinkAlert(activeSeconds)))).toMatchObject(UNMEASURED);
  },
);

test.each([
  [40, UNMEASURED],
  [590, UNMEASURED],
  [600, { yes: true }],
])('a second restart %i s after the first answers %o', async (seconds, answer) => {
  const directory = saveLinkAlert(200);
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const first = restart(directory);
  clock.mockReturnValue(seconds * 1000);
  first.update({ problems: [], isUnknown: () => false });
  await expect
    .poll(() => readFileSync(join(directory, 'problems'), 'utf8'))
    .not.toContain('200');
  expect(decide(restart(directory))).toMatchObject(answer);
});
