import { readFileSync } from 'node:fs';
import { parseStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { PacemakerReader } from '../../../exporter/collectors/pacemaker/reader.ts';
import type {
  PacemakerState,
  Resource,
} from '../../../exporter/collectors/pacemaker/state.ts';
import { resource } from '../../support/states.ts';

/**
 * An answer of Pacemaker that was recorded on a real cluster, such as `healthy-status`.
 */
export const answer = (name: string): string =>
  readFileSync(new URL(`situations/${name}.xml`, import.meta.url), 'utf8');

export const stateIn = (situation: string, configuration = ''): PacemakerState =>
  parseStatus(answer(`${situation}-status`), configuration) as PacemakerState;

/** With the configuration that was saved together with the status. */
export const completeStateIn = (situation: string): PacemakerState =>
  stateIn(situation, answer(`${situation}-configuration`));

export const find = (state: PacemakerState, id: string): Resource =>
  state.resources.find((each) => each.id === id) ?? resource(id, []);

/** Answers that belong to an empty configuration. */
export const source = (read: (name: string) => string) => (name: string) => ({
  text: /configuration|reasons/.test(name) ? '' : read(name),
  age: 0,
});
export const pacemakerIn = (situation: string) =>
  new PacemakerReader(
    source((name) => (name === 'losses' ? '' : answer(`${situation}-${name}`))),
  );
