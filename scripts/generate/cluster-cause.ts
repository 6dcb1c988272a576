import {
  type CauseTemplates,
  type CheckInfoSelector,
  formatLabelArguments,
  queryCheckInfo,
  SHORTEN_CAUSE,
} from './annotations.ts';
import { HOLD } from './rule.ts';

/** A notification can be sent after the reset, so the last value of each node counts. `%q` is the cluster. */
const ARMED_NODES = `group by (node) (last_over_time(proxmox_ha_watchdog_armed{cluster=%q}[${HOLD}]) == 1)`;

/** The annotation `cause` replaces a longer list of names with their number. */
const MAX_LISTED_NODES = 6;

const LIST_NODES =
  '{{ range $i, $each := sortByLabel "node" $armed }}{{ if $i }}, {{ end }}{{ $each.Labels.node }}{{ end }}';
const LIST_FEW_NODES = `{{ if gt (len $armed) ${MAX_LISTED_NODES} }}{{ len $armed }} nodes{{ else }}${LIST_NODES}{{ end }}`;

/**
 * Returns the templates for the cause of an alert about a whole cluster: the annotation `cause`, and
 * the part of the description. They quote one node, but the nodes can differ: on Proxmox VE, some are
 * about to reset themselves while others keep their guests. So they first name the armed watchdogs.
 */
export function createClusterCauseTemplates(
  selector: CheckInfoSelector,
): CauseTemplates {
  const findCause = [
    `{{- $armed := query (printf "${ARMED_NODES}" ${formatLabelArguments(['cluster'])}) }}`,
    '{{- $cause := "" }}',
    queryCheckInfo(
      selector,
      '{{- if .Labels.cause }}{{ $cause = print (or .Labels.node .Labels.instance) " reports: " .Labels.cause }}{{ end }}',
    ),
  ];
  const describeWatchdogs = (nodes: string): string =>
    `${nodes} reported an armed watchdog, which resets a node after 60 s without quorum or /etc/pve.`;
  return {
    short: [
      ...findCause,
      `{{- if $armed }}${describeWatchdogs(LIST_FEW_NODES)}{{ end }}`,
      // Only the quotation is shortened, so that the watchdogs do not displace the fault.
      `{{- with $cause }}{{ if $armed }} {{ end }}${SHORTEN_CAUSE}{{ end }}`,
    ].join('\n'),
    full: [
      ...findCause,
      '{{- if or $armed $cause }} Cause:{{ end }}',
      `{{- if $armed }} ${describeWatchdogs(LIST_NODES)}{{ end }}`,
      '{{- with $cause }} {{ . }}.{{ end }}',
    ].join('\n'),
  };
}
