import { expect, test } from 'vitest';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import type { RebootAnswer } from '../../../exporter/model/reboot.ts';
import { decideReboot } from '../../support/reboot.ts';
import { buildCluster } from '../../support/states.ts';
import { readRecordedXml } from './situation.ts';

type Edit = readonly [from: string | RegExp, to: string];

/** Asks for node1, which is in standby after vip, in the group db, has failed to start on node2. */
function ask(...edits: readonly Edit[]): RebootAnswer {
  const read = (file: string): string =>
    edits.reduce(
      (xml, [from, to]) => xml.replace(from, to),
      readRecordedXml(`failed-failover-${file}`),
    );
  const state = parsePacemakerStatus(
    read('status'),
    read('configuration'),
    undefined,
    read('reasons'),
  ) as PacemakerState;
  return decideReboot(buildCluster({ pacemaker: state }), 'node1');
}

const exitCode = (code: number): Edit => [/ rc="6"/g, ` rc="${code}"`];
const cause = (kind: string): Edit => ['kind="failed" name="vip"', `kind="${kind}"`];
const ban = (id: string, node: string): Edit => [
  '</resources>',
  `$&<bans><ban id="${id}" resource="db" node="${node}" weight="-1000000"/></bans>`,
];
const NO_STANDBY: Edit = [' standby="true"', ' standby="false"'];
const NO_FAIL_COUNT: Edit = [/fail-count="\d+"/, ''];
const PING_RULE: Edit = [
  '<constraints>',
  '$&<rsc_location id="net"><rule id="ping"><expression attribute="pingd"/></rule></rsc_location>',
];
const OPT_IN: Edit = ['symmetric-cluster="true"', 'symmetric-cluster="false"'];

const END_STANDBY = 'crm_standby --node node1 --delete';
const WAIT =
  'crm_resource --ban --resource db --node node2 && crm_resource --cleanup --resource vip';

test.each<[string, Edit[], string]>([
  ['a failed start', [exitCode(1)], END_STANDBY],
  ['a missing program', [exitCode(5), NO_FAIL_COUNT, cause('standby')], END_STANDBY],
  ['a fatal error', [], `${END_STANDBY} && ${WAIT}`],
  ['a fatal error, when the standby has ended', [NO_STANDBY], WAIT],
  [
    'a standby that has removed pingd',
    [exitCode(1), PING_RULE, ban('ping', 'node1')],
    END_STANDBY,
  ],
  [
    'a ban instead of a standby',
    [exitCode(1), NO_STANDBY, ban('cli-ban-db', 'node1')],
    'crm_resource --clear --resource db --node node1',
  ],
])('the node that could run a service is refused after %s', (_, edits, command) => {
  const answer = ask(...edits);
  expect(answer).toMatchObject({
    verdict: 'harmful',
    code: 'PacemakerResourceDown',
    permanent: true,
  });
  expect(answer.nextStep?.split('   #')[0]).toBe(command);
});

test('waiting may help while the agent does not allow the promotion yet', () => {
  expect(ask(exitCode(7), NO_FAIL_COUNT, cause('unfit'))).toMatchObject({
    verdict: 'harmful',
    permanent: false,
  });
});

const timeout = (value: string) =>
  `<meta_attributes id="m"><nvpair id="t" name="failure-timeout" value="${value}"/></meta_attributes>`;

test.each<[string, Edit[], boolean]>([
  [
    'the failure-timeout of its group',
    [[/<group id="db">/, `$&${timeout('5min')}`]],
    false,
  ],
  ['a default failure-timeout', [['</configuration>', `${timeout('60')}$&`]], false],
  ['a failure-timeout of 0', [[/<group id="db">/, `$&${timeout('0')}`]], true],
  ['a failure-timeout of a day', [['</configuration>', `${timeout('24h')}$&`]], true],
])('whether waiting ends an outage soon follows from %s', (_, edits, permanent) => {
  expect(ask(exitCode(1), ...edits)).toMatchObject({ verdict: 'harmful', permanent });
});

const INSTALLED_ON_NODE1 = [exitCode(5), NO_FAIL_COUNT, cause('standby')];

test.each<[string, Edit[]]>([
  ['is pinned to it', [...INSTALLED_ON_NODE1, ban('pin', 'node2')]],
  ['is pinned to it in an opt-in cluster', [...INSTALLED_ON_NODE1, OPT_IN]],
  ['may not run there', [ban('only-votes', 'node1')]],
  [
    'has failed there too',
    [[/<resource_history id="vip"(?![^>]*fail-count)/, '$& fail-count="1000000"']],
  ],
  ['is disabled', [cause('disabled')]],
])('a node in standby may reboot if the stopped service %s', (_, edits) => {
  expect(ask(...edits)).toMatchObject({ yes: true });
});
