import { createRequire } from 'node:module';

/** The exporter's version, from package.json. */
export const { version } = createRequire(import.meta.url)(
  'corosync-exporter/package.json',
) as { version: string };
