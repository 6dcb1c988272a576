/**
 * Describes the subject of a problem from its labels, for the label `about`: "node3",
 * "web on node1", "r0 volume 0 on node2", "Link 1 between node1 and node2" or "Cluster".
 */
export function formatSubject(
  labels: Readonly<Record<string, string>>,
  variant: string | undefined,
): string {
  const { node, node_id: _, peer, link, ring, volume, ...names } = labels;
  if (link !== undefined) {
    if (peer !== undefined) return `Link ${link} between ${peer} and ${node}`;
    return variant === 'network' ? `Link ${link}` : `Link ${link} of ${node}`;
  }
  if (ring !== undefined) return `Ring ${ring}`;
  const object = [...Object.values(names), ...(volume ? [`volume ${volume}`] : [])];
  return [object.join(' '), node].filter(Boolean).join(' on ') || 'Cluster';
}
