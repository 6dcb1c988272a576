import { expect, test } from 'vitest';
import { proxmoxCollector } from '../../../exporter/collectors/proxmox/collector.ts';
import type { RunningCorosyncConfig } from '../../../exporter/corosync/config.ts';
import { createReading } from '../../../exporter/model/component.ts';
import { buildCluster } from '../../support/states.ts';
import { runCollectorChecks } from '../run-collector-checks.ts';
import { identifyProblem, readState, status, THREE_GUESTS } from './pve.ts';

function listProblems(
  [tokenTimeoutSeconds, consensusTimeoutSeconds]: readonly [number, number],
  slowBondOfEachLink: readonly (string | undefined)[] = [],
  files = status(THREE_GUESTS),
): string[] {
  const cluster = buildCluster();
  const configuration = {
    ...(cluster.configuration as RunningCorosyncConfig),
    tokenTimeoutSeconds,
    consensusTimeoutSeconds,
  };
  const linkInterfaces = slowBondOfEachLink.map((slowLacpBond, link) => ({
    link,
    ports: [],
    slowLacpBond,
  }));
  const { failing } = runCollectorChecks(proxmoxCollector, {
    ...cluster,
    proxmox: createReading(readState(files)),
    configuration,
    linkInterfaces,
  });
  return failing.map(identifyProblem).filter((each) => /Timeout|Lacp/.test(each));
}

test("Corosync's default timeouts exceed the limit of Proxmox VE from 29 nodes", () => {
  const withDefaults = (nodes: number) => {
    const token = 3 + 0.65 * (nodes - 2);
    return listProblems([token, 1.2 * token]);
  };
  expect(withDefaults(28)).toEqual([]);
  expect(withDefaults(29)).toEqual(['ProxmoxTokenTimeoutTooLong']);
});

test('the consensus timeout counts as configured, and exactly 45 s is allowed', () => {
  expect(listProblems([5, 40])).toEqual([]);
  expect(listProblems([5, 41])).toEqual(['ProxmoxTokenTimeoutTooLong']);
});

test('a slow LACP bond is reported only if no link avoids it', () => {
  const reported = ['ProxmoxSlowLacpBond node1 bond0'];
  expect(listProblems([3, 3.6], ['bond0'])).toEqual(reported);
  expect(listProblems([3, 3.6], ['bond0', 'bond0'])).toEqual(reported);
  expect(listProblems([3, 3.6], ['bond0', undefined])).toEqual([]);
  expect(listProblems([3, 3.6], ['bond0', 'bond1'])).toEqual([]);
});

test('nothing is reported without HA guests, or while HA is disarmed', () => {
  const disarmed = status(THREE_GUESTS, { disarm: { state: 'disarmed' } });
  for (const files of [status({}), disarmed])
    expect(listProblems([30, 36], ['bond0'], files)).toEqual([]);
});
