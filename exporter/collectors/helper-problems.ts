import type { Problem } from '../model/problem.ts';
import { warning } from '../model/transitional.ts';
import { sh } from '../util/shell.ts';

/**
 * People with containers copy the programs that write for the exporter to the host, and
 * can forget one.
 */
export const oldHelper = (program: string, unit: string): Problem =>
  warning(program, 'is older than this exporter', {
    why: `so something is not known. Install the same version, then restart ${unit}`,
    command: sh`systemctl cat ${unit}`,
    needed: 'all',
  });
