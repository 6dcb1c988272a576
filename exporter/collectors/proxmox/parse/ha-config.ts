import { tiesIn } from '../placement.ts';
import type { Guest, ProxmoxState, Rule } from '../state.ts';
import { needsIn } from './guest-config.ts';
import { isSet, linesIn, listOf, type Section, sectionsOf } from './section-config.ts';

type Files = ReadonlyMap<string, string>;

/** What people have configured. */
export interface Settings extends Pick<ProxmoxState, 'rules' | 'device'> {
  /** By ids such as `vm:100`, whether the HA manager shall run the guest. */
  readonly wanted: ReadonlyMap<string, string>;
  of(
    guest: string,
    node: string,
  ): Pick<Guest, 'wanted' | 'relocations' | 'ties' | 'lock' | 'data'>;
}

export function settingsIn(files: Files): Settings {
  const resources = sectionsOf(files.get('ha/resources.cfg'));
  const byId = new Map(resources.map((each) => [`${each.type}:${each.id}`, each]));
  const [[guest = '', node = ''] = []] = linesIn(files.get('device'));
  const tiesOf = tiesIn(files);
  const dataOf = dataIn(files);
  const known = new Map<string, ReturnType<Settings['of']>>();
  const read = (id: string, place: string) => ({
    wanted: wantedState(byId.get(id)),
    relocations: Number(byId.get(id)?.max_relocate ?? 1),
    ties: tiesOf(id, place),
    lock: needsOf(id, files).find(({ kind }) => kind === 'lock')?.values[0],
    data: dataOf(id),
  });
  return {
    wanted: new Map(Array.from(byId, ([id, each]) => [id, wantedState(each)])),
    rules: rulesIn(files, resources),
    device: guest ? { guest, node } : undefined,
    of(id, place) {
      const key = `${id} ${place}`;
      const settings = known.get(key) ?? read(id, place);
      known.set(key, settings);
      return settings;
    },
  };
}

const needsOf = (guest: string, files: Files) =>
  needsIn(files.get(`${guest.replace(/.*:/, '')}.conf`));

const wantedState = (resource: Section | undefined): string =>
  (resource?.state ?? 'started').replace('enabled', 'started');

/**
 * Resources of DRBD with the disks of a guest. LINSTOR adds the number of the guest to
 * their names, as in pm-1a2b3c4d_100. Older disks have names such as vm-100-disk-1.
 */
function dataIn(files: Files): (guest: string) => string[] {
  const storages = sectionsOf(files.get('storage.cfg'));
  const linstor = storages.filter(({ type }) => type === 'drbd').map(({ id }) => id);
  return (guest) =>
    needsOf(guest, files)
      .flatMap(({ values }) => values.map((value) => value.split(':')))
      .filter(([storage = '', volume]) => volume && linstor.includes(storage))
      .map(([, volume = '']) => volume.replace(/_.*/, ''));
}

/**
 * Proxmox VE 8 has groups instead of rules, and 9 keeps them until all nodes have it.
 */
function rulesIn(files: Files, resources: readonly Section[]): readonly Rule[] {
  const rules = sectionsOf(files.get('ha/rules.cfg'))
    .filter(({ disable }) => disable === undefined)
    .map(({ id, affinity = '', resources, nodes, strict }) => ({
      name: `rule ${id}`,
      guests: listOf(resources),
      kind: kinds[affinity] ?? 'nodes',
      nodes: prioritiesIn(nodes),
      strict: isSet(strict),
    }));
  const groups = sectionsOf(files.get('ha/groups.cfg')).map(
    ({ id, nodes, restricted }) => ({
      name: `group ${id}`,
      guests: resources
        .filter(({ group }) => group === id)
        .map((each) => `${each.type}:${each.id}`),
      kind: 'nodes' as const,
      nodes: prioritiesIn(nodes),
      strict: isSet(restricted),
    }),
  );
  return [...rules, ...groups].filter(({ guests }) => guests.length > 0);
}

const kinds: Readonly<Record<string, Rule['kind']>> = {
  positive: 'together',
  negative: 'apart',
};

/** Reads a list such as `node1:2,node2`. */
const prioritiesIn = (nodes: string | undefined): Rule['nodes'] =>
  Object.fromEntries(
    listOf(nodes).map((each) => {
      const [node = '', priority = 0] = each.split(':');
      return [node, Number(priority)];
    }),
  );
