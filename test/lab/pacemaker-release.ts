import { execFileSync } from 'node:child_process';

const version = execFileSync('pacemakerd', ['--version'], { encoding: 'utf8' });

export const isPacemaker20 = version.startsWith('Pacemaker 2.0.');

/** A configuration or a command, in the words that the installed Pacemaker knows. */
export function translated(text: string): string {
  if (!isPacemaker20) return text;
  return text
    .replace('"pacemaker-3.7"', '"pacemaker-3.5"')
    .replace('crm_feature_set="3.16.0"', 'crm_feature_set="3.6.1"')
    .replaceAll('"Promoted"', '"Master"')
    .replaceAll('"Unpromoted"', '"Slave"')
    .replace('--promoted', '--master');
}
