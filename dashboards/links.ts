/**
 * Returns the number of links that are down in each cluster, including those to offline nodes.
 * Each pair of nodes counts once. `matchers` selects the clusters, and ends in a comma.
 */
export function countLinksDown(matchers = ''): string {
  const nodes = `corosync_node_info{${matchers}}`;
  // 1 for each peer that Prometheus also scrapes, and which therefore reports the same links.
  const isReportedTwice = `max by (cluster, instance, node_id) (${nodes} and on (cluster, node_id) corosync_node_info{${matchers}local="true"} or 0 * ${nodes})`;
  return `ceil(sum by (cluster) ((corosync_link_connected{${matchers}} == bool 0) / on (cluster, instance, node_id) group_left () (1 + ${isReportedTwice})))`;
}
