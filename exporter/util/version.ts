import { createRequire } from 'node:module';

const manifest = createRequire(import.meta.url)('corosync-exporter/package.json') as {
  version: string;
  homepage: string;
};

/** The exporter's version, from package.json. */
export const version: string = manifest.version;

/** The public address of the directory docs/, below the homepage in package.json. */
export const DOCS_URL = `${manifest.homepage}/blob/main/docs`;
