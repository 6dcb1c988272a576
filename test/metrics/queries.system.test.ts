// @module-tag soak/corosync

import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter, seesAllPeers } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { Prometheus } from '../lab/prometheus.ts';
import { findUndocumentedValues } from '../support/label-values.ts';

// Asks a real Prometheus the queries of docs/metrics.md. Each test continues the previous one.

const PAGE = readFileSync('docs/metrics.md', 'utf8');
const QUERIES = [...PAGE.matchAll(/^\*\*(.*?)\*\*.*\n\n```promql\n([^`]*)\n```/gm)];

const NO_QUORUM = 'Which clusters lack quorum now?';
const SILENT = 'Which nodes cannot report?';
const LOSSES = 'How often did each node lose quorum last week?';
const MISSING = 'Which nodes are missing?';
const MEMBERS = 'How many members does each cluster have?';
const SPARE = 'How many votes are to spare?';
const FAILED = 'Which nodes failed last week, and how often?';
const HEALTHY = {
  [NO_QUORUM]: {},
  [SILENT]: {},
  [LOSSES]: { node1: 0, node2: 0, node3: 0 },
  [MISSING]: {},
  [MEMBERS]: { production: 3 },
  [SPARE]: { production: 1 },
  [FAILED]: {},
  'Has a dispatch failed for an unusual reason?': {},
};

let lab: Lab;
let exporters: Exporter[];
let prometheus: Prometheus;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  exporters = await Exporter.startOnAllNodes(lab);
  prometheus = new Prometheus(lab, { interval: '3s', globalInterval: '1m' });
});
afterAll(() => lab?.down());

async function ask(query) {
  const entries = (await prometheus.query(query)).map(({ labels, value }) => [
    [labels.instance, labels.node].filter(Boolean).join(' ') || labels.cluster,
    value,
  ]);
  return Object.fromEntries(entries);
}

async function expectAnswers(differences) {
  const askAll = async () =>
    Object.fromEntries(
      await Promise.all(
        QUERIES.map(async ([, question, query]) => [question, await ask(query)]),
      ),
    );
  await expect
    .poll(askAll, { interval: 1000, timeout: 120_000 })
    .toEqual({ ...HEALTHY, ...differences });
}

test('a healthy cluster has all members, a spare vote and no loss', async () => {
  expect(QUERIES).toHaveLength(PAGE.split('```promql').length - 1);
  await expectAnswers({});
});

test('a rolling restart shows each missing node, and leaves no loss or failure', async () => {
  for (const node of lab.nodes) {
    await node.stop();
    const peers = lab.nodes.filter((each) => each !== node);
    await expectAnswers({
      [SILENT]: { [node.name]: 0 },
      [MISSING]: Object.fromEntries(
        peers.map(({ name }) => [`${name} ${node.name}`, 0]),
      ),
      [MEMBERS]: { production: 2 },
      [SPARE]: { production: 0 },
    });
    await node.start();
    for (const exporter of exporters) await exporter.scrapeUntil(seesAllPeers(lab));
    await expectAnswers({});
  }
  const once = { node1: 1, node2: 1, node3: 1 };
  expect(await ask('corosync_quorum_transitions_total{to="inquorate"}')).toEqual(once);
  // The query about dispatch errors is empty only because of the code that it omits.
  const usualErrors = QUERIES.at(-1)[2].replace('!=', '=');
  expect(await ask(usualErrors)).toEqual(once);
});

test('an isolated node, and then a split of the rest, are counted once on each node', async () => {
  lab.partition([1, 2], [3]);
  const missing = {
    'node1 node3': 0,
    'node2 node3': 0,
    'node3 node1': 0,
    'node3 node2': 0,
  };
  await expectAnswers({
    [LOSSES]: { node1: 0, node2: 0, node3: 1 },
    [MISSING]: missing,
    [MEMBERS]: { production: 2 },
    [SPARE]: { production: 0 },
    [FAILED]: { node3: 1 },
  });
  lab.partition([1], [2], [3]);
  const counts = { [LOSSES]: { node1: 1, node2: 1, node3: 1 }, [FAILED]: { node3: 1 } };
  await expectAnswers({
    ...counts,
    [NO_QUORUM]: { production: 0 },
    [MISSING]: { ...missing, 'node1 node2': 0, 'node2 node1': 0 },
    [MEMBERS]: { production: 1 },
    [SPARE]: { production: -1 },
  });
  const { body } = await exporters[0].scrape();
  expect(findUndocumentedValues(body.split('\n'))).toEqual([]);
});
