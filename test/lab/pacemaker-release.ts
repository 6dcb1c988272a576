import { execFileSync } from 'node:child_process';

const version = execFileSync('pacemakerd', ['--version'], { encoding: 'utf8' });

/** Whether the installed Pacemaker is version 2.0, which lacks the newer role names. */
export const isPacemaker20: boolean = version.startsWith('Pacemaker 2.0.');

/** Rewrites a CIB or a command to the schema and role names of the installed Pacemaker. */
export function adaptToInstalledPacemaker(text: string): string {
  if (!isPacemaker20) return text;
  return text
    .replace('"pacemaker-3.7"', '"pacemaker-3.5"')
    .replace('crm_feature_set="3.16.0"', 'crm_feature_set="3.6.1"')
    .replaceAll('"Promoted"', '"Master"')
    .replaceAll('"Unpromoted"', '"Slave"')
    .replace('--promoted', '--master');
}
