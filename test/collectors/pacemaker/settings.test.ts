import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { pacemakerCollector } from '../../../exporter/collectors/pacemaker/collector.ts';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import {
  parseCrmVerifyErrors,
  parseSbdFileTimeouts,
} from '../../../exporter/collectors/pacemaker/parse/settings.ts';
import { parsePacemakerDurationSeconds } from '../../../exporter/collectors/pacemaker/parse/values.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import type { RunningCorosyncConfig } from '../../../exporter/corosync/config.ts';
import { createReading } from '../../../exporter/model/component.ts';
import { pythonTest } from '../../support/python.ts';
import { buildCluster } from '../../support/states.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { runCollectorChecks } from '../run-collector-checks.ts';

type Pairs = Readonly<Record<string, string>>;

interface Settings {
  readonly options?: Pairs;
  /** The parameters of a fence device. Without them, there is no device. */
  readonly device?: Pairs;
  /** The attributes in sbd.xml. Null stands for a helper that writes no such file. */
  readonly sbd?: string | null;
  readonly version?: string;
  readonly qdeviceSyncTimeoutSeconds?: number;
}

const formatPairs = (pairs: Pairs): string =>
  Object.entries(pairs)
    .map(([name, value]) => `<nvpair name="${name}" value="${value}"/>`)
    .join('');

/** Lists the failing checks of a cluster whose token and consensus timeouts add up to 66 s. */
function listProblems({
  options = {},
  device,
  sbd = '',
  version = '2.1.5-a3f4',
  qdeviceSyncTimeoutSeconds,
}: Settings): string[] {
  const state = parsePacemakerStatus(
    `<pacemaker-result><summary><current_dc version="${version}"/><cluster_options stonith-enabled="true"/></summary>
      <nodes><node name="node1" id="1" type="member" online="true"/></nodes>
      <resources>${device ? '<resource id="pdu" resource_agent="stonith:fence_apc" role="Stopped"/>' : ''}</resources></pacemaker-result>`,
    `<configuration><crm_config><cluster_property_set>${formatPairs(options)}</cluster_property_set></crm_config>
      <resources><primitive id="pdu"><instance_attributes>${formatPairs(device ?? {})}</instance_attributes></primitive></resources></configuration>`,
  ) as PacemakerState;
  const cluster = buildCluster();
  const configuration = {
    ...(cluster.configuration as RunningCorosyncConfig),
    tokenTimeoutSeconds: 30,
    consensusTimeoutSeconds: 36,
    qdeviceSyncTimeoutSeconds,
  };
  const sbdTimeouts = parseSbdFileTimeouts(sbd === null ? undefined : `<sbd ${sbd}/>`);
  return Array.from(
    runCollectorChecks(pacemakerCollector, {
      ...cluster,
      pacemaker: createReading(state),
      configuration,
      sbdTimeouts,
    }).failing.filter(({ check }) => check.id.includes('Timeout')),
    ({ check, severity }) => `${severity} ${check.id}/${check.variant}`,
  );
}

const DISKLESS = 'devices="0" watchdog-timeout="5"';

test.each<[string, Settings]>([
  ['warning PacemakerFencingTimeoutTooShort/delay', { device: { delay: '60' } }],
  [
    'warning PacemakerFencingTimeoutTooShort/delay',
    {
      device: { delay: '30' },
      options: { 'fencing-timeout': '20s', 'stonith-timeout': '5min' },
    },
  ],
  [
    'warning PacemakerFencingTimeoutTooShort/watchdog',
    { options: { 'stonith-watchdog-timeout': '2min' } },
  ],
  [
    'warning PacemakerSbdTimeoutConflict/watchdog',
    { options: { 'stonith-watchdog-timeout': '5s' }, sbd: DISKLESS },
  ],
  [
    'warning PacemakerSbdTimeoutConflict/qdevice',
    { qdeviceSyncTimeoutSeconds: 30, sbd: DISKLESS },
  ],
  [
    'info PacemakerSbdTimeoutConflict/startDelay',
    { sbd: 'devices="1" delay-start="65"' },
  ],
])('%s is reported for %j', (problem, settings) => {
  expect(listProblems(settings)).toEqual([problem]);
});

test.each<[string, Settings]>([
  ['a delay within the timeout', { device: { delay: '59' } }],
  [
    "a delay within the device's own timeout",
    { device: { delay: '90', pcmk_reboot_timeout: '900' } },
  ],
  [
    'a timeout in another notation',
    { device: { delay: '90' }, options: { 'stonith-timeout': 'PT5M' } },
  ],
  [
    'a helper that hides stonith-timeout',
    { options: { 'stonith-watchdog-timeout': '120' }, sbd: null },
  ],
  [
    'a Pacemaker that extends the timeout',
    { options: { 'stonith-watchdog-timeout': '120' }, version: '2.1.10-1.el9' },
  ],
  [
    "a watchdog timeout within the fencer's margin",
    { options: { 'stonith-watchdog-timeout': '70' } },
  ],
  [
    'a watchdog that is faster than Pacemaker assumes',
    { options: { 'stonith-watchdog-timeout': '10' }, sbd: DISKLESS },
  ],
  [
    'an automatic watchdog timeout',
    { options: { 'stonith-watchdog-timeout': '-1' }, sbd: DISKLESS },
  ],
  [
    'disabled watchdog fencing',
    { options: { 'stonith-watchdog-timeout': '0' }, sbd: DISKLESS },
  ],
  [
    'a quorum device and an SBD device',
    { qdeviceSyncTimeoutSeconds: 30, sbd: 'devices="1" watchdog-timeout="5"' },
  ],
  [
    'a watchdog that waits for the quorum device',
    { qdeviceSyncTimeoutSeconds: 30, sbd: 'devices="0" watchdog-timeout="35"' },
  ],
  ['a start delay of 1, which means yes', { sbd: 'devices="1" delay-start="1"' }],
  ['a start delay that covers the token', { sbd: 'devices="1" delay-start="216"' }],
])('nothing is reported for %s', (_, settings) => {
  expect(listProblems(settings)).toEqual([]);
});

pythonTest("the helper publishes only the durations in sbd's file", () => {
  const publish = (input: string) =>
    parseSbdFileTimeouts(
      execFileSync(
        'python3',
        [resolve('test/helpers/run_pacemaker_settings_step.py'), 'sbd'],
        { cwd: tempDir, input, encoding: 'utf8' },
      ),
    );
  expect(
    publish('#SBD_DEVICE="/dev/a"\nSBD_WATCHDOG_TIMEOUT="15"\nSBD_DELAY_START=yes\n'),
  ).toEqual({ isDiskless: true, watchdogSeconds: 15 });
  expect(
    publish(
      'SBD_OPTS="-d /dev/a -1 30"\nSBD_WATCHDOG_TIMEOUT=5\nSBD_DELAY_START=2min\n',
    ),
  ).toEqual({ isDiskless: false, startDelaySeconds: 120 });
});

test('any text parses to a duration or to nothing, and equal durations agree', async () => {
  const property = fc.property(fc.string(), fc.nat(9999), (text, minutes) => {
    expect(parsePacemakerDurationSeconds(text) ?? 0).toBeGreaterThanOrEqual(0);
    expect(parseSbdFileTimeouts(text) ?? parseCrmVerifyErrors(text)).toBeUndefined();
    expect(parsePacemakerDurationSeconds(`${minutes}min`)).toBe(
      parsePacemakerDurationSeconds(`${60 * minutes}`),
    );
  });
  await fc.assert(property, { seed: 1 });
});
