import { createRequire } from 'node:module';
import { dirname } from 'node:path';

const require = createRequire(import.meta.url);
const MANIFEST_PATH = require.resolve('corosync-exporter/package.json');
const manifest = require(MANIFEST_PATH) as {
  version: string;
  homepage: string;
};

/** The directory in which the package is installed. */
export const PACKAGE_DIRECTORY: string = dirname(MANIFEST_PATH);

/** The exporter's version, from package.json. */
export const version: string = manifest.version;

/** The public address of the directory docs/, below the homepage in package.json. */
export const DOCS_URL = `${manifest.homepage}/blob/main/docs`;
