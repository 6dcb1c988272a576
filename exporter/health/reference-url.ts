import { createRequire } from 'node:module';

const { homepage } = createRequire(import.meta.url)(
  'corosync-exporter/package.json',
) as { homepage: string };

/** Returns the public address of a health check's entry in the alert reference. */
export const getAlertReferenceUrl = (checkId: string): string =>
  `${homepage}/blob/main/docs/alerts.md#${checkId.toLowerCase()}`;
