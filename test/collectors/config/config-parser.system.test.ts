// @module-tag soak/properties

import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findUnappliedConfigKeys } from '../../../exporter/collectors/corosync/config/config-drift.ts';
import { parseCorosyncConf } from '../../../exporter/collectors/corosync/config/config-parser.ts';
import type { CmapSettings } from '../../../exporter/corosync/nodelist.ts';
import { Lab } from '../../lab/lab.ts';
import { getLinkAddress } from '../../lab/network.ts';
import {
  describeRunning,
  editArbitrary,
  formatConfig,
  listDifferences,
  selectFileKeys,
  settingsArbitrary,
  styleArbitrary,
} from './config-generator.ts';

const seed = Number(process.env.DRIFT_SEED ?? 64);
const numRuns = Number(process.env.DRIFT_RUNS ?? 200);
const timeout = 60_000 * numRuns;

let lab: Lab;
/** The sections that keep Corosync's state and log inside the lab. */
let labSections: string;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 1, links: 2 });
  const text = readFileSync(lab.node(1).configFile, 'utf8');
  labSections = text.slice(text.indexOf('system {'), text.indexOf('quorum {'));
  await lab.node(1).kill();
});
afterAll(() => lab?.down());

/** Starts a real Corosync with a file, and returns its cmap. */
async function loadInCorosync(text: string): Promise<CmapSettings> {
  const node = lab.node(1);
  node.configure(() => labSections + text);
  await node.start();
  try {
    let output = '';
    const readCmap = async () => {
      const { code, stdout } = await lab.exec(1, 'corosync-cmapctl');
      output = stdout;
      return code;
    };
    await expect.poll(readCmap).toBe(0);
    const rows = output.matchAll(/^(\S+) \(\w+\) = (.*)$/gm);
    return new Map(Array.from(rows, ([, key = '', value = '']) => [key, value]));
  } finally {
    await node.kill();
  }
}

test('the drift between two files is the difference between their cmaps', {
  timeout,
}, async () => {
  const property = fc.property(
    settingsArbitrary,
    fc.array(editArbitrary, { minLength: 1, maxLength: 5 }),
    fc.tuple(styleArbitrary, styleArbitrary),
    async (settings, edits, styles) => {
      const oldText = formatConfig(settings, styles[0]);
      const newText = formatConfig(Object.assign({}, settings, ...edits), styles[1]);
      const oldCmap = await loadInCorosync(oldText);
      const newKeys = selectFileKeys(await loadInCorosync(newText));
      expect(selectFileKeys(parseCorosyncConf(newText, false))).toEqual(newKeys);
      expect(findUnappliedConfigKeys(oldText, describeRunning(oldCmap))).toEqual([]);
      expect(
        [...findUnappliedConfigKeys(newText, describeRunning(oldCmap))].sort(),
      ).toEqual(listDifferences(selectFileKeys(oldCmap), newKeys));
    },
  );
  await fc.assert(property, { seed, numRuns, endOnFailure: true });
});

test('a syntax error is reported if and only if Corosync reports one', {
  timeout,
}, async () => {
  const lines = [
    ...[
      '}',
      '{',
      'extra {',
      'extra { # why',
      '} # end',
      'stray',
      '; comment',
      '// a: b',
    ],
    ...[
      'a key: 1',
      'key = 1',
      'key: {a}',
      'key: }',
      'key:',
      '\u00a0key: 1',
      '\ufeff# a',
    ],
    ...['key: a # b', 'totem.extra: x', `#${'x'.repeat(400)}`, `#${'x'.repeat(600)}`],
  ];
  const files = await fc.sample(fc.tuple(settingsArbitrary, styleArbitrary, fc.nat()), {
    seed,
    numRuns: 4 * numRuns,
  });
  for (const [index, [settings, style, position]] of files.entries()) {
    const parts = formatConfig(settings, style).split('\n');
    parts.splice(position % parts.length, 0, `${lines[index % lines.length]}`);
    const text = labSections + parts.join('\n');
    lab.node(1).configure(() => text);
    const { stderr } = await lab.exec(1, 'corosync', ['-t']);
    expect(parseCorosyncConf(text, false) === undefined, `${stderr}\n${text}`).toBe(
      stderr.includes('parser error'),
    );
  }
});

test.each(['udp', 'udpu'])('an older file for %s has no drift', async (transport) => {
  const address = getLinkAddress(1, 0);
  const text = `compatibility: whitetank
totem {
  version: 2
  cluster_name: old
  transport: ${transport}
  clear_node_high_bit: yes
  rrp_mode: none
  interface {
    ringnumber: 0
    bindnetaddr: ${address.replace(/\d+$/, '0')}
    ttl: 1
    member {
      memberaddr: ${address}
    }
    member {
      memberaddr: 192.0.2.9
    }
  }
}
service {
  name: pacemaker
  ver: 1
}
amf {
  mode: disabled
}
nodelist {
  node {
    ring0_addr: ${address}
  }
}
`;
  const running = describeRunning(await loadInCorosync(text));
  expect(findUnappliedConfigKeys(text, running)).toEqual([]);
  expect(
    findUnappliedConfigKeys(text.replace('ttl: 1', 'mcastport: 5500'), running),
  ).toEqual(['mcastport', 'ttl']);
});
