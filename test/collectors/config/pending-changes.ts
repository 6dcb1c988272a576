import type { Exporter } from '../../lab/exporter.ts';

/** Returns the keys in which an exporter finds its node's corosync.conf unapplied, sorted. */
export async function readPendingChanges(exporter: Exporter): Promise<string[]> {
  const { checks } = JSON.parse((await exporter.scrape('/api/v1/status')).body);
  const { cause } =
    checks.find(
      ({ id, subjects }) =>
        id === 'CorosyncConfigNotLoaded' &&
        subjects.some(({ node }) => node === `node${exporter.nodeid}`),
    ) ?? {};
  return (
    cause
      ?.replace(/^the file differs .*? in /, '')
      .split(/, | and /)
      .sort() ?? []
  );
}
