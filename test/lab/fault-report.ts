import { appendFileSync } from 'node:fs';

/**
 * Records a row for docs/reports/faults.md: the injected fault, what the exporter showed,
 * and how it recovered. It does nothing unless the test runs under `npm run faults`.
 */
export function recordFaultReportRow(
  fault: string,
  observed: string,
  recovery: string,
): void {
  const { FAULTS } = process.env;
  if (FAULTS !== undefined)
    appendFileSync(FAULTS, `${JSON.stringify([fault, observed, recovery])}\n`);
}

/** Formats the time since a value of performance.now(), such as "1.2 s". */
export const formatElapsedSeconds = (startMs: number): string =>
  `${((performance.now() - startMs) / 1000).toFixed(1)} s`;
