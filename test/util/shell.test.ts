import { expect, test } from 'vitest';
import { wrapCommandInSsh } from '../../exporter/util/shell.ts';

test.each([
  ['node2', 'ssh node2 uptime'],
  ['-v', 'ssh -- -v uptime'],
  ["a b'c", "ssh 'a b'\\''c' uptime"],
])('the host name %j is one argument of ssh, and no option', (host, command) => {
  expect(wrapCommandInSsh(host, 'uptime')).toBe(command);
});
