import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { AlertTimerStore } from '../../exporter/health/alert-store.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import { decideReboot } from '../support/reboot.ts';
import { buildCluster } from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';

test.each([40, 200])(
  'a saved alert of %i s about an unstable link makes the reboots unknown',
  (activeSeconds) => {
    const directory = mkdtempSync(join(tempDir, 'state-'));
    const timer = {
      check: 'CorosyncNetworkTrouble',
      labels: {},
      forSeconds: 0,
      activeSeconds,
    };
    writeFileSync(join(directory, 'problems'), JSON.stringify([timer]));
    const { beforeRestart } = new AlertTracker(new AlertTimerStore(directory));
    expect(decideReboot({ ...buildCluster(), beforeRestart })).toMatchObject({
      verdict: 'unknown',
      code: 'LinksNotYetMeasured',
    });
  },
);
