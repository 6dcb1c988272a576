import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { beforeAll, expect, test } from 'vitest';
import { groupProblemsIntoMessages } from '../../../exporter/health/messages.ts';
import type { ClusterState } from '../../../exporter/health/state.ts';
import { needsOperatorAction } from '../../../exporter/model/problem.ts';
import { VotequorumFlag } from '../../../src/index.ts';
import {
  setDrbdsetupScript,
  startDrbdHelper,
  waitForNextState,
} from '../../helpers/drbd-status.ts';
import { evaluate } from '../../support/evaluate.ts';
import { tempDir } from '../../support/temp-dir.ts';
import {
  formatRebootableNodes,
  listDrbdProblems,
  procDrbdFile,
  runCheckNow,
  STALE_SINCE,
} from './states.ts';

// samples.json.gz holds the output of real kernels with DRBD 8.4.11 and 9.2.17, for each node.
// samples-*.txt are snapshots of the exporter's results: review every change to them.

interface Sample {
  readonly situation: string;
  readonly node: number;
  /** The content of /proc/drbd. */
  readonly module: string;
  /** The output of `drbdsetup status --json`, which only DRBD 9 supports. */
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
  setDrbdsetupScript(`case $2 in
    --json) cat ${json} ;;
    --verbose) echo '${volumes}' ;;
    *) echo '${settings}' ;;
  esac`),
);

/** The helper reads the file all the time, and must never find it empty. */
function replaceFile(path: string, text: string): void {
  writeFileSync(`${path}.new`, text);
  renameSync(`${path}.new`, path);
}

/** Replaces the times, which depend on when the test runs. */
const withFixedTimes = (state: ClusterState): ClusterState =>
  evaluate({
    ...state,
    drbd: JSON.parse(JSON.stringify(state.drbd), (key, value) =>
      key === 'staleSinceMs' ? 1000 * STALE_SINCE : value,
    ),
  });

test.each([
  ['8.4', { nodes: 2, needed: 1, flags }],
  ['9', { nodes: 3 }],
])(
  'the recorded output of DRBD %s gives the reviewed results',
  async (version, options) => {
    const lines = [];
    for (const { situation, node, module, status } of samples[version] ?? []) {
      replaceFile(json, status);
      replaceFile(procDrbdFile, module);
      if (lines.length === 0) startDrbdHelper();
      const state = withFixedTimes(
        await waitForNextState({ ...options, localId: node }),
      );
      const [result] = runCheckNow(state).output.split(' ');
      const messages = groupProblemsIntoMessages(
        listDrbdProblems(state).filter(needsOperatorAction),
      );
      lines.push(
        `${situation} on node${node}: ${result}, may reboot: ${formatRebootableNodes(state) || 'none'}`,
        ...messages.map(
          ({ checkId, text, command }) => `  ${checkId}: ${text} Next step: ${command}`,
        ),
      );
    }
    await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(`samples-${version}.txt`);
  },
  300_000,
);
