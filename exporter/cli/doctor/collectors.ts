import { CorosyncExporterCollectorFailed } from '../../health/checks.ts';
import { sendControlRequest } from '../control-socket.ts';
import type { DoctorTestResult } from './findings.ts';

/** Reports the collectors that fail in the running exporter. `doctor`'s own connections can still work. */
export async function checkRunningCollectors(
  stateDirectory: string,
): Promise<readonly DoctorTestResult[]> {
  // With `metrics-only`, there is no control socket.
  const status = await sendControlRequest(stateDirectory, 'status').catch(
    () => undefined,
  );
  return (status?.checks ?? [])
    .filter(({ id }) => id === CorosyncExporterCollectorFailed.id)
    .map(({ id, summary, cause, command }) => ({
      level: 'FAIL',
      text: `${id}: ${summary}`,
      details: [`Cause: ${cause}.`, `Next step: ${command}`],
    }));
}
