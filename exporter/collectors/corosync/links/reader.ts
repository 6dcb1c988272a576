import type { CmapValue } from '../../../../src/index.ts';
import type { ConfiguredNode, RunningCmapSettings } from '../../../corosync/config.ts';
import type {
  CorosyncDetailContext,
  CorosyncDetailReader,
  CorosyncDetails,
} from '../../../corosync/detail-reader.ts';
import { CmapStatsReader } from '../../../corosync/stats.ts';
import type {
  KnetLinkStatus,
  LocalInterfacesOfLink,
  LocalLinkFault,
} from '../../../model/link.ts';
import { memoizeLast } from '../../../util/memoize.ts';
import { readLocalInterfacesOfLinks } from './link-interfaces.ts';
import { KnetLinkReader } from './links.ts';
import { findLocalLinkFault } from './local-faults.ts';
import { NetworkIsolationCounter } from './quality/isolation-counter.ts';
import { LinkQualitySampler } from './quality/sampler.ts';
import { readCorosync2Totem, TotemStatsReader } from './totem.ts';

const INTERFACE_CHECK_INTERVAL_MS = 60_000;
const FAULT_CHECK_INTERVAL_MS = 5_000;

/** Creates the reader of the knet links, their interfaces, and the totem statistics. */
export function createLinkReader({
  session,
  files,
  config,
  membership,
  getLocalId,
  onEvent,
}: CorosyncDetailContext): CorosyncDetailReader {
  const linkReader = new KnetLinkReader(onEvent);
  const linkQuality = new LinkQualitySampler();
  const isolations = new NetworkIsolationCounter();
  const totemReader = new TotemStatsReader((pause) =>
    onEvent({ kind: 'pause', ...pause }),
  );
  /** The last values that Corosync has announced for tracked keys of the stats map. */
  const trackedStats = new Map<string, CmapValue | undefined>();
  /** The time of the last reload after which the links have been looked up. */
  let checkedReloadAt: number | undefined;
  session.subscribe({
    onQuorumConnected: () => {
      linkQuality.reset();
      isolations.reset();
    },
    onStatsConnected: () => trackedStats.clear(),
    onStatsChange: ({ key, value }) => {
      trackedStats.set(key, value);
      if (key.startsWith('stats.knet.')) linkReader.isStale = true;
    },
  });

  async function readLinksAndTotem(): Promise<CorosyncDetails | undefined> {
    const { stats, cmap } = session;
    // The links' states and the totem counters come from change notifications.
    if (stats.hasDispatchFailed) return undefined;
    const details = await stats.use(async (connection) => {
      const map = new CmapStatsReader(connection, trackedStats);
      // A reload can remove a link. If the next reload is rejected, cmap does not show that.
      const { reloadedAt } = config;
      if (reloadedAt !== checkedReloadAt) await map.recheckTrackedKeys('stats.knet.');
      checkedReloadAt = reloadedAt;
      const statuses = await linkReader.read(
        map,
        config.value?.nodes ?? [],
        getLocalId(),
      );
      const links = await linkQuality.measure(map, statuses, membership);
      const totem = await totemReader.read(map);
      const networkIsolationCount = isolations.update(
        links,
        membership,
        totemReader.schedulingDelayCount,
      );
      return {
        links,
        localLinkFaults: getLocalFaults(links),
        networkIsolationCount,
        ...totem,
      };
    });
    // Corosync 2 has no stats map.
    return stats.connected ? details : cmap.use(readCorosync2Totem);
  }

  /** The last known ports of each link. A disabled interface loses the route that identifies it. */
  const lastPorts = new Map<number, readonly string[]>();

  function resolveInterfaces(
    nodes: readonly ConfiguredNode[],
    localId: number | undefined,
  ): readonly LocalInterfacesOfLink[] {
    if (!files.network) return [];
    const links = readLocalInterfacesOfLinks(files.network, nodes, localId);
    for (const { link, ports } of links)
      if (ports.length > 0) lastPorts.set(link, ports);
    return links;
  }

  /** The results are cached until the running configuration changes, or `_interval` does. */
  const lookUpInterfaces = memoizeLast(
    (running: RunningCmapSettings, localId: number | undefined, _interval: number) =>
      resolveInterfaces(running.value.nodes, localId),
  );
  const lookUpFaults = memoizeLast(
    (running: RunningCmapSettings, localId: number | undefined, _interval: number) => {
      const { network } = files;
      const node = running.value.nodes.find(({ id }) => id === localId);
      if (!network || !node) return [];
      // Without the neighbors, because a card that has left its bridge still learns their addresses.
      resolveInterfaces([node], localId);
      return node.links.flatMap(
        (link) =>
          findLocalLinkFault(
            network,
            node.name,
            link,
            lastPorts.get(link.number) ?? [],
          ) ?? [],
      );
    },
  );

  function getLocalFaults(
    links: readonly KnetLinkStatus[] = [],
  ): readonly LocalLinkFault[] {
    const isDead = (number: number): boolean =>
      !links.some((link) => link.number === number && link.connected);
    // Other transports than knet do not report their links.
    const isSuspect =
      links.length > 0
        ? links.some(({ number }) => isDead(number))
        : membership.members?.length === 1;
    if (!isSuspect || !config.running) return [];
    const interval = Math.floor(performance.now() / FAULT_CHECK_INTERVAL_MS);
    return lookUpFaults(config.running, getLocalId(), interval).filter(({ link }) =>
      isDead(link),
    );
  }

  function getInterfaces(): readonly LocalInterfacesOfLink[] | undefined {
    const interval = Math.floor(performance.now() / INTERFACE_CHECK_INTERVAL_MS);
    return config.running && lookUpInterfaces(config.running, getLocalId(), interval);
  }

  async function readInterfaces(): Promise<CorosyncDetails | undefined> {
    const linkInterfaces = getInterfaces();
    return linkInterfaces && { linkInterfaces };
  }

  return {
    reads: [readLinksAndTotem, readInterfaces],
    hasUnreadChanges: () =>
      session.stats.connected && !session.stats.hasDispatchFailed && linkReader.isStale,
    getCounters: () => ({
      schedulingDelayCount: totemReader.schedulingDelayCount,
    }),
  };
}
