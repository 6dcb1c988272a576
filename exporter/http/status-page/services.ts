import {
  isServiceWithoutProblem,
  mergeServicesWithSameStatus,
  type ServiceOverview,
} from '../../status/service-overview.ts';
import { formatList, pluralize } from '../../util/text.ts';
import { type Html, html } from './html.ts';

/**
 * The most services that the status page lists in full. With more, those without a problem
 * are in a collapsed table.
 */
const MAX_EXPANDED_SERVICES = 10;

/** Renders the table of services, with where each one runs and whether it can fail over. */
export function renderServices(services: readonly ServiceOverview[]): Html {
  const content =
    services.length <= MAX_EXPANDED_SERVICES
      ? renderTable(services)
      : renderProblemsAndCollapsedRest(services);
  return html`<section id="services"><h2>Services</h2>${content}</section>`;
}

function renderProblemsAndCollapsedRest(services: readonly ServiceOverview[]): Html {
  const healthy = services.filter(isServiceWithoutProblem);
  const unhealthy = services.filter((each) => !isServiceWithoutProblem(each));
  return html`${unhealthy.length > 0 && renderTable(mergeServicesWithSameStatus(unhealthy))}
${healthy.length > 0 && html`<details id="healthy-services"><summary>${healthy.length} ${pluralize('service', healthy.length)} without a problem</summary>${renderTable(healthy)}</details>`}`;
}

const renderTable = (services: readonly ServiceOverview[]): Html =>
  html`<table><thead><tr><th>Name</th><th>State</th><th>Nodes</th><th>Failover</th></tr></thead>
<tbody>${services.map(renderRow)}</tbody></table>`;

function renderRow(service: ServiceOverview): Html {
  const { names, members, level, state, location, failover, reason, command } = service;
  return html`<tr><th scope="row">${formatList(names)}${members.length > 0 && html` <small>${formatList(members)}</small>`}</th>
<td class="${failover ? 'good' : level}">${state}${service.note && html` <small>(${service.note})</small>`}</td><td>${location}</td><td class="${level}">${failover?.text}</td></tr>${
    reason &&
    html`<tr class="reason"><td colspan="4">Cause: ${reason}. ${command && html`Next step: <code>${command}</code>`}</td></tr>`
  }`;
}
