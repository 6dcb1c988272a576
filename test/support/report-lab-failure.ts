import { beforeEach } from 'vitest';
import { LabLogs } from '../lab/lab-logs.ts';

// Runs before each system test file. A test that fails prints the logs of its clusters.

/** The clusters that were still running after a test had failed. Their state is unknown. */
let suspectLabs: LabLogs[] = [];

beforeEach(({ onTestFailed, skip, task }) => {
  // Each further test would only wait until its own timeout. Concurrent tests share no cluster.
  skip(
    !task.concurrent && suspectLabs.some(({ isClosed }) => !isClosed),
    'an earlier test has failed on the same cluster',
  );
  if (!task.concurrent) LabLogs.forgetClosed();
  onTestFailed(() => {
    const labs = LabLogs.list();
    for (const logs of labs) console.error(logs.format());
    suspectLabs = labs;
  });
});
