import { expect, test } from 'vitest';
import {
  allChecks,
  checksByComponent,
  PROMETHEUS_ONLY_ALERTS,
} from '../../exporter/health/catalog.ts';
import { fillTemplate } from '../../exporter/util/text.ts';

test('each check and variant is declared once, and none has the name of a Prometheus-only alert', () => {
  const names = [
    ...allChecks.map(({ id, variant = '' }) => id + variant),
    ...PROMETHEUS_ONLY_ALERTS,
  ];
  expect(names.filter((name, i) => names.indexOf(name) !== i)).toEqual([]);
});

test('texts use only the labels of their check', () => {
  for (const { id, labels, summary, impact } of allChecks)
    fillTemplate(`${summary} ${impact}`, (name) => {
      expect(labels, id).toContain(name);
      return '';
    });
});

test('no subject label collides with a label of Prometheus or of the health metrics', () => {
  const reserved =
    'cluster instance job check variant state severity component about problem cause command'.split(
      ' ',
    );
  expect(
    allChecks.filter(({ labels }) => labels.some((name) => reserved.includes(name))),
  ).toEqual([]);
});

test('a check has a delay unless it is informational', () => {
  for (const { id, severity, forSeconds } of allChecks)
    expect(forSeconds === undefined, id).toBe(severity === 'info');
});

test('inhibitors exist, and never inhibit each other in a circle', () => {
  const listInhibitors = (id: string) =>
    allChecks
      .filter((check) => check.id === id)
      .flatMap(({ inhibitedBy = [] }) => inhibitedBy)
      .map((each) => (typeof each === 'string' ? each : each.id));
  const ids = allChecks.map(({ id }) => id);
  for (const id of ids) {
    const reachable = new Set(listInhibitors(id));
    for (const next of reachable)
      for (const each of listInhibitors(next)) reachable.add(each);
    expect(ids, id).toEqual(expect.arrayContaining([...reachable]));
    expect(reachable, id).not.toContain(id);
  }
});

test('no Corosync check inhibits a critical DRBD check', () => {
  const drbd = checksByComponent.find(({ name }) => name === 'drbd')?.checks ?? [];
  const critical = drbd.filter(({ severity }) => severity === 'critical');
  expect(critical).not.toEqual([]);
  expect(critical.flatMap(({ inhibitedBy = [] }) => inhibitedBy)).toEqual([]);
});

test('a summary fits the 60 characters of a phone, with the cluster and short names', () => {
  const summaries = allChecks.map(
    ({ summary }) => `production: ${fillTemplate(summary, () => 'node1')}`,
  );
  expect(summaries.filter(({ length }) => length > 60)).toEqual([]);
});
