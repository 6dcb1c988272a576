import type { ClusterState } from '../../health/state.ts';
import type { NoStatusReason } from '../../model/component.ts';
import {
  isServiceWithoutProblem,
  mergeServicesWithSameStatus,
  type ServiceOverview,
} from '../../status/service-overview.ts';
import { formatList, pluralize } from '../../util/text.ts';
import type { CommandRenderer } from './command.ts';
import { type Html, html } from './html.ts';

/**
 * The most services that the status page lists in full. With more, those without a problem
 * are in a collapsed table.
 */
const MAX_EXPANDED_SERVICES = 10;

const NO_STATUS_TEXTS: Readonly<Record<NoStatusReason, string>> = {
  unwatched: 'is not monitored on this node',
  incompatible: 'has a helper of another release on this node',
  silent: 'does not report its status on this node',
  outdated: 'has no current status on this node',
};

/**
 * Renders the table of services, with where each one runs and whether it can fail over. The
 * section is omitted only if the cluster is known to have no services.
 */
export function renderServices(
  services: readonly ServiceOverview[],
  state: ClusterState,
  renderCommand: CommandRenderer,
): Html | false {
  const unknown = explainUnknownServices(state);
  if (services.length === 0 && unknown.length === 0) return false;
  const content =
    services.length <= MAX_EXPANDED_SERVICES
      ? renderTable(services, renderCommand)
      : renderProblemsAndCollapsedRest(services, renderCommand);
  return html`<section id="services"><h2>Services</h2>${unknown.map(
    (cause) => html`<p><b>Unknown:</b> ${cause}.</p>`,
  )}${content}</section>`;
}

/** Lists the reasons why services can be missing from the table. */
function explainUnknownServices({
  pacemaker,
  proxmox,
}: ClusterState): readonly string[] {
  const managers = [
    { name: 'Pacemaker', ...pacemaker },
    { name: 'Proxmox VE', ...proxmox },
  ].filter(({ status }) => status === undefined);
  const reasons = managers
    .filter(({ isInstalled }) => isInstalled)
    .map(
      ({ name, noStatusReason = 'outdated' }) =>
        `${name} ${NO_STATUS_TEXTS[noStatusReason]}`,
    );
  const undetected = managers
    .filter(({ isInstalled }) => isInstalled === undefined)
    .map(({ name }) => name);
  return reasons.length > 0 || undetected.length === 0
    ? reasons
    : [`the exporter cannot tell whether the cluster runs ${undetected.join(' or ')}`];
}

function renderProblemsAndCollapsedRest(
  services: readonly ServiceOverview[],
  renderCommand: CommandRenderer,
): Html {
  const healthy = services.filter(isServiceWithoutProblem);
  const unhealthy = services.filter((each) => !isServiceWithoutProblem(each));
  return html`${renderTable(mergeServicesWithSameStatus(unhealthy), renderCommand)}
${healthy.length > 0 && html`<details id="healthy-services"><summary>${healthy.length} ${pluralize('service', healthy.length)} without a problem</summary>${renderTable(healthy, renderCommand)}</details>`}`;
}

const renderTable = (
  services: readonly ServiceOverview[],
  renderCommand: CommandRenderer,
): Html | false =>
  services.length > 0 &&
  html`<table><thead><tr><th>Name</th><th>State</th><th>Nodes</th><th>Failover</th></tr></thead>
<tbody>${services.map((each) => renderRow(each, renderCommand))}</tbody></table>`;

function renderRow(service: ServiceOverview, renderCommand: CommandRenderer): Html {
  const { names, members, level, state, location, failover, cause, command } = service;
  return html`<tr id="service-${names[0]}"><th scope="row">${formatList(names)}${members.length > 0 && html` <small>${formatList(members)}</small>`}</th>
<td class="${failover ? 'good' : level}">${state}${service.note && html` <small>(${service.note})</small>`}</td><td>${location}</td><td class="${level}">${failover?.text}</td></tr>${
    cause &&
    html`<tr class="reason"><td colspan="4">Cause: ${cause}. ${command && html`Next step: ${renderCommand(command)}`}</td></tr>`
  }`;
}
