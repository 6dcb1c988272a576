import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { createHaGuestListParser } from '../../../exporter/collectors/proxmox/parse/guests.ts';
import { parseHaConfig } from '../../../exporter/collectors/proxmox/parse/ha-config.ts';
import { parseHaManagerAndLrmStatus } from '../../../exporter/collectors/proxmox/parse/manager-status.ts';
import { simulateRecoveryAfterNodeFailure } from '../../../exporter/collectors/proxmox/recovery.ts';
import type {
  HaGuest,
  ProxmoxState,
} from '../../../exporter/collectors/proxmox/state.ts';
import type { Files } from './pve.ts';

/** A cluster in Proxmox's own simulator, and what its HA manager did after each failure. */
interface Recording {
  readonly name: string;
  /** The content of /etc/pve before the failure. */
  readonly files: Files;
  /** By failed node: the new node of each guest that was running afterwards. */
  readonly after: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

const recordings: readonly Recording[] = JSON.parse(
  gunzipSync(
    readFileSync('test/collectors/proxmox/ha-manager-decisions.json.gz'),
  ).toString(),
);

/** Yields each recorded node failure, with the state before it and the recovered guests. */
function* listRecordedFailures() {
  for (const { name, files, after } of recordings) {
    // The helper publishes a guest's configuration without its directory.
    const helperFiles = new Map(
      Object.entries(files).map(([path, text]) => [
        path.replace(/.*\/(?=\d)/, ''),
        text,
      ]),
    );
    const nodes = Object.values<{ id: number; online: number }>(
      JSON.parse(String(files['.members'])).nodelist,
    );
    const members = nodes.filter(({ online }) => online).map(({ id }) => id);
    const keepsQuorum = members.length - 1 > nodes.length / 2;
    const state = parseHaManagerAndLrmStatus(
      helperFiles,
      Number(files['.now']),
      members,
      parseHaConfig(helperFiles),
      createHaGuestListParser(),
    ) as ProxmoxState;
    for (const [node, recovered] of Object.entries(after))
      yield { name, node, recovered, keepsQuorum, state };
  }
}

test("the simulation recovers the same guests as Proxmox's own HA manager", () => {
  const mismatches: string[] = [];
  let matches = 0;
  for (const { name, node, recovered, keepsQuorum, state } of listRecordedFailures()) {
    for (const [id, blocker] of simulateRecoveryAfterNodeFailure(
      node,
      state,
      keepsQuorum,
    )) {
      if (id in recovered === (blocker === undefined)) matches++;
      else mismatches.push(`${name} ${node} ${id}: ${blocker?.cause ?? 'recovered'}`);
    }
  }
  expect(mismatches).toEqual([]);
  expect(matches).toBe(1348);
});

test('a guest that can fail over can do so whatever the load on the other nodes', {
  tags: 'slow',
}, () => {
  const buildLoad = (node: string): HaGuest[] =>
    ['vm:1', 'vm:2', 'vm:3'].map((id) => ({
      id,
      node,
      state: 'started',
      requestedState: 'off',
      running: true,
      failedNodes: [],
      maxRelocate: 1,
      restrictions: [],
    }));
  const blockedByLoad: string[] = [];
  for (const { name, node, keepsQuorum, state } of listRecordedFailures()) {
    const ready = [
      ...simulateRecoveryAfterNodeFailure(node, state, keepsQuorum),
    ].filter(([, blocker]) => !blocker);
    for (const { name: busyNode } of state.nodes.filter((each) => each.name !== node)) {
      const guests = [...state.guests, ...buildLoad(busyNode)];
      const outcome = simulateRecoveryAfterNodeFailure(
        node,
        { ...state, guests },
        keepsQuorum,
      );
      for (const [id] of ready)
        if (outcome.get(id)) blockedByLoad.push(`${name} ${node} ${id}`);
    }
  }
  expect(blockedByLoad).toEqual([]);
});
