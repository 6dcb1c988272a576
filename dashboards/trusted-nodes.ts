import { selectInCluster } from './panel.ts';
import { readStep } from './step.ts';

// The nodes whose view of Pacemaker counts, each as a filter to append. Every node reports the
// whole cluster, but one without quorum or without a DC sees only its own partition.

const quorate = selectInCluster('corosync_quorum_quorate');
const dc = selectInCluster('pacemaker_node_condition', ',condition="dc"');

/** One node that is trustworthy now. */
export const fromTrustedNode = `# The view of one node, if possible one with quorum and a DC.
and on (instance) topk(1, ${quorate} + on (instance) max by (instance) (${dc}))`;

/** The share of a step's scrapes in which a gauge of each node was 1. */
const readShare = (gauge: string): string => readStep('avg', gauge, 'by (instance)');
const dcShare = `sum by (instance) (${readStep('avg', dc)})`;
const quorateShare = readShare(quorate);

/** The share of a step's scrapes in which the exporter and Corosync of each node responded. */
export const respondingShare = `${readShare(selectInCluster('up'))} * ${readShare(selectInCluster('corosync_up'))}`;
const bestNode = `topk(1, ${respondingShare} * ${readShare(selectInCluster('pacemaker_up'))} * (${quorateShare} + ${dcShare}))`;

/** The node that was trustworthy for most of a step. */
export const fromMostTrustedNodeInStep = `# The view of the node that had quorum and a DC for longest.
and on (instance) ${bestNode}`;

/**
 * That node, and all that had quorum and a DC whenever they responded in the step. A short fault
 * can be in the scrape of only one of them. The sum of the shares is 2, but for rounding errors.
 */
export const fromTrustedNodesInStep = `# The view of the nodes that had quorum and a DC throughout, or for longest.
and on (instance) (${quorateShare} + ${dcShare} > 1.99999\nor ${bestNode})`;
