import { isIP, isIPv6 } from 'node:net';
import type { RequestHandler } from 'express';
import type { ConfiguredNode } from '../collectors/corosync/config.ts';
import type { ClusterMonitor } from '../monitor/cluster-monitor.ts';

/** One entry of Prometheus' http_sd_configs. */
export interface Target {
  readonly targets: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * Lists the nodes for Prometheus: /http_sd?cluster=NAME&link=NUMBER. Without them, they
 * have the name in corosync.conf, and the names of the nodes instead of addresses.
 */
export const serviceDiscovery =
  (cluster: ClusterMonitor, port: number, secure: boolean): RequestHandler =>
  async ({ query: { link, cluster: name } }, response) => {
    if (link !== undefined && !/^[0-7]$/.test(`${link}`))
      return void response.status(400).send('link is a number from 0 to 7\n');
    const isLabel = typeof name === 'string' && /^[^\p{C}\uFFFD]{1,100}$/u.test(name);
    // Prometheus drops empty labels.
    if (name !== undefined && !isLabel)
      return void response
        .status(400)
        .send('cluster is a name of 1 to 100 characters\n');
    const { configuration } = await cluster.read();
    // Prometheus keeps its last list after an error. An empty list would make it drop
    // every target.
    if (!configuration?.nodes.length)
      return void response.status(503).send('The nodes are not known yet\n');
    const labels = {
      cluster: `${name ?? configuration.clusterName}`,
      ...(secure && { __scheme__: 'https' }),
    };
    const targets = configuration.nodes.map((node): Target => {
      const host = hostOf(node, link && Number(link));
      return {
        targets: [`${isIPv6(host) ? `[${host}]` : host}:${port}`],
        labels: { ...labels, instance: node.name },
      };
    });
    response.json(targets);
  };

/** Prometheus silently drops targets such as "n3 # comment". */
export function hostOf({ name, links }: ConfiguredNode, link?: unknown): string {
  const isHost = isIP(name) !== 0 || /^[\p{L}\p{N}_][\p{L}\p{N}_.-]*$/u.test(name);
  if (isHost && link === undefined) return name;
  const chosen = links.find(({ number }) => number === link) ?? links[0];
  return chosen?.address ?? name;
}
