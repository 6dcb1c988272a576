import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';

const FILE = 'config/alertmanager.yml';
const { route, inhibit_rules } = parse(readFileSync(FILE, 'utf8'));

test.skipIf(spawnSync('amtool', ['--version']).status !== 0).each([
  ['CorosyncQuorumLost', 'critical', 'pager,operators'],
  ['PacemakerResourceDown', 'critical', 'pager,operators'],
  ['CorosyncLinkDown', 'warning', 'operators'],
])('%s, which is %s, reaches %s', (name, severity, receivers) => {
  const labels = [`alertname=${name}`, `severity=${severity}`];
  const command = ['config', 'routes', 'test', `--config.file=${FILE}`, ...labels];
  expect(
    execFileSync('amtool', command, { encoding: 'utf8', stdio: 'pipe' }).trim(),
  ).toBe(receivers);
});

test('the manual has the shipped route for the quorum alerts', () => {
  const manual = readFileSync('docs/get-started.md', 'utf8');
  const [documented] = parse(/```yaml\n(- matchers[^`]*)```/.exec(manual)?.[1] ?? '');
  const { routes: _, ...shipped } = route.routes[0];
  expect(documented).toEqual({
    ...shipped,
    group_by: route.group_by,
    receiver: 'pager',
  });
});

test('only an alert about a whole cluster, a node or its Pacemaker inhibits others', () => {
  for (const { source_matchers } of inhibit_rules)
    expect(source_matchers.join()).toMatch(
      /^alertname=~?"(\|?(CorosyncQuorumLost|CorosyncSilent|CorosyncNodeMissing|PacemakerNotRunning|PacemakerDown))+"$/,
    );
});
