import type { ClusterState } from '../../../exporter/health/state.ts';
import { renderPage } from '../../../exporter/http/status-page/page.ts';
import { evaluate } from '../../support/evaluate.ts';

/** The visible text of each part of the status page. */
export interface PageText {
  readonly title: string;
  readonly level: string | undefined;
  /** The IDs of the listed checks, starting with the one in the title. */
  readonly checkIds: readonly string[];
  readonly summary: string;
  /** The expanded part of the service list. */
  readonly services: string;
  readonly collapsedServices: string;
  readonly legend: string;
  readonly details: string;
  readonly history: string;
}

const toText = (markup = ''): string =>
  markup
    .replace(/<button.*?<\/button>/g, '')
    .replace(/<[^>]+>/g, ' ')
    .replace(/&#(\d+);/g, (_, code) => String.fromCharCode(code))
    .replace(/\s+/g, ' ')
    .trim();

/** Renders the status page for a snapshot, and extracts its text. */
export function readPage(state: ClusterState): PageText {
  const page = renderPage(evaluate(state));
  const findElement = (id: string) =>
    new RegExp(`<(div|section|ul) id="${id}".*?</\\1>`, 's').exec(page)?.[0];
  const [expanded, collapsed] = findElement('services')?.split(/<details[^>]*>/) ?? [];
  return {
    title: toText(/<h1>(.*?)<\/h1>/.exec(page)?.[1]),
    level: /id="summary" class="(\w+)"/.exec(page)?.[1],
    checkIds: page.match(/(?<=class="check-id"[^>]*>)\w+/g) ?? [],
    summary: toText(findElement('summary')),
    services: toText(expanded),
    collapsedServices: toText(collapsed),
    legend: toText(findElement('legend')),
    details: toText(findElement('details')),
    history: toText(findElement('history')),
  };
}
