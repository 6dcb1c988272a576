import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { formatList, pluralize } from '../../../util/text.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import { formatStorageStatusCommand } from '../commands.ts';
import { isHaInUse } from '../queries.ts';
import type { ProxmoxState } from '../state.ts';
import type { ProxmoxCheckInputs } from './inputs.ts';

/** The checks of what pvestatd reports about storages. */
export const storageChecks = new CheckList<ProxmoxCheckInputs>();

/** Fails when a node cannot reach a storage that holds disks of its running guests. */
export const ProxmoxStorageLost = storageChecks.define({
  id: 'ProxmoxStorageLost',
  severity: 'critical',
  // The helper has already waited two minutes for a new report of the storage.
  forSeconds: 30,
  isRecordedInHistory: true,
  labels: ['storage', 'node'],
  summary: 'The storage {storage} is inactive on {node}',
  impact:
    'Its guests on {storage} can hang or get I/O errors. They still count as running, so HA does not recover them.',
  inhibitedBy: [
    ...NO_STABLE_QUORUM_INHIBITORS,
    { id: 'ProxmoxPvestatdDown', equal: 'node' },
  ],
  isLikelyCause: true,
  rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: false },
  needs: ['status'],
  find: ({ status }, check) => findLostStorages(status, check),
});

/** Reports each storage that an online node cannot reach, although its guests run from it. */
export function* findLostStorages(
  { lostStorages = [], nodes }: ProxmoxState,
  check: CheckDefinition<'storage' | 'node'>,
): Iterable<Problem> {
  for (const { storage, node, guestIds } of lostStorages) {
    if (!nodes.some(({ name, online }) => online && name === node)) continue;
    const count = guestIds.length;
    yield createProblem(
      check,
      { storage, node },
      {
        cause: `pvestatd on ${node} no longer reports it as active, and it holds disks of ${count} running ${pluralize('guest', count)} (${formatList(guestIds)})`,
        command: formatStorageStatusCommand(node),
        owners: [node],
      },
    );
  }
}

/** Fails when pvestatd on an online node no longer reports its guests and storages. */
export const ProxmoxPvestatdDown = storageChecks.define({
  id: 'ProxmoxPvestatdDown',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'pvestatd on {node} is not reporting',
  impact: 'A crashed guest or a lost storage on {node} is not detected.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: { chosenByProblem: 'every node except {node}, if HA is in use' },
    kind: 'unknown',
    permanent: false,
  },
  needs: ['status'],
  find: ({ status }, check) => findSilentPvestatds(status, check),
});

/** Reports each online node whose pvestatd no longer reports its guests and storages. */
export function* findSilentPvestatds(
  state: ProxmoxState,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  for (const { name, online, isPvestatdSilent } of state.nodes) {
    if (!online || !isPvestatdSilent) continue;
    yield createProblem(
      check,
      { node: name },
      {
        cause: 'pvestatd has sent no status for more than 60 s',
        command: { host: name, command: 'systemctl status pvestatd' },
        // HA could move guests to this node, whose storages are unknown.
        blocksRebootOf: isHaInUse(state) ? 'others' : [],
      },
    );
  }
}
