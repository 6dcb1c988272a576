import { expect, test } from 'vitest';
import { expectedStatus } from './assess.ts';
import { primitive, Scheduler } from './scheduler.ts';

test.each([
  [
    'is stopped intentionally if another site holds its ticket',
    '12345',
    expectedStatus('stoppedIntentionally', { kind: 'ticket', name: 'T' }),
  ],
  [
    'is down if its ticket has expired on all sites',
    '-1',
    expectedStatus('stopped', { kind: 'ticketLost', name: 'T' }),
  ],
])('a resource in a geo cluster %s', (_, owner, status) => {
  const cluster = new Scheduler({
    resources: primitive('web'),
    constraints: '<rsc_ticket id="geo" rsc="web" ticket="T" loss-policy="stop"/>',
    tickets: `<ticket_state id="T" granted="false" owner="${owner}"/>`,
  });
  expect(cluster.getStatus('web')).toMatchObject(status);
});
