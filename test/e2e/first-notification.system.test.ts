import { execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findTextDefects } from '../fault-injection/alert-text.ts';
import { Alertmanager, type DeliveredAlert } from '../lab/alertmanager.ts';
import { createConfigFromManual } from '../lab/alertmanager-configs.ts';
import { Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { allowForDelay, collectOutput } from '../lab/processes.ts';
import { Prometheus, WITH_TARGET_LABEL_NODE } from '../lab/prometheus.ts';

// Follows docs/get-started.md, for an operator who already has an ordinary Alertmanager, and
// gives all targets a label `node`.

let lab: Lab;
let prometheus: Prometheus;
let alertmanager: Alertmanager;

beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  await Exporter.startOnAllNodes(lab);
  alertmanager = new Alertmanager(lab, createConfigFromManual());
  prometheus = new Prometheus(lab, { interval: '5s', job: WITH_TARGET_LABEL_NODE });
});
afterAll(() => lab?.down());

async function waitForDelivery(alert: string): Promise<DeliveredAlert> {
  await expect
    .poll(() => alertmanager.findDelivery(alert), { timeout: allowForDelay(60) })
    .toBeDefined();
  return alertmanager.findDelivery(alert) as DeliveredAlert;
}

test('the test alert of the installation guide reaches the receiver', async () => {
  await expect.poll(() => prometheus.query('corosync_up == 1')).toHaveLength(3);
  copyFileSync(
    'config/test-alert.yml',
    join(prometheus.configDirectory, 'alerts-test.yml'),
  );
  const [setLinks = 'false'] =
    /sed -i .*(?=corosync\/\*)/.exec(readFileSync('docs/get-started.md', 'utf8')) ?? [];
  execFileSync('sh', ['-c', `${setLinks} alerts*`], {
    cwd: prometheus.configDirectory,
  });
  prometheus.process.kill('SIGHUP');

  const { annotations } = await waitForDelivery('Test');
  expect(annotations.summary).toBe('production: test, the quorum alert sees 3 nodes');
});

test('an isolated node is notified as CorosyncNodeWithoutQuorum, not as a loss of quorum', async () => {
  await expect.poll(() => prometheus.query('corosync_up == 1')).toHaveLength(3);
  lab.partition([1, 2], [3]);

  const alert = await waitForDelivery('CorosyncNodeWithoutQuorum');
  expect(alert.labels).toMatchObject({
    cluster: 'production',
    severity: 'critical',
    node: 'node3',
    instance: 'node3',
  });
  expect(findTextDefects(alert)).toEqual([]);
  expect(
    await prometheus.query(
      'last_over_time(ALERTS{alertname="CorosyncQuorumLost"}[1h])',
    ),
  ).toEqual([]);
});

test('a loss of quorum opens a page of its own, with its cause and a next step, and then resolves it', async () => {
  lab.partition([1], [2], [3]);

  const alert = await waitForDelivery('CorosyncQuorumLost');
  expect(alert.labels).toMatchObject({ cluster: 'production', severity: 'critical' });
  expect(alert.annotations.summary).toBe('production: quorum lost');
  expect(alert.annotations.description).toMatch(
    / Cause: .+\. Next step, on node\d: \S/,
  );
  expect(findTextDefects(alert)).toEqual([]);
  const link = `${alert.annotations.runbook_url}`;
  expect(link).toBe('http://node1:15405/docs/alerts#corosyncquorumlost');
  const { stdout } = await collectOutput(lab.spawnOutside('curl', ['-s', link]));
  expect(stdout).toContain('<h3 id="corosyncquorumlost">');
  const findPage = () =>
    alertmanager
      .listIncidents()
      .find(({ title }) => title.includes('CorosyncQuorumLost'));
  await expect.poll(findPage).toBeDefined();

  lab.heal();
  // Without the route from the manual, this would take five minutes.
  await expect
    .poll(() => findPage()?.resolvedAtMs, { timeout: allowForDelay(60) })
    .toBeDefined();
});
