import { getReleasedFilePath, type PastRelease } from './releases.ts';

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
  return {
    rules: [getReleasedFilePath(release, 'alerts.yml')],
    alertmanager: getReleasedFilePath(release, 'alertmanager.yml'),
  };
}
