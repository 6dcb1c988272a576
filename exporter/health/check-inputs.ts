import type { CheckInputReaders } from '../collectors/check-inputs.ts';
import { collectors } from '../collectors/index.ts';
import type { ResourceManagerState } from '../model/service.ts';
import { allChecks } from './catalog.ts';
import type { DerivedInputs } from './checks.ts';
import type { AlertDelayOverride, CheckResultSelector } from './overrides.ts';
import type { ClusterSnapshot } from './state.ts';

/** Derives the inputs of the exporter's own checks from a snapshot. */
export const exporterCheckInputs: CheckInputReaders<ClusterSnapshot, DerivedInputs> = {
  unusedOverrideKeys: (state, manager) =>
    listUnusedOverrideKeys(state, manager)?.concat(listUnknownUsuallyOffNodes(state)),
};

const listUnknownUsuallyOffNodes = ({
  settings,
  configuration,
}: ClusterSnapshot): readonly string[] =>
  (settings.usuallyOff ?? [])
    .filter((name) => configuration?.nodes.every((node) => node.name !== name))
    .map((name) => `usually-off: ${name}`);

/** The label values of the exporter's own checks that belong to no collector. */
const FIXED_SUBJECTS: readonly string[] = ['peer report', 'number of alerts'];

function listUnusedOverrideKeys(
  state: ClusterSnapshot,
  manager: ResourceManagerState,
): readonly string[] | undefined {
  const specific = state.settings.overrides.filter(({ selector }) => selector.subject);
  if (specific.length === 0) return [];
  const names = listKnownNames(state, manager);
  if (names === undefined) return undefined;
  const isUsed = ({ selector }: AlertDelayOverride): boolean =>
    names.has(selector.subject ?? '') && fitsCheck(selector, state, manager);
  return specific.filter((each) => !isUsed(each)).map(({ key }) => key);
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
 * Lists everything that an override can name. Undefined unless every installed component could
 * be read, because a name that matches nothing is then not necessarily misspelled.
 */
function listKnownNames(
  state: ClusterSnapshot,
  manager: ResourceManagerState,
): Set<string> | undefined {
  if (Object.keys(state.collectorErrors).length > 0) return undefined;
  const subjects = collectors.map((each) => (each.listSubjects ?? (() => []))(state));
  if (subjects.includes(undefined)) return undefined;
  return new Set([
    ...manager.nodes.map(({ name }) => name),
    ...manager.services.flatMap(({ names, parts }) => [
      ...names,
      ...parts.map(({ id }) => id),
    ]),
    ...collectors.map(({ name }) => name),
    ...subjects.flatMap((each) => each ?? []),
    ...FIXED_SUBJECTS,
  ]);
}
