import { createRequire } from 'node:module';

/** Loads or resolves a package of this directory's package.json. `test/setup` installs them. */
export const requireUiTool: NodeJS.Require = createRequire(import.meta.url);
