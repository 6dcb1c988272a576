import type { HaService, HaServiceStatus } from '../../model/service.ts';
import { formatList } from '../../util/text.ts';
import { type Html, html } from './html.ts';

/**
 * The most services that the status page lists in full. With more, those without a problem
 * are in a collapsed list.
 */
const MAX_EXPANDED_SERVICES = 10;

/** Renders the list of services, with where each one runs and whether it can fail over. */
export function renderServices(services: readonly HaService[]): Html {
  const healthy = services.filter(({ status }) => isHealthy(status));
  const unhealthy = services.filter(({ status }) => !isHealthy(status));
  const list =
    services.length <= MAX_EXPANDED_SERVICES
      ? html`<ul>${services.map(renderRow)}</ul>`
      : html`<ul>${mergeByStatus(unhealthy).map(renderRow)}</ul>
<details id="healthy-services"><summary>${healthy.length} services without a problem</summary><ul>${healthy.map(renderRow)}</ul></details>`;
  return html`<section id="services"><h2>Services</h2>${list}</section>`;
}

const isHealthy = ({ level }: HaServiceStatus): boolean =>
  level === 'good' || level === 'off';

function renderRow(service: HaService): Html {
  const { names, parts, status } = service;
  const members = parts.map(({ id }) => id);
  const isGroup = names.length === 1 && members.join() !== names[0];
  const location = describeLocation(service);
  const text = describeStatus(service);
  const { reason, command, level } = status;
  const explanation =
    reason &&
    html`<small>${reason}</small>${level !== 'off' && command && html`<code>${command}</code>`}`;
  return html`<li><div><b>${formatList(names)}</b>${isGroup && html` <small>${formatList(members)}</small>`}</div>
<div class="status">${location}${location && text && ', '}<span class="${level}">${text}</span>${explanation}</div></li>`;
}

/** Returns a phrase such as "running on node1". It is empty for a stopped service. */
function describeLocation({
  nodes,
  promoted = [],
  everywhere,
  status,
}: HaService): string {
  // Pacemaker also counts a failed, blocked or stopping instance as active.
  const isRunning =
    isHealthy(status) || (status.node !== undefined && status.level !== 'bad');
  const verb = isRunning ? 'running' : 'active';
  if (nodes.length === 0) return '';
  if (everywhere && status.level === 'good') return `${verb} on every node`;
  if (promoted.length === 0) return `${verb} on ${formatList(nodes)}`;
  const others = nodes.filter((node) => !promoted.includes(node));
  const unpromoted = others.length > 0 ? `, unpromoted on ${formatList(others)}` : '';
  return `promoted on ${formatList(promoted)}${unpromoted}`;
}

function describeStatus({ nodes, everywhere, status }: HaService): string {
  // A clone that runs on every node has no need to fail over.
  if (everywhere && status.level === 'good') return '';
  return status.node !== undefined && nodes.length > 1
    ? `${status.text} if ${status.node} fails`
    : status.text;
}

/** Merges services that have the same status, so that a common cause is shown once. */
function mergeByStatus(services: readonly HaService[]): readonly HaService[] {
  const merged = new Map<string, HaService>();
  for (const service of services) {
    const { node, ...commonStatus } = service.status;
    const key = JSON.stringify(commonStatus);
    const previous = merged.get(key);
    const isSameNode = previous === undefined || previous.status.node === node;
    merged.set(key, {
      ...service,
      names: [...(previous?.names ?? []), ...service.names],
      nodes: [...new Set([...(previous?.nodes ?? []), ...service.nodes])],
      status: isSameNode ? service.status : { ...commonStatus, node: 'their node' },
    });
  }
  return [...merged.values()];
}
