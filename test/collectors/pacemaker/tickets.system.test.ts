import { expect, test } from 'vitest';
import { primitive, Scheduler } from './scheduler.ts';

test.each([
  [
    'another site has',
    '12345',
    'stopped on purpose: this site does not have the ticket T',
  ],
  ['has expired on all sites', '-1', 'down: no site has the ticket T'],
])('a service of a geo cluster with a ticket that %s', (_, owner, fate) => {
  const cluster = new Scheduler({
    resources: primitive('web'),
    constraints: '<rsc_ticket id="geo" rsc="web" ticket="T" loss-policy="stop"/>',
    tickets: `<ticket_state id="T" granted="false" owner="${owner}"/>`,
  });
  const [web] = cluster.manager().services;
  expect(`${web?.status.text}: ${web?.status.reason}`).toBe(fate);
});
