import { expect, test } from 'vitest';
import { resolveAffinity } from '../../../exporter/collectors/proxmox/affinity.ts';
import { readState, status } from './pve.ts';

const buildRule = (affinity: string, ...guests: string[]): string =>
  `resource-affinity: r\n\tresources ${guests.join()}\n\taffinity ${affinity}\n\n`;

test('negative affinity extends to the guests that are kept together', () => {
  const text =
    buildRule('positive', 'vm:1', 'vm:2') + buildRule('negative', 'vm:2', 'vm:3');
  const { rules } = readState({ ...status({}), 'ha/rules.cfg': text });
  expect(resolveAffinity(rules, 'vm:1')).toMatchObject({
    together: ['vm:2'],
    apart: ['vm:3'],
  });
});
