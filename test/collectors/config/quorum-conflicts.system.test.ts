// @module-tag soak/corosync

import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseCorosyncConf } from '../../../exporter/collectors/corosync/config/config-parser.ts';
import { findQuorumConflict } from '../../../exporter/collectors/corosync/config/quorum-conflicts.ts';
import { Lab } from '../../lab/lab.ts';

let lab: Lab;
let original: string;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 2 });
  for (const node of lab.nodes) await node.kill();
  original = readFileSync(lab.node(1).configFile, 'utf8');
});
afterAll(() => lab?.down());

const DEVICE = 'device {, model: net, votes: 1, }';
const DEVICE_WITHOUT_VOTES = 'device {, model: net, }';

test.each([
  [1, 'two_node: 1, auto_tie_breaker: 1'],
  [1, `two_node: 1, ${DEVICE}`],
  [1, `two_node: 0, ${DEVICE}`],
  [1, 'two_node: 1, device {, votes: 1, }'],
  [1, `last_man_standing: 1, ${DEVICE}`],
  [1, `allow_downscale: 1, ${DEVICE}`],
  [1, `auto_tie_breaker: 1, ${DEVICE}`],
  [2, `auto_tie_breaker: 1, ${DEVICE}`],
  [1, 'auto_tie_breaker: 1, last_man_standing: 1'],
  [2, 'auto_tie_breaker: 1, last_man_standing: 1'],
  [2, 'auto_tie_breaker: 1, last_man_standing: 1, wait_for_all: 1'],
  [1, `expected_votes: 2, ${DEVICE}`],
  [1, `expected_votes: 3, ${DEVICE}`],
  [1, `expected_votes: 3, ${DEVICE_WITHOUT_VOTES}`],
  [1, DEVICE_WITHOUT_VOTES],
  [2, DEVICE_WITHOUT_VOTES],
])(
  'agrees with a start of Corosync, for quorum_votes: %i, %s',
  async (votes, options) => {
    const text = original
      .replace('nodeid: 1', `$&\nquorum_votes: ${votes}`)
      .replace('corosync_votequorum', `$&\n${options.replaceAll(',', '\n')}`);
    const node = lab.node(1);
    node.configure(() => text);
    const failure = await node.start().catch(String);
    await node.kill();
    const conflict = findQuorumConflict(parseCorosyncConf(text, false) ?? new Map());
    expect(failure).toEqual(conflict && expect.stringContaining('configuration error'));
  },
);
