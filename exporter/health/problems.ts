import { collectors } from '../collectors/index.ts';
import { legacySelectorNamesKnownObjects } from '../compat/phrases.ts';
import { getLocalNodeName } from '../corosync/config.ts';
import { getStatusIfAvailable } from '../model/component.ts';
import type { ExceededInputLimit } from '../model/limit.ts';
import { createProblem, type Problem } from '../model/problem.ts';
import type { ResourceManagerState } from '../model/service.ts';
import { allChecks } from './catalog.ts';
import * as checks from './checks.ts';
import type { AlertDelayOverride, CheckResultSelector } from './overrides.ts';
import type { ClusterSnapshot } from './state.ts';

/**
 * The names of settings, software and helper programs that appear as label values in the
 * exporter's own health checks. An entry under `checks` in exporter.yml may refer to them.
 */
const FIXED_SUBJECTS: readonly string[] = [
  'collector.stats',
  'pacemaker.attributes',
  'Pacemaker',
  'Proxmox VE',
  'DRBD',
  'pacemaker-status',
  'drbd-status',
  'DRBD status',
  'Proxmox VE status',
  'peer report',
  'number of alerts',
];

/** Runs the checks that concern the exporter itself: collectors, limits and settings. */
export function* findExporterProblems(
  state: ClusterSnapshot,
  manager: ResourceManagerState,
): Iterable<Problem> {
  for (const [collector, cause] of Object.entries(state.collectorErrors))
    yield createCollectorFailureProblem(state, collector, cause);
  for (const limit of state.exceededLimits ?? [])
    yield createExceededLimitProblem(state, limit);
  yield* findEmptySelections(state);
  yield* findUnusedOverrides(state, manager);
}

/** Creates the problem for a collector that has thrown an error. */
export const createCollectorFailureProblem = (
  state: ClusterSnapshot,
  collector: string,
  cause: string,
): Problem =>
  createProblem(
    checks.CorosyncExporterCollectorFailed,
    { collector, node: getLocalNodeName(state) },
    {
      cause,
      command:
        'journalctl -u corosync-exporter -n 20   # if the error does not repeat and the alert remains, restart the exporter',
    },
  );

/** Creates the problem for an input that exceeds a size limit of the exporter. */
export const createExceededLimitProblem = (
  state: ClusterSnapshot,
  { input, cause, command, blocksReboots, isInformational }: ExceededInputLimit,
): Problem =>
  createProblem(
    checks.CorosyncExporterLimitExceeded,
    { input, node: getLocalNodeName(state) },
    {
      cause,
      command,
      blocksRebootOf: blocksReboots ? 'all' : undefined,
      forSeconds: isInformational ? Infinity : undefined,
    },
  );

/**
 * Reports the settings `collector.stats` and `pacemaker.attributes` if their regular
 * expression matches nothing. A typical mistake is `true`, or a pattern in the syntax of
 * another program.
 */
function* findEmptySelections(state: ClusterSnapshot): Iterable<Problem> {
  const report = (setting: string, command: string): Problem =>
    createProblem(
      checks.CorosyncExporterEmptySelection,
      { setting },
      { cause: 'the regular expression matches no name', command },
    );
  if (state.stats && Object.keys(state.stats).length === 0)
    yield report('collector.stats', 'corosync-cmapctl -m stats');
  const pacemaker = getStatusIfAvailable(state.pacemaker);
  if (!state.settings.selectsAttributes || pacemaker === undefined) return;
  if (pacemaker.attributes.length === 0 && !pacemaker.clusterAttributes?.length)
    yield report('pacemaker.attributes', 'crm_mon --one-shot --show-node-attributes');
}

function* findUnusedOverrides(
  state: ClusterSnapshot,
  manager: ResourceManagerState,
): Iterable<Problem> {
  const specific = state.settings.overrides.filter(({ selector }) => selector.subject);
  if (specific.length === 0 || !areAllNamesKnown(state)) return;
  const names = listKnownNames(state, manager);
  const isUsed = ({ selector }: AlertDelayOverride): boolean =>
    'checkId' in selector
      ? names.has(selector.subject ?? '') && fitsCheck(selector, state, manager)
      : legacySelectorNamesKnownObjects(selector, names);
  const unused = specific.filter((override) => !isUsed(override));
  // One legacy key can list several subjects.
  for (const key of new Set(unused.map((override) => override.key))) {
    yield createProblem(
      checks.CorosyncExporterUnusedOverride,
      { setting: key },
      {
        cause:
          'the check has no node, resource, guest or device of that name. Names are case-sensitive, and a resource group is checked as a whole',
        command: 'less /etc/corosync-exporter/exporter.yml',
      },
    );
  }
}

/**
 * Whether a health check applies to the kind of object, such as a node or a resource, that an
 * entry under `checks` in exporter.yml names for it.
 */
function fitsCheck(
  { checkId, subject }: CheckResultSelector,
  { configuration }: ClusterSnapshot,
  { nodes, services }: ResourceManagerState,
): boolean {
  const variants = allChecks.filter(({ id }) => id === checkId);
  const isService = services.some(({ names }) =>
    names.some((name) => name === subject),
  );
  const isNode = [...(configuration?.nodes ?? []), ...nodes].some(
    ({ name }) => name === subject,
  );
  if (isNode && variants.some(({ labels }) => labels.includes('node'))) return true;
  return isService || !(isNode || variants.some((check) => check.concernsService));
}

/**
 * Whether every installed component could be read, so that all node and resource names are
 * known. Otherwise, a name in exporter.yml that matches nothing is not necessarily
 * misspelled.
 */
function areAllNamesKnown(state: ClusterSnapshot): boolean {
  const readings = [state.pacemaker, state.proxmox, state.drbd];
  return (
    state.configuration !== undefined &&
    Object.keys(state.collectorErrors).length === 0 &&
    readings.every(({ isInstalled, status }) => isInstalled === false || status)
  );
}

function listKnownNames(
  state: ClusterSnapshot,
  manager: ResourceManagerState,
): Set<string> {
  const nodes = [...(state.configuration?.nodes ?? []), ...manager.nodes];
  return new Set([
    ...nodes.map(({ name }) => name),
    ...manager.services.flatMap(({ names, parts }) => [
      ...names,
      ...parts.map(({ id }) => id),
    ]),
    ...collectors.flatMap((each) => [each.name, ...(each.listSubjects?.(state) ?? [])]),
    ...FIXED_SUBJECTS,
  ]);
}
