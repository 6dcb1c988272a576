import { readdirSync } from 'node:fs';
import { join } from 'node:path';

const alertsIn = (folder: string) =>
  readdirSync(folder)
    .filter((name) => /^alerts.*\.yml$/.test(name))
    .map((name) => join(folder, name));

/** The files with alerts that operators copy. */
export const ruleFiles = alertsIn('config');
/** Those of 0.5.0. They still work, with the metrics that they use. */
export const releasedRules = alertsIn('test/contracts/released-rules/0.5.0');
