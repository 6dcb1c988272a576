import { CorosyncDown } from '../../exporter/collectors/corosync/checks/corosync-down.ts';
import { CorosyncNodeWithoutQuorum } from '../../exporter/collectors/corosync/checks/quorum-loss.ts';
import {
  type CauseTemplates,
  type CheckInfoSelector,
  formatLabelArguments,
  queryCheckInfo,
  SHORTEN_CAUSE,
} from './annotations.ts';
import { HOLD } from './rule.ts';

// An alert about a whole cluster quotes the cause of one node, but the nodes can differ. On
// Proxmox VE, some are about to reset themselves while others keep their guests.
//
// The exporter reports a watchdog only in the text of the cause, so these templates match
// that text. test/e2e/alerts/cluster-cause.test.ts fails if the exporter rewords it.

const RESET_CONDITION = 'after 60 s without quorum or /etc/pve';
const ARMED_PHRASE = `its watchdog resets it ${RESET_CONDITION}`;

/** The short cause replaces a longer list of names with their number. */
const MAX_NODE_LIST_LENGTH = 60;

/** The checks whose cause mentions an armed watchdog. `%[1]q` is the cluster. */
const REPORT_MATCHERS = `check=~'${CorosyncNodeWithoutQuorum.id}|${CorosyncDown.unresponsive.id}', cluster=%[1]q`;
const REPORTS = `corosync_health_check_info{${REPORT_MATCHERS}}`;
const ARMED_REPORTS = `corosync_health_check_info{${REPORT_MATCHERS}, cause=~'.*${ARMED_PHRASE}.*'}`;

/** A notification can be sent after the reset, so a node without a current report keeps its last ones. */
const ARMED_NODES = `group by (node) (${ARMED_REPORTS} or (last_over_time(${ARMED_REPORTS}[${HOLD}]) unless on (instance) ${REPORTS}))`;

/** Rewrites a node's cause for the cluster's alert, in which "this node" would have no meaning. */
const NAME_REPORTING_NODE = [
  `reReplaceAll "^[^,]+ runs [^,]+, and ${ARMED_PHRASE}[.;] " ""`,
  'reReplaceAll "[Tt]his node" $node',
  'reReplaceAll "but they keep running" (print "but those on " $node " keep running")',
].join(' | ');

/**
 * Returns the templates for the cause of an alert about a whole cluster: the annotation `cause`, and
 * the part of the description. Both name the nodes with an armed watchdog, and then quote one node.
 * `namesReporter` is for a check whose cause does not say which node it describes.
 */
export function createClusterCauseTemplates(
  selector: CheckInfoSelector,
  { namesReporter = false }: { readonly namesReporter?: boolean } = {},
): CauseTemplates {
  const listArmedNodes = [
    '{{- $cause := "" }}{{ $watchdog := "" }}{{ $nodes := "" }}',
    `{{- $armed := query (printf "${ARMED_NODES}" ${formatLabelArguments(['cluster'])}) }}`,
    '{{- range sortByLabel "node" $armed }}{{ $nodes = print $nodes (and $nodes ", ") .Labels.node }}{{ end }}',
  ];
  const countLongList = `{{- if and (gt (len $armed) 1) (gt (len $nodes) ${MAX_NODE_LIST_LENGTH}) }}{{ $nodes = printf "%d nodes" (len $armed) }}{{ end }}`;
  const composeCause = [
    `{{- with $nodes }}{{ $watchdog = print (reReplaceAll ", ([^,]+)$" " and $1" .) " reported an armed watchdog, which resets a node ${RESET_CONDITION}." }}{{ end }}`,
    queryCheckInfo(
      selector,
      [
        '{{- $node := or .Labels.node .Labels.instance }}',
        `{{- with .Labels.cause }}{{ $cause = print ${namesReporter ? '$node " reports: " ' : ''}(. | ${NAME_REPORTING_NODE}) }}{{ end }}`,
      ].join('\n'),
    ),
  ];
  return {
    short: [
      ...listArmedNodes,
      countLongList,
      ...composeCause,
      // Only the quotation is shortened, so that the watchdogs do not displace the fault.
      `{{- $watchdog }}{{ with $cause }}{{ and $watchdog " " }}${SHORTEN_CAUSE}{{ end }}`,
    ].join('\n'),
    full: [
      ...listArmedNodes,
      ...composeCause,
      '{{- if or $watchdog $cause }} Cause:{{ end }}',
      '{{- with $watchdog }} {{ . }}{{ end }}{{ with $cause }} {{ . }}.{{ end }}',
    ].join('\n'),
  };
}
