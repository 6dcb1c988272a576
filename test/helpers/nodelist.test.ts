import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'vitest';
import { pythonTest } from '../support/python.ts';
import { tempDir } from '../support/temp-dir.ts';

// The script stands in for `corosync-cmapctl -g KEY...`, which ends at the first key that it
// cannot get. nodelist.system.test.ts uses the real program.
const CMAPCTL = `#!/bin/sh
[ "$1" = -g ] && shift || exit 2
for key; do
  case " $CMAP " in
    *" $key="*) value=\${CMAP#*"$key="}; value=\${value%% *} ;;
    *) value=CS_ERR_NOT_EXIST ;;
  esac
  case $value in CS_ERR_*) echo "Can't get key $key. Error $value" >&2; exit 1 ;; esac
  echo "$key (u32) = $value"
done
`;
writeFileSync(join(tempDir, 'corosync-cmapctl'), CMAPCTL, { mode: 0o755 });

const PRINT_IDS = `
from pacemaker_status.prediction import read_corosync_node_ids
print(*sorted(read_corosync_node_ids()), end='')`;

const IDS = '0.nodeid=1 0.ring0_addr=a 1.nodeid=20 1.ring0_addr=b';

// The prediction removes each node that is not in the list, so a partial list is worse than none.
pythonTest.each([
  ['all IDs', IDS, '1 20'],
  ['no ID if a node has none', `${IDS} 2.ring0_addr=c 3.nodeid=4`, ''],
  ['no ID if Corosync fails in between', `${IDS} 2.nodeid=CS_ERR_TRY_AGAIN`, ''],
  [
    'no ID if it is unknown whether the list ends',
    `${IDS} 2.ring0_addr=CS_ERR_LIBRARY`,
    '',
  ],
])('the Pacemaker helper reads %s', (_, entries, stdout) => {
  const env = {
    PATH: `${tempDir}:${process.env.PATH}`,
    PYTHONPATH: resolve('helpers'),
    CMAP: entries.replace(/\S+/g, 'nodelist.node.$&'),
  };
  const result = spawnSync('python3', ['-B', '-c', PRINT_IDS], {
    cwd: tempDir,
    env,
    encoding: 'utf8',
  });
  expect(result).toMatchObject({ status: 0, stdout });
  expect(result.stderr.includes('read the nodelist')).toBe(entries.includes('CS_ERR'));
});
