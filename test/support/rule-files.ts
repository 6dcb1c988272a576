import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { PastRelease } from './releases.ts';

const RELEASED = 'test/contracts/released-rules';

/** The alert rules that operators load into Prometheus. */
export const ruleFiles = ['config/alerts.yml'];

/** The paths of the rules and the Alertmanager configuration that a release has shipped. */
interface AlertingFiles {
  readonly rules: readonly string[];
  readonly alertmanager: string;
}

/** Finds the alerting files of the working tree, or the stored copies of a release. */
export function findAlertingFiles(release: 'current' | PastRelease): AlertingFiles {
  if (release === 'current')
    return { rules: ruleFiles, alertmanager: 'config/alertmanager.yml' };
  const directory = join(RELEASED, release);
  const alertmanager = join(directory, 'alertmanager.yml');
  // The packages still ship these rules, so they need no copy.
  if (release === '0.6.0')
    return { rules: ['config/legacy-alerts-0.6.0.yml'], alertmanager };
  const rules = readdirSync(directory)
    .filter((name) => name.startsWith('alerts'))
    .map((name) => join(directory, name));
  return { rules, alertmanager };
}
