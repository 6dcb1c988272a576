import type { Service } from '../../model/service.ts';
import { formatList } from '../../util/text.ts';
import { type Html, html } from './html.ts';

const FEW = 10;

/**
 * Each service, where it runs, and whether it would run again. Of many, only those with
 * a problem are unfolded.
 */
export function serviceList(services: readonly Service[]): Html {
  const isFine = ({ status: fate }: Service) => /^(good|off)$/.test(fate.level);
  const fine = services.filter(isFine);
  const others = services.filter((service) => !isFine(service));
  const list =
    services.length <= FEW
      ? html`<ul>${services.map(row)}</ul>`
      : html`<ul>${byCause(others).map(row)}</ul>
<details id="all-services"><summary>${fine.length} services without a problem</summary><ul>${fine.map(row)}</ul></details>`;
  return html`<section id="services"><h2>Services</h2>${list}</section>`;
}

function row(service: Service): Html {
  const { names, parts, everywhere, status: fate } = service;
  const members = parts.map(({ id }) => id);
  const group = names.length === 1 && members.join() !== names[0];
  const text = everywhere && fate.level === 'good' ? '' : whatHappens(service);
  const { reason: why, command, level } = fate;
  const reason =
    why &&
    html`<small>${why}</small>${level !== 'off' && command && html`<code>${command}</code>`}`;
  return html`<li><div><b>${formatList(names)}</b>${group && html` <small>${formatList(members)}</small>`}</div>
<div>${whereOf(service)}</div>
<div class="fate"><span class="${fate.level}">${text}</span>${reason}</div></li>`;
}

function whereOf({ nodes, promoted = [], everywhere }: Service): string {
  if (everywhere) return 'on every node';
  const others = nodes.filter((node) => !promoted.includes(node));
  if (promoted.length === 0) return formatList(nodes);
  return `promoted on ${formatList(promoted)}${others.length > 0 ? `, also on ${formatList(others)}` : ''}`;
}

/** Reports one cause once, whatever it does to how many services. */
function byCause(services: readonly Service[]): readonly Service[] {
  const merged = new Map<string, Service>();
  for (const service of services) {
    const { node, ...fate } = service.status;
    const key = JSON.stringify(fate);
    const before = merged.get(key);
    const isSameNode = before === undefined || before.status.node === node;
    merged.set(key, {
      ...service,
      names: [...(before?.names ?? []), ...service.names],
      nodes: [...new Set([...(before?.nodes ?? []), ...service.nodes])],
      status: isSameNode ? service.status : { ...fate, node: 'their node' },
    });
  }
  return [...merged.values()];
}

/** The second half of a sentence: "would not run again if node1 failed". */
function whatHappens({ names, status: { level, text, node } }: Service): string {
  if (node !== undefined) return `${text} if ${node} failed`;
  return level === 'good' || level === 'unknown'
    ? text
    : `${names.length === 1 ? 'is' : 'are'} ${text}`;
}
