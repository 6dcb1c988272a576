import { VotequorumFlag } from '../../../../src/index.ts';
import type { UdpSocket } from '../../../corosync/client.ts';
import type { RunningCmapSettings } from '../../../corosync/config.ts';
import type { CmapSettings } from '../../../corosync/nodelist.ts';
import { DEFAULT_PORT, getDefaultTransport } from '../../../corosync/transport.ts';
import { normalizeAddress } from '../../../corosync/udp-sockets.ts';

/**
 * Observations of the running Corosync, such as its votequorum flags and UDP sockets, that
 * show which settings are in effect independently of cmap. Each field is undefined if it is
 * unknown.
 */
export interface ObservedFlagsAndSockets {
  /** The flags from `votequorum_getinfo`. */
  readonly flags?: number | undefined;
  readonly localId?: number | undefined;
  /** The UDP sockets in Corosync's network namespace. */
  readonly sockets?: readonly UdpSocket[] | undefined;
}

/** A cmap key, and whether the value that corosync.conf gives it is in effect. */
type KeyResult = readonly [key: string, isApplied: boolean];

/**
 * Checks whether the transport, ports and quorum options in corosync.conf are in effect, by
 * comparing them with Corosync's UDP sockets and votequorum flags. A reload changes these keys
 * in cmap without applying them. The result is keyed by cmap key, and omits keys that cannot be
 * verified. It is empty before the first reload, when cmap is still accurate.
 */
export function compareSettingsWithObservedFlagsAndSockets(
  file: CmapSettings,
  running: RunningCmapSettings,
  evidence: ObservedFlagsAndSockets,
): ReadonlyMap<string, boolean> {
  if (!running.wasReloaded) return new Map();
  return new Map([
    ...checkTransport(file, running),
    ...checkPorts(file, running, evidence),
    ...checkQuorumOptions(file, running, evidence),
  ]);
}

/** Returns the port of a link for which the file has no `mcastport`. */
export function getDefaultPort(
  link: number,
  file: CmapSettings,
  isKnet: boolean,
): number {
  if (isKnet) return DEFAULT_PORT + link;
  const usesBroadcast = file.get('totem.interface.0.broadcast') === 'yes';
  return DEFAULT_PORT + (usesBroadcast ? 2 * link : 0);
}

function* checkTransport(
  file: CmapSettings,
  { confirmedTransport, isCorosync2 }: RunningCmapSettings,
): Iterable<KeyResult> {
  if (confirmedTransport === undefined) return;
  const wanted = file.get('totem.transport') ?? getDefaultTransport(isCorosync2);
  yield ['totem.transport', wanted === confirmedTransport];
}

function* checkPorts(
  file: CmapSettings,
  { settings, value: { nodes, transport } }: RunningCmapSettings,
  { localId, sockets }: ObservedFlagsAndSockets,
): Iterable<KeyResult> {
  const isKnet = transport === 'knet';
  // knet opens its sockets only for links to other nodes.
  const hasSockets = !isKnet || nodes.filter(({ unlisted }) => !unlisted).length > 1;
  if (!sockets || !hasSockets) return;
  for (const link of nodes.find(({ id }) => id === localId)?.links ?? []) {
    const prefix = `totem.interface.${link.number}`;
    const address = normalizeAddress(link.address);
    if (!address || settings.get(`${prefix}.knet_transport`) === 'sctp') continue;
    const key = `${prefix}.mcastport`;
    const port = Number(file.get(key)) || getDefaultPort(link.number, file, isKnet);
    yield [key, sockets.some((each) => each.address === address && each.port === port)];
  }
}

function* checkQuorumOptions(
  file: CmapSettings,
  { settings, value: { nodes } }: RunningCmapSettings,
  { flags }: ObservedFlagsAndSockets,
): Iterable<KeyResult> {
  if (flags === undefined) return;
  const isOn = (name: string) => Number(file.get(`quorum.${name}`) ?? 0) !== 0;
  const check = (name: string, flag: number, isWanted = isOn(name)): KeyResult => [
    `quorum.${name}`,
    isWanted === ((flags & flag) !== 0),
  ];
  // A reload does apply two_node and the nodelist, so their running values count here.
  const waitsForAll = file.has('quorum.wait_for_all')
    ? isOn('wait_for_all')
    : Number(settings.get('quorum.two_node') ?? 0) !== 0;
  const votes = nodes.reduce((sum, node) => sum + (node.unlisted ? 0 : node.votes), 0);
  const hasOddVotes = settings.has('nodelist.node.0.ring0_addr') && votes % 2 === 1;
  // votequorum disables the tie breaker if its node is invalid, and if the sum of the votes
  // is odd without wait_for_all.
  const node = file.get('quorum.auto_tie_breaker_node') ?? 'lowest';
  const isValidNode =
    node === 'lowest' || node === 'highest' || Number.parseInt(node, 10) > 0;
  const breaksTies =
    isOn('auto_tie_breaker') && isValidNode && (waitsForAll || !hasOddVotes);
  yield check('wait_for_all', VotequorumFlag.VOTEQUORUM_INFO_WAIT_FOR_ALL, waitsForAll);
  yield check(
    'auto_tie_breaker',
    VotequorumFlag.VOTEQUORUM_INFO_AUTO_TIE_BREAKER,
    breaksTies,
  );
  yield check('last_man_standing', VotequorumFlag.VOTEQUORUM_INFO_LAST_MAN_STANDING);
  yield check('allow_downscale', VotequorumFlag.VOTEQUORUM_INFO_ALLOW_DOWNSCALE);
}
