import { isIPv4 } from 'node:net';
import { getShortName } from '../../../corosync/changed-keys.ts';
import type { ChangedAddress, RunningCmapSettings } from '../../../corosync/config.ts';
import { type CmapSettings, NODELIST_ENTRY_KEYS } from '../../../corosync/nodelist.ts';
import {
  CONFIG_SYNTAX_ERROR_MARKER,
  needsCorosyncRestart,
} from '../../../model/pending-changes.ts';
import {
  compareSettingsWithObservedFlagsAndSockets,
  getDefaultPort,
  type ObservedFlagsAndSockets,
} from './applied-settings.ts';
import { listNodeEntries, type NodeEntry, parseCorosyncConf } from './config-parser.ts';
import { findQuorumConflict } from './quorum-conflicts.ts';

/**
 * The maximum number of unapplied corosync.conf keys that are listed. It keeps the report to
 * the other nodes' exporters small, whatever the file contains.
 */
const MAX_REPORTED_KEYS = 32;

/**
 * Lists the corosync.conf keys, without their sections, whose values in effect would change
 * if Corosync restarted. If `fileText` is undefined, it finds only the keys that a reload has
 * copied into cmap without applying them. See docs/development/design/config-drift.md.
 */
export function findUnappliedConfigKeys(
  fileText: string | undefined,
  running: RunningCmapSettings,
  evidence: ObservedFlagsAndSockets = {},
): readonly string[] {
  const file =
    fileText === undefined
      ? running.settings
      : parseCorosyncConf(fileText, running.isCorosync2);
  if (file === undefined) return [CONFIG_SYNTAX_ERROR_MARKER];
  const conflict = fileText === undefined ? undefined : findQuorumConflict(file);
  if (conflict) return [CONFIG_SYNTAX_ERROR_MARKER, ...conflict];
  const isApplied = compareSettingsWithObservedFlagsAndSockets(file, running, evidence);
  const { settings, startupSettings = settings } = running;
  const keys = new Set([
    ...file.keys(),
    ...settings.keys(),
    ...startupSettings.keys(),
    ...isApplied.keys(),
  ]);
  const changed = [...keys].filter(
    (key) => !(isApplied.get(key) ?? isUnchanged(key, file, running)),
  );
  const names = [
    ...new Set([...changed.map(getShortName), ...compareNodelists(file, running)]),
  ];
  if (names.length <= MAX_REPORTED_KEYS) return names;
  const rank = (name: string) => Number(!needsCorosyncRestart(name));
  return names.sort((a, b) => rank(a) - rank(b)).slice(0, MAX_REPORTED_KEYS);
}

const IGNORED_KEYS: ReadonlySet<string> = new Set([
  // A secret, which the exporter does not read from cmap.
  'totem.key',
  // Corosync 3 has no use for it.
  'totem.interface.ringnumber',
  // A command to votequorum, not a setting.
  'quorum.cancel_wait_for_all',
]);

/** A reload applies these keys to a link that it adds, but not to an existing one. */
const KEYS_OF_NEW_LINKS: ReadonlySet<string> = new Set([
  'totem.interface.N.knet_transport',
  'totem.interface.N.mcastport',
]);

/** Whether Corosync reads a key only at its start, although a reload can change it in cmap. */
const isReadOnlyAtStartup = (kind: string): boolean =>
  !kind.startsWith('quorum.device.') &&
  !KEYS_OF_NEW_LINKS.has(kind) &&
  needsCorosyncRestart(getShortName(kind));

