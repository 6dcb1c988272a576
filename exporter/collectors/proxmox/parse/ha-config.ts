import { findPlacementRestrictions } from '../placement.ts';
import type { GuestOnNode, HaGuest, ProxmoxState } from '../state.ts';
import { type NodeDependentGuestOption, parseGuestConfig } from './guest-config.ts';
import {
  type PveFileContentsByName,
  parseSpaceSeparatedTable,
} from './helper-output.ts';
import { parseResourceMappings } from './mappings.ts';
import { parseReplicationJobs } from './replication.ts';
import {
  type ConfiguredAffinityRule,
  getHaResourceId,
  parseAffinityRules,
} from './rules.ts';
import { type PveConfigSection, parseSections } from './section-config.ts';
import { type ProxmoxStorage, parseStorages } from './storage.ts';

/** The fields of a guest that come from configuration files, as opposed to its status. */
export type GuestSettingsFromConfig = Pick<
  HaGuest,
  'requestedState' | 'maxRelocate' | 'restrictions' | 'lock' | 'drbdResources'
>;

/** The configuration that affects HA: resources, rules, storages and guest configurations. */
export interface HaConfig
  extends Pick<ProxmoxState, 'qdeviceServer' | 'guestsByMacAddress'> {
  readonly rules: readonly ConfiguredAffinityRule[];
  /** The requested state of each HA resource, by its ID, such as `vm:100`. */
  readonly requestedStates: ReadonlyMap<string, string>;
  /** The storages, by their ID. */
  readonly storages: ReadonlyMap<string, ProxmoxStorage>;
  /** Returns the settings of a guest that is currently on `node`. */
  getGuestSettings(id: string, node: string): GuestSettingsFromConfig;
}

/**
 * Parses the HA resources, rules, storages and guest configurations from the excerpts of
 * /etc/pve that proxmox-status publishes.
 */
export function parseHaConfig(files: PveFileContentsByName): HaConfig {
  const sections = parseSections(files.get('ha/resources.cfg'));
  const resources = new Map(sections.map((each) => [getHaResourceId(each), each]));
  const [[guest = '', node = ''] = []] = parseSpaceSeparatedTable(files.get('device'));
  const environment = {
    mappings: parseResourceMappings(files),
    storages: parseStorages(files),
    getReplication: parseReplicationJobs(files),
  };
  const linstorStorages = parseSections(files.get('storage.cfg'))
    .filter(({ type }) => type === 'drbd')
    .map(({ id }) => id);

  function parseGuestSettings(id: string, node: string): GuestSettingsFromConfig {
    const [type = '', vmid = ''] = id.split(':');
    const dependencies = parseGuestConfig(files.get(`${vmid}.conf`));
    const resource = resources.get(id);
    return {
      requestedState: getRequestedState(resource),
      maxRelocate: Number(resource?.max_relocate ?? 1),
      restrictions: findPlacementRestrictions(dependencies, {
        ...environment,
        type,
        vmid,
        node,
      }),
      lock: dependencies.find(({ kind }) => kind === 'lock')?.values[0],
      drbdResources: findDrbdResources(dependencies, linstorStorages),
    };
  }

  const cache = new Map<string, GuestSettingsFromConfig>();
  return {
    requestedStates: new Map(
      Array.from(resources, ([id, resource]) => [id, getRequestedState(resource)]),
    ),
    storages: environment.storages,
    rules: parseAffinityRules(files, sections),
    qdeviceServer: guest ? { guest, node } : undefined,
    guestsByMacAddress: files.has('macs')
      ? parseMacAddresses(files.get('macs'))
      : undefined,
    getGuestSettings(id, node) {
      const key = `${id} ${node}`;
      const settings = cache.get(key) ?? parseGuestSettings(id, node);
      cache.set(key, settings);
      return settings;
    },
  };
}

const parseMacAddresses = (
  table: string | undefined,
): ReadonlyMap<string, GuestOnNode> =>
  new Map(
    parseSpaceSeparatedTable(table).flatMap(([guest = '', node = '', ...addresses]) =>
      addresses.map((address) => [address, { guest, node }] as const),
    ),
  );

/**
 * Returns the state that ha/resources.cfg requests for an HA resource. The default is
 * `started`, and `enabled` is an alias for it.
 */
function getRequestedState(resource: PveConfigSection | undefined): string {
  const state = resource?.state ?? 'started';
  return state === 'enabled' ? 'started' : state;
}

/**
 * Lists the DRBD resources behind a guest's disks. LINSTOR appends the VMID to the resource
 * name, as in `pm-1a2b3c4d_100`. Older volumes have names such as `vm-100-disk-1`.
 */
function findDrbdResources(
  dependencies: readonly NodeDependentGuestOption[],
  linstorStorages: readonly string[],
): readonly string[] {
  return dependencies
    .flatMap(({ values }) => values.map((value) => value.split(':')))
    .filter(([storage = '', volume]) => volume && linstorStorages.includes(storage))
    .map(([, volume = '']) => volume.replace(/_.*/, ''));
}
