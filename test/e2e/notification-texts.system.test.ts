import { afterAll, beforeAll, expect, test } from 'vitest';
import { Alertmanager, type ReceivedMessage } from '../lab/alertmanager.ts';
import { Lab } from '../lab/lab.ts';
import { collectOutput } from '../lab/processes.ts';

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

async function post(alerts: readonly object[]): Promise<void> {
  const args = [
    '-sf',
    '--json',
    JSON.stringify(alerts),
    'http://127.0.0.1:9093/api/v2/alerts',
  ];
  await expect
    .poll(async () => (await collectOutput(lab.spawnOutside('curl', args))).code)
    .toBe(0);
}

async function waitForMessage(
  receiver: ReceivedMessage['receiver'],
  text: string,
): Promise<ReceivedMessage['fields'] | undefined> {
  const find = () =>
    alertmanager
      .listMessages(receiver)
      .find(({ fields }) => JSON.stringify(fields).includes(text))?.fields;
  await expect.poll(find, { timeout: 90_000 }).toBeDefined();
  return find();
}

beforeAll(async () => {
  lab = await Lab.up({ nodes: 1 });
  alertmanager = new Alertmanager(lab);
});
afterAll(() => lab?.down());

test('each receiver gets the summary, cause, impact and next step, with markup as text', async () => {
  await post([createAlert('markup', MARKUP)]);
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
});

test('a critical alert that hands over to an inhibited warning sends no all-clear', async () => {
  const warning = {
    labels: {
      alertname: 'CorosyncNodeVanished',
      severity: 'warning',
      cluster: 'reset',
    },
    annotations: { summary: 'reset: node2 left' },
    startsAt: minutesAgo(10),
  };
  await post([createAlert('reset', 'web')]);
  await waitForMessage('telegram', 'reset: web is down');
  await post([warning, createAlert('reset', 'web', { endsAt: minutesAgo(0) })]);

  expect((await waitForMessage('telegram', 'for web ended'))?.text).toMatch(
    /^\[WARNING\] reset: node2 left\n/,
  );
});

test('the all-clear names neither the fault nor an alert that has resolved long before', async () => {
  await post([createAlert('ended', 'web')]);
  await waitForMessage('telegram', 'ended: web is down');
  alertmanager.allowAllClear();
  await post([
    createAlert('ended', 'web', { endsAt: minutesAgo(0) }),
    createAlert('ended', 'vip', { endsAt: minutesAgo(0.5) }),
    createAlert('ended', 'db', { endsAt: minutesAgo(5) }),
  ]);

  expect((await waitForMessage('telegram', '[RESOLVED]'))?.text).toMatch(
    /^\[RESOLVED\] ended: PacemakerResourceDown for web ended at \S+ UTC\nIt had fired since .* UTC\.\nPacemakerResourceDown for vip ended at \S+ UTC\.$/,
  );
  await waitForMessage('slack', '[RESOLVED]');
  await waitForMessage('mail', '[RESOLVED]');
});