/** Whether a key outside the nodelist is the same in the file and in cmap, or has no effect. */
function isUnchanged(
  key: string,
  file: CmapSettings,
  running: RunningCmapSettings,
): boolean {
  const isCompared = key.startsWith('totem.') || key.startsWith('quorum.');
  if (!isCompared || IGNORED_KEYS.has(key)) return true;
  const kind = key.replace(/^totem\.interface\.\d+\./, 'totem.interface.N.');
  const settings =
    (isReadOnlyAtStartup(kind) && running.startupSettings) || running.settings;
  const [wanted, actual] = [file.get(key), settings.get(key)];
  if (wanted === actual) return true;
  const isKnet = running.value.transport === 'knet';
  switch (kind) {
    case 'totem.ip_dscp':
      return parseDscp(wanted) === parseDscp(actual);
    case 'totem.interface.N.bindnetaddr':
      // Corosync overwrites it with the address in the nodelist.
      return listNodeEntries(running.settings).length > 0;
    case 'totem.interface.N.mcastaddr':
      // Without one in the file, Corosync derives it from the cluster name.
      return isKnet || wanted === undefined;
    case 'totem.interface.N.ttl':
      return isKnet;
    case 'totem.interface.N.mcastport': {
      const port = String(getDefaultPort(Number(key.split('.')[2]), file, isKnet));
      return (wanted ?? port) === (actual ?? port);
    }
    default:
      return false;
  }
}

/**
 * Converts a value of `totem.ip_dscp`, such as `af41` or `0x22`, to the number that newer
 * Corosync releases store in cmap.
 */
function parseDscp(text = '0'): number | string {
  if (text === 'ef') return 46;
  const match = /^(?:cs|af)(\d)(\d?)$/.exec(text);
  if (match) return 8 * Number(match[1]) + 2 * Number(match[2]);
  const number = /^0\d+$/.test(text) ? Number.parseInt(text, 8) : Number(text);
  return Number.isNaN(number) ? text : number;
}

/** Lists the existing links of existing nodes to which corosync.conf gives another address. */
export function findChangedAddresses(
  fileText: string,
  { value: { nodes }, settings, isCorosync2 }: RunningCmapSettings,
): readonly ChangedAddress[] {
  const entries = listNodeEntries(
    parseCorosyncConf(fileText, isCorosync2) ?? new Map(),
  );
  const loadedEntries = listNodeEntries(settings);
  return nodes.flatMap(({ id, name, links }) => {
    const [entry, loaded] = [entries, loadedEntries].map((list) =>
      list.find((each) => each.get('nodeid') === String(id)),
    );
    return links.flatMap(({ number, address: running }) => {
      const key = `ring${number}_addr`;
      const configured = entry?.get(key) ?? running;
      // `running` is an IP address, also if corosync.conf has a host name.
      const isUnchanged = configured === running || configured === loaded?.get(key);
      return isUnchanged ? [] : [{ node: name, running, configured }];
    });
  });
}

/** Lists the keys that differ in the nodelist. The order of the nodes has no effect. */
function compareNodelists(file: CmapSettings, running: RunningCmapSettings): string[] {
  const generatesIds = running.value.transport !== 'knet';
  const compare = (wanted: NodeEntry | undefined, actual: NodeEntry | undefined) =>
    NODELIST_ENTRY_KEYS.filter(
      (name) =>
        wanted?.get(name) !== actual?.get(name) &&
        !(name === 'nodeid' && generatesIds && hasGeneratedId(wanted, actual)),
    );
  const unmatched = listNodeEntries(running.settings);
  const changed = listNodeEntries(file).filter((wanted) => {
    const index = unmatched.findIndex((actual) => compare(wanted, actual).length === 0);
    if (index >= 0) unmatched.splice(index, 1);
    return index < 0;
  });
  const length = Math.max(changed.length, unmatched.length);
  return Array.from({ length }, (_, i) => compare(changed[i], unmatched[i])).flat();
}

/**
 * Whether a node has no `nodeid` in corosync.conf (`wanted`), and Corosync has derived its ID
 * in cmap (`actual`) from its address.
 */
function hasGeneratedId(wanted?: NodeEntry, actual?: NodeEntry): boolean {
  if (!wanted || !actual || wanted.has('nodeid')) return false;
  const address = actual.get('ring0_addr') ?? '';
  if (!isIPv4(address)) return true;
  const id = address.split('.').reduce((sum, byte) => 256 * sum + Number(byte), 0);
  // `clear_node_high_bit` removes the highest bit.
  return id % 2 ** 31 === Number(actual.get('nodeid')) % 2 ** 31;
}
