import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { findAlertingFiles } from '../support/rule-files.ts';
import type { Release } from './releases.ts';

/** A receiver in alertmanager.yml: its `name`, and lists such as `slack_configs`. */
export type Receiver = Readonly<Record<string, unknown>>;

/** The content of alertmanager.yml. */
export interface AlertmanagerConfig {
  readonly route: object;
  readonly receivers: readonly Receiver[];
}

/** Reads the configuration that a release ships, with all example receivers uncommented. */
export function readShippedConfig(release: Release = 'current'): AlertmanagerConfig {
  const text = readFileSync(findAlertingFiles(release).alertmanager, 'utf8');
  const examples = /^ {4}# \w+_configs:.*\n( {4}# {3}.*\n)*/gm;
  return parse(text.replace(examples, (lines) => lines.replace(/^ {4}# /gm, '    ')));
}

/**
 * Creates the configuration that most users already have: Alertmanager's default times and
 * templates, and a pager for critical alerts. `firstRoutes` precede its own route.
 */
export function createOrdinaryConfig(
  firstRoutes: readonly object[] = [],
): AlertmanagerConfig {
  const route = {
    receiver: 'operators',
    group_by: ['alertname', 'cluster'],
    group_wait: '30s',
    group_interval: '5m',
    repeat_interval: '4h',
    routes: [...firstRoutes, { matchers: ['severity="critical"'], receiver: 'pager' }],
  };
  const receivers = [
    { name: 'operators', slack_configs: [{ send_resolved: true }] },
    { name: 'pager', pagerduty_configs: [{ routing_key: 'KEY' }] },
  ];
  return { route, receivers };
}

/** Creates the ordinary configuration, with the route that the manual says to add. */
export function createConfigFromManual(): AlertmanagerConfig {
  const manual = readFileSync('docs/get-started.md', 'utf8');
  const route = Array.from(
    manual.matchAll(/```yaml\n(.*?)```/gs),
    ([, yaml = '']) => yaml,
  ).find((yaml) => yaml.includes('CorosyncQuorumLost'));
  if (route === undefined)
    throw new Error('docs/get-started.md has no route for CorosyncQuorumLost');
  return createOrdinaryConfig(parse(route));
}
