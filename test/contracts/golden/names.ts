import { hasFixedValues } from '../../support/label-values.ts';
import type { Json, Output } from './output.ts';

/**
 * Lists the names on which other programs rely, sorted: the metrics with their types and labels,
 * and the keys of the API, the messages and the state files with their JSON types.
 */
export const listNames = (outputs: Iterable<Output>): string[] =>
  [...new Set(Iterator.from(outputs).flatMap(findNames))].toSorted();

function* findNames(output: Output): Generator<string> {
  for (const [name, type] of Object.entries(output.types))
    yield `metric ${name}: ${type}`;
  for (const series of Object.keys(output.metrics)) yield* findLabels(series);
  yield* findKeys('api status', output.api.status);
  yield* findKeys('api history', output.api.history);
  for (const response of output.responses) yield* findKeys('api may-reboot', response);
  for (const [name, text] of Object.entries(output.files))
    for (const line of text.split('\n').filter(Boolean))
      yield* findKeys(`file ${name}`, JSON.parse(line));
  for (const text of output.peerMessages)
    yield* findKeys('message peer', JSON.parse(text));
  for (const text of output.lockMessages) {
    // The first key tells the kinds of lock messages apart.
    const message = JSON.parse(text);
    yield* findKeys(`message lock(${Object.keys(message)[0]})`, message);
  }
}

/** A value from a fixed set, such as `state="firing"`, is a name too. */
function* findLabels(series: string): Generator<string> {
  const [metric = ''] = series.split('{');
  for (const [pair, label = ''] of series.matchAll(/(\w+)="(?:[^"\\]|\\.)*"/g))
    yield `metric ${metric}{${hasFixedValues(metric, label) ? pair : label}}`;
}

function* findKeys(path: string, value: Json): Generator<string> {
  if (value === null) return;
  if (Array.isArray(value)) {
    yield `${path}: array`;
    for (const item of value) yield* findKeys(`${path}[]`, item);
  } else if (typeof value === 'object') {
    // Each kind of event has its own keys, and so has each format of the history file.
    const variant = value.time === undefined ? value.format : value.kind;
    const parent = variant === undefined ? path : `${path}(${variant})`;
    yield `${parent}: object`;
    // A numeric key is a node ID or a link number.
    for (const [key, child] of Object.entries(value))
      yield* findKeys(`${parent}.${key.replace(/^\d+$/, 'N')}`, child);
  } else yield `${path}: ${typeof value}`;
}
