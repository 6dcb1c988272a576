// @module-tag soak/reboots

import { expect, test } from 'vitest';
import { createOptionsWithStateDir, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { runMayRebootOnNode } from '../lab/may-reboot.ts';

test.each<[string, (text: string) => string]>([
  [
    'udpu',
    (text) =>
      text
        .replace(/ *transport: \w+\n/, '')
        .replace('totem {', '$&\n  transport: udpu'),
  ],
  ['no quorum provider', (text) => text.replace(/ *provider: \w+\n/, '')],
])(
  'with %s, the checks that can never run do not block a reboot',
  async (_, configure) => {
    const lab = await Lab.up({ nodes: 3 });
    try {
      for (const node of lab.nodes) await node.stop();
      for (const node of lab.nodes) node.configure(configure);
      for (const node of lab.nodes) await node.start();
      await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
      await expect
        .poll(() => runMayRebootOnNode(lab, 1, 'node2'))
        .toMatch(/^0 node2 may reboot\.\n/);
    } finally {
      await lab.down();
    }
  },
);
