import { isIP, isIPv6 } from 'node:net';
import type { RequestHandler } from 'express';
import type { ConfiguredNode } from '../corosync/config.ts';
import type { ClusterMonitor } from '../monitor/cluster-monitor.ts';

/** One target group in the format of Prometheus' HTTP service discovery. */
export interface TargetGroup {
  readonly targets: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
}

/** How Prometheus reaches the exporter. All nodes are assumed to use the same settings. */
export interface ScrapeEndpoint {
  readonly port: number;
  readonly usesTls: boolean;
  /** The path of the metrics, if it is not /metrics. */
  readonly customPath?: string | undefined;
}

/**
 * Creates the handler of /http_sd, which lists the cluster's nodes as scrape targets. The
 * parameter `cluster` replaces the cluster name in corosync.conf, and `link` selects the
 * addresses of that link instead of the node names.
 */
export const createServiceDiscoveryHandler =
  (monitor: ClusterMonitor, endpoint: ScrapeEndpoint): RequestHandler =>
  async ({ query: { link, cluster } }, response) => {
    if (link !== undefined && !/^[0-7]$/.test(`${link}`))
      return void response.status(400).send('link must be a number from 0 to 7\n');
    // Prometheus drops empty labels.
    const isValidLabel =
      typeof cluster === 'string' && /^[^\p{C}\uFFFD]{1,100}$/u.test(cluster);
    if (cluster !== undefined && !isValidLabel)
      return void response
        .status(400)
        .send('cluster must be a name of 1 to 100 characters\n');
    const { configuration } = await monitor.read();
    // Prometheus keeps its last list after an error. An empty list would make it drop
    // every target.
    if (!configuration?.nodes.length)
      return void response.status(503).send('The node list is not known yet\n');
    const labels = {
      cluster: `${cluster ?? configuration.clusterName}`,
      ...(endpoint.usesTls && { __scheme__: 'https' }),
      ...(endpoint.customPath && { __metrics_path__: endpoint.customPath }),
    };
    const groups = configuration.nodes.map((node): TargetGroup => {
      const host = selectScrapeTargetHost(
        node,
        link === undefined ? link : Number(link),
      );
      return {
        targets: [`${isIPv6(host) ? `[${host}]` : host}:${endpoint.port}`],
        labels: { ...labels, instance: node.name },
      };
    });
    response.json(groups);
  };

/**
 * Returns the host name or address at which Prometheus scrapes a node. A name such as
 * "n3 # comment" is replaced by an address, because Prometheus would silently drop it.
 */
export function selectScrapeTargetHost(
  { name, links }: ConfiguredNode,
  linkNumber?: number,
): string {
  const isHost = isIP(name) !== 0 || /^[\p{L}\p{N}_][\p{L}\p{N}_.-]*$/u.test(name);
  if (isHost && linkNumber === undefined) return name;
  const link = links.find(({ number }) => number === linkNumber) ?? links[0];
  return link?.address ?? name;
}
