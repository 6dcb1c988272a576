const UNIT_MS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 7 * 86_400_000,
  y: 365 * 86_400_000,
};

/**
 * Parses a duration in the syntax of Prometheus, such as `1h30m` or `0`, into milliseconds.
 * Fractions are accepted too. Returns NaN if the text is not a duration.
 */
export function parseDurationMs(text: string): number {
  if (text === '0') return 0;
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(ms|[smhdwy])/gy)];
  if (text === '' || parts.map(([part]) => part).join('') !== text) return Number.NaN;
  return parts.reduce(
    (sum, [, amount, unit = '']) =>
      sum + Number(amount) * (UNIT_MS[unit] ?? Number.NaN),
    0,
  );
}
