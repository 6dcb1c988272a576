import { DOCS_URL } from '../util/version.ts';

/** Returns the public address of a health check's or an alert's entry in the alert reference. */
export const getAlertReferenceUrl = (checkId: string): string =>
  `${DOCS_URL}/alerts.md#${checkId.toLowerCase()}`;
