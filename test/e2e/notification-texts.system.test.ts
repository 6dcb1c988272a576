import { afterAll, beforeAll, expect, test } from 'vitest';
import { Alertmanager, type ReceivedMessage } from '../lab/alertmanager.ts';
import { readShippedConfig } from '../lab/alertmanager-configs.ts';
import { Lab } from '../lab/lab.ts';

// Tests what a real Alertmanager sends with the shipped template and example receivers.

let lab: Lab;
let alertmanager: Alertmanager;

const MARKUP = '<b>*a*</b> & <!channel> _b_';
const minutesAgo = (minutes: number): string =>
  new Date(Date.now() - 60_000 * minutes).toISOString();

/** An alert that began before the `group_wait` is sent at once. */
const createAlert = (cluster: string, resource: string, times: object = {}) => ({
  labels: {
    alertname: 'PacemakerResourceDown',
    severity: 'critical',
    cluster,
    resource,
  },
  annotations: {
    summary: `${cluster}: ${resource} is down`,
    cause: 'vip is banned.',
    impact: 'Clients cannot use it.',
    next_step: 'on node1: diff <(a) b',
  },
  startsAt: minutesAgo(9),
  ...times,
});

async function waitForMessage(
  service: ReceivedMessage['service'],
  text: string,
): Promise<ReceivedMessage['fields'] | undefined> {
  const find = () =>
    alertmanager
      .listMessages(service)
      .find(({ fields }) => JSON.stringify(fields).includes(text))?.fields;
  await expect.poll(find, { timeout: 90_000 }).toBeDefined();
  return find();
}

beforeAll(async () => {
  lab = await Lab.up({ nodes: 1 });
  // notification-routes.system.test.ts tests the intervals.
  const route = {
    receiver: 'operators',
    group_by: ['cluster'],
    group_interval: '10s',
    routes: [{ receiver: 'pager', continue: true }, { receiver: 'operators' }],
  };
  alertmanager = new Alertmanager(lab, { ...readShippedConfig(), route });
});
afterAll(() => lab?.down());

test('each receiver gets the summary, cause, impact and next step, with markup as text', async () => {
  await alertmanager.sendAlerts([createAlert('markup', MARKUP)]);
  const title = `[CRITICAL] markup: ${MARKUP} is down`;
  const body =
    'Cause: vip is banned.\nImpact: Clients cannot use it.\nNext step: on node1: diff <(a) b';
  const escapeMarkup = (text: string): string =>
    text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

  const telegram = await waitForMessage('telegram', 'markup');
  expect(telegram?.text).toBe(`${title}\n${body}`);
  expect(telegram).not.toHaveProperty('parse_mode');
  expect(await waitForMessage('slack', 'markup')).toMatchObject({
    title: escapeMarkup(title),
    text: escapeMarkup(body),
    fallback: escapeMarkup(`${title}\n${body}`),
    mrkdwn_in: ['pretext'],
  });
  const mail = await waitForMessage('mail', 'markup');
  expect(mail?.subject).toBe(title);
  expect(mail?.plain?.replaceAll('\r', '')).toBe(`${title}\n${body}`);
  expect(mail?.html).toContain(escapeMarkup(title));
  expect(mail?.html).toContain('diff &lt;(a) b');
  expect(await waitForMessage('pagerduty', 'markup')).toMatchObject({ title });
  expect(await waitForMessage('opsgenie', 'markup')).toMatchObject({
    title,
    description: body,
  });
});

test('a message about an alert that has ended names the alerts that still fire first', async () => {
  await alertmanager.sendAlerts([
    createAlert('partly', 'web'),
    createAlert('partly', 'db'),
  ]);
  await waitForMessage('telegram', 'Also firing: partly');
  await alertmanager.sendAlerts([
    createAlert('partly', 'web', { endsAt: minutesAgo(0) }),
  ]);

  expect((await waitForMessage('telegram', 'for web ended'))?.text).toMatch(
    /^\[CRITICAL\] partly: db is down\n.*\nPacemakerResourceDown for web ended at \S+ UTC\.$/s,
  );
});

test('a resolved message names the alerts that have ended, and not their faults', async () => {
  await alertmanager.sendAlerts([createAlert('ended', 'web')]);
  await waitForMessage('telegram', 'ended: web is down');
  await alertmanager.sendAlerts([
    createAlert('ended', 'vip', { endsAt: minutesAgo(0.5) }),
    createAlert('ended', 'web', { endsAt: minutesAgo(0) }),
  ]);

  expect((await waitForMessage('telegram', '[RESOLVED]'))?.text).toMatch(
    /^\[RESOLVED\] ended: PacemakerResourceDown for web ended at \S+ UTC\nIt had fired since .* UTC\.\nPacemakerResourceDown for vip ended at \S+ UTC\.$/,
  );
  await waitForMessage('slack', '[RESOLVED]');
  await waitForMessage('mail', '[RESOLVED]');
});
