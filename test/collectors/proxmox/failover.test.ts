import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { guestReader } from '../../../exporter/collectors/proxmox/parse/guests.ts';
import { settingsIn } from '../../../exporter/collectors/proxmox/parse/ha-config.ts';
import { parseManagerStatus } from '../../../exporter/collectors/proxmox/parse/manager-status.ts';
import { failoverOf } from '../../../exporter/collectors/proxmox/recovery.ts';
import type {
  Guest,
  ProxmoxState,
} from '../../../exporter/collectors/proxmox/state.ts';
import type { Files } from './pve.ts';

/**
 * Files of /etc/pve, and where each guest ran after each node's failure, as Proxmox's
 * own HA manager decided.
 */
const recorded: readonly {
  name: string;
  files: Files;
  after: Readonly<Record<string, Files>>;
}[] = JSON.parse(
  gunzipSync(readFileSync('test/collectors/proxmox/verdicts.json.gz')).toString(),
);

/**
 * Each failure that was recorded, the state before, and where its guests ran after it.
 */
function* failures() {
  for (const { name, files, after } of recorded) {
    const map = new Map(
      Object.entries(files).map(([path, text]) => [
        path.replace(/.*\/(?=\d)/, ''),
        text,
      ]),
    );
    const nodes = Object.values<{ id: number; online: number }>(
      JSON.parse(String(files['.members'])).nodelist,
    );
    const members = nodes.filter(({ online }) => online).map(({ id }) => id);
    const quorate = members.length - 1 > nodes.length / 2;
    const state = parseManagerStatus(
      map,
      Number(files['.now']),
      members,
      settingsIn(map),
      guestReader(),
    );
    for (const [node, places] of Object.entries(after))
      yield { name, node, places, quorate, state: state as ProxmoxState };
  }
}

test("the same guests run again as with Proxmox's own HA manager", () => {
  const wrong: string[] = [];
  let right = 0;
  for (const { name, node, places, quorate, state } of failures()) {
    for (const [id, why] of failoverOf(node, state, quorate)) {
      if (id in places === (why === undefined)) right++;
      else wrong.push(`${name} ${node} ${id}: ${why?.[0] ?? 'runs again'}`);
    }
  }
  expect(wrong).toEqual([]);
  expect(right).toBe(1348);
});

test('what would run again does so with any load on the other nodes', () => {
  const others = { state: 'started', wanted: 'off', running: true, failed: [] };
  const load = (node: string): Guest[] =>
    ['vm:1', 'vm:2', 'vm:3'].map((id) => ({
      ...others,
      id,
      node,
      relocations: 1,
      ties: [],
    }));
  const broken: string[] = [];
  for (const { name, node, quorate, state } of failures()) {
    const ready = [...failoverOf(node, state, quorate)].filter(([, why]) => !why);
    for (const { name: busy } of state.nodes.filter((each) => each.name !== node)) {
      const guests = [...state.guests, ...load(busy)];
      const failover = failoverOf(node, { ...state, guests }, quorate);
      const lost = ready.filter(([id]) => failover.get(id));
      broken.push(...lost.map(([id]) => `${name} ${node} ${id}`));
    }
  }
  expect(broken).toEqual([]);
});
