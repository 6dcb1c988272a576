import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { beforeAll, expect, test } from 'vitest';
import { decideReboot } from '../../../exporter/health/reboot-blockers.ts';
import type { ClusterState } from '../../../exporter/health/state.ts';
import { VotequorumFlag } from '../../../src/index.ts';
import { answer, next, start } from '../../helpers/drbd-status.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { check, proc, since } from './states.ts';

// What real kernels with DRBD 8.4.11 and 9.2.17 have answered on each node. The files
// samples-*.txt have what the exporter makes of it: read each change of them.

interface Sample {
  readonly situation: string;
  readonly node: number;
  /** /proc/drbd */
  readonly module: string;
  /** drbdsetup status --json, which only DRBD 9 has. */
  readonly status: string;
}

const samples: Record<string, readonly Sample[]> = JSON.parse(
  `${gunzipSync(readFileSync('test/collectors/drbd/samples.json.gz'))}`,
);

const volumes = `data role:Primary
  volume:0 minor:0 size:24536
web role:Primary
  volume:0 minor:10 size:16344
  volume:1 minor:11 size:16344`;
const settings = 'resource "data" {\n    quorum majority;\n}';
const flags = VotequorumFlag.VOTEQUORUM_INFO_TWONODE;
const json = join(tempDir, 'status.json');
beforeAll(() =>
  answer(`case $2 in
    --json) cat ${json} ;;
    --verbose) echo '${volumes}' ;;
    *) echo '${settings}' ;;
  esac`),
);

/** Problems with the same date share a line. */
const withOneDate = (state: ClusterState): ClusterState => ({
  ...state,
  drbd: JSON.parse(JSON.stringify(state.drbd), (key, value) =>
    key === 'since' ? 1000 * since : value,
  ),
});

test.each([
  ['8.4', { nodes: 2, needed: 1, flags }],
  ['9', { nodes: 3 }],
])(
  'what a real DRBD %s has answered',
  async (version, options) => {
    const nodes = ['node1', 'node2', 'node3'].slice(0, options.nodes);
    const said = [];
    for (const { situation, node, module, status } of samples[version] ?? []) {
      writeFileSync(json, status);
      writeFileSync(proc, module);
      if (said.length === 0) start();
      const state = withOneDate(await next({ ...options, localId: node }));
      const free = nodes.filter((name) => decideReboot(state, name).yes);
      const [title, ...lines] = check(state).output.split('\n');
      said.push(
        `${situation} on node${node}: ${title?.split(' ')[0]}, may reboot: ${free.join(' ') || 'none'}`,
        ...lines.map((line) => `  ${line}`),
      );
    }
    await expect(`${said.join('\n')}\n`).toMatchFileSnapshot(`samples-${version}.txt`);
  },
  300_000,
);
