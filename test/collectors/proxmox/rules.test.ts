import { expect, test } from 'vitest';
import { effectOf } from '../../../exporter/collectors/proxmox/affinity.ts';
import { type Files, stateOf, status } from './pve.ts';

const effectWith = (rules: string) => {
  const files: Files = { ...status({}), 'ha/rules.cfg': rules };
  return effectOf(stateOf(files))('vm:1');
};
const together = 'resource-affinity: a\n\tresources vm:1,vm:2\n\taffinity positive\n\n';
const apart = (...guests: string[]) =>
  `resource-affinity: b\n\tresources ${guests.join()}\n\taffinity negative\n\n`;

test('what keeps away from one guest keeps away from those that stay with it', () => {
  expect(effectWith(together + apart('vm:2', 'vm:3'))).toMatchObject({
    mates: ['vm:2'],
    rivals: ['vm:3'],
  });
});
