import { sh } from '../../util/shell.ts';
import { formatList } from '../../util/text.ts';
import { type Need, needsIn } from './parse/guest-config.ts';
import { replicasIn } from './parse/replication.ts';
import { storagesIn } from './parse/storage.ts';
import type { Tie } from './state.ts';

/** A guest on a node, and what the files say about all. */
interface Place {
  readonly type: string;
  readonly id: string;
  readonly node: string;
  readonly files: ReadonlyMap<string, string>;
  readonly storageOf: ReturnType<typeof storagesIn>;
  readonly replicasOf: ReturnType<typeof replicasIn>;
}

/** Returns a function that tells what keeps a guest, such as `vm:100`, on its node. */
export function tiesIn(
  files: ReadonlyMap<string, string>,
): (guest: string, node: string) => readonly Tie[] {
  const all = { files, storageOf: storagesIn(files), replicasOf: replicasIn(files) };
  return (guest, node) => {
    const [type = '', id = ''] = guest.split(':');
    const needs = needsIn(files.get(`${id}.conf`));
    return needs.flatMap((need) => tiesOf(need, { type, id, node, ...all }));
  };
}

function tiesOf(need: Need, place: Place): readonly Tie[] {
  const { name, kind, values, mapping, shared } = need;
  const { type, id, node, files } = place;
  const folder = type === 'ct' ? 'lxc' : 'qemu-server';
  const file = `/etc/pve/nodes/${node}/${folder}/${id}.conf`;
  if (kind === 'lock') return values.flatMap((lock) => lockTie(lock, place));
  if (mapping !== undefined) return [mappingTie(need, mapping, files)];
  // A guest also starts without its USB device.
  if (kind === 'usb' || shared) return [];
  if (kind === 'hostpci') return [tie(`${name} is a device of ${node}`, file)];
  return values.flatMap((value) => {
    if (!value.startsWith('/')) return volumeTies(need, value, place);
    const [, storage = ''] = /^\/mnt\/pve\/([^/]+)/.exec(value) ?? [];
    if (place.storageOf(storage).isMounted)
      return volumeTies(need, `${storage}:`, place);
    const isFolder = /^(mp|lxc)/.test(kind) && !value.startsWith('/dev/');
    return [tie(`${name} is a ${isFolder ? 'folder' : 'device'} of ${node}`, file)];
  });
}

/** The HA manager tries another node if this one lacks the device. */
function mappingTie({ name, kind }: Need, mapping: string, files: Place['files']): Tie {
  const file = `mapping/${{ hostpci: 'pci', usb: 'usb' }[kind] ?? 'directory'}.cfg`;
  const sections = files.get(file)?.split(/\n(?=\S)/) ?? [];
  const text = sections.find((each) => each.startsWith(`${mapping}\n`)) ?? '';
  const nodes = Array.from(text.matchAll(/node=(.*)/g), ([, node = '']) => node);
  const why = `${name} is ${mapping}, which ${only(nodes)}`;
  return { ...tie(why, `/etc/pve/${file}`, nodes), movable: true };
}

function volumeTies(need: Need, value: string, place: Place): readonly Tie[] {
  const [storage = '', volume] = value.split(':');
  // A drive can be empty.
  if (volume === undefined) return [];
  const what = `${need.name} is on ${storage}`;
  const { useless, isLocal, canReplicate, nodes, lost } = place.storageOf(storage);
  if (useless) return [{ ...tie(`${what}, ${useless}`, storages), everywhere: true }];
  // Proxmox creates a missing image for cloud-init.
  if (isLocal && !volume.includes('-cloudinit')) {
    const replicas = need.replicated && canReplicate ? replicaTies(need, place) : [];
    return replicas.length > 0 ? replicas : [tie(`${what}, a local storage`, storages)];
  }
  const loss: Tie = {
    reason: [
      `${what}, which ${formatList(lost)} cannot reach`,
      sh`ssh ${lost[0]} pvesm status`,
    ],
    nodes: [],
    not: lost,
  };
  return [
    ...(nodes.length > 0
      ? [tie(`${what}, which ${only(nodes)}`, storages, nodes)]
      : []),
    ...(lost.length > 0 ? [loss] : []),
  ];
}

/** Empty without replicas. */
function replicaTies({ name }: Need, { id, node, replicasOf }: Place): readonly Tie[] {
  const { nodes, old, failed } = replicasOf(id, node);
  const command = sh`ssh ${node} pvesr status`;
  if (failed)
    return [{ reason: ['its replication has made no copy yet', command], nodes }];
  if (nodes.length === 0) return [];
  return [
    { reason: [`has no copy of ${name}`, command], nodes, replicated: true },
    ...old.map(
      ([target, days]): Tie => ({
        reason: [`its copy on ${target} is ${days} days old`, command],
        nodes: [],
        not: [target],
      }),
    ),
  ];
}

/** The HA manager removes these locks when it recovers a guest. */
const passing =
  /^(backup|mounted|migrate|clone|rollback|snapshot|snapshot-delete|suspending|suspended)$/;

function lockTie(lock: string, { type, id, node }: Place): readonly Tie[] {
  if (passing.test(lock)) return [];
  const command = unlock(`${type}:${id}`, node);
  return [{ reason: [`it is locked (${lock})`, command], nodes: [], everywhere: true }];
}

export function unlock(guest: string, node: string): string {
  const [type, id] = guest.split(':');
  return sh`ssh ${node} ${type === 'ct' ? 'pct' : 'qm'} unlock ${id}   # if no task works on it`;
}

const storages = '/etc/pve/storage.cfg';

const only = (nodes: readonly string[]): string =>
  `only ${formatList(nodes)} ${nodes.length === 1 ? 'has' : 'have'}`;

/** Without nodes, the guest is tied to the one where it is. */
const tie = (why: string, file: string, nodes: readonly string[] = []): Tie => ({
  reason: [why, sh`less ${file}`],
  nodes,
});

/**
 * Why the guest cannot start on the node, in the words of the first tie that matters.
 */
export function tieAt(ties: readonly Tie[], node: string): Tie | undefined {
  const found = ties.find((each) =>
    each.not ? each.not.includes(node) : !each.nodes.includes(node),
  );
  if (!found?.replicated) return found;
  const [why, command] = found.reason;
  return { ...found, reason: [`${node} ${why}`, command] };
}
