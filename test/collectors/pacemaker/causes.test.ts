import { expect, test } from 'vitest';
import {
  describeSingleObstacle,
  EXPORTER_DETECTED_OBSTACLE_KINDS,
  explainObstacleWithNextStep,
  type ResourceObstacle,
  SIMULATED_OBSTACLE_KINDS,
} from '../../../exporter/collectors/pacemaker/causes.ts';
import { formatNextStep } from '../../../exporter/model/next-step.ts';

const causes = [...SIMULATED_OBSTACLE_KINDS, ...EXPORTER_DETECTED_OBSTACLE_KINDS].map(
  (kind): ResourceObstacle => ({
    kind,
    name: 'vip',
    detail: 'other',
    nodes: ['node1'],
  }),
);

const READ_ONLY =
  /^(ssh \S+ )?(crm_mon|crm_simulate --live-check|crm_ticket --info|crm_resource --constraints|crm_attribute --name \S+ --query|cibadmin --query|stonith_admin --(history|list)|corosync-quorumtool -s|drbdadm status|journalctl|ping|systemctl (cat|status))/;
/** During maintenance, a refresh only probes. */
const PROBE = /^crm_resource --refresh.* {3}# only probes/;

test.each(causes)(
  'the command for $kind is read-only, or states its effects',
  (cause) => {
    const command = formatNextStep(explainObstacleWithNextStep(cause).command);
    const { firstStep, fix } = describeSingleObstacle(cause);
    expect(command).not.toMatch(/[|\n]/);
    if (firstStep)
      expect(READ_ONLY.test(command) || PROBE.test(command), command).toBe(true);
    if (fix) expect(command).toMatch(/ {3}# .*can stop, move or restart resources$/);
    if (fix) expect(command).toContain(fix);
  },
);

test('the advice for a failure quotes the agent, starts with the failed operations, and says that a cleanup only retries', () => {
  const detail = 'start: error. My data may be inconsistent';
  const effects = 'starts db on node2';
  expect(
    explainObstacleWithNextStep({
      kind: 'failed',
      name: 'db',
      nodes: ['node2'],
      detail,
      effects,
    }),
  ).toEqual({
    text: `db failed on node2 (${detail})`,
    command:
      'crm_mon --one-shot --exclude=all --include=failures   # fix the error first: "crm_resource --cleanup --resource db" only retries, and starts db on node2',
  });
});

test.each<[ResourceObstacle, string]>([
  [{ kind: 'maintenanceMode' }, ''],
  [{ kind: 'maintenance', nodes: ['node2'] }, ' --node node2'],
  [{ kind: 'hostMaintenance', name: 'node1' }, ' --node node1'],
  [{ kind: 'unmanaged', name: 'web' }, ' --resource web'],
  [{ kind: 'unmanaged' }, ''],
  [{ kind: 'ban', name: 'web', others: [{ kind: 'maintenanceMode' }] }, ''],
])(
  'the advice for %o probes, and leaves the end of the maintenance to the runbook',
  (cause, scope) => {
    expect(explainObstacleWithNextStep(cause).command).toBe(
      `crm_resource --refresh${scope}   # only probes. When the work is done, see the runbook "End maintenance"`,
    );
  },
);

test('a node that has not joined does not hide one that is offline', () => {
  expect(
    explainObstacleWithNextStep({
      kind: 'offline',
      nodes: ['node2', 'node3'],
      pendingNodes: ['node3'],
    }),
  ).toEqual({
    text: 'node2 is offline, and node3 runs Corosync, but has not joined Pacemaker',
    command: 'crm_mon --one-shot',
  });
});

test('no fix is suggested if a further cause has none', () => {
  const others = [{ kind: 'offline', nodes: ['node2'] }] as const;
  expect(
    explainObstacleWithNextStep({ kind: 'ban', name: 'vip', others }).command,
  ).toBe('crm_mon --one-shot');
});
