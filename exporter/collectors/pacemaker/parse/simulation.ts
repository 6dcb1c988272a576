import type { Cause } from '../causes.ts';
import { inWords, servingIn } from '../resource-status.ts';
import type { Finding, PacemakerState, Resource } from '../state.ts';
import { type Element, elements, parseXml } from './xml.ts';

// pacemaker-status tries on copies of the configuration what could be repaired or
// changed. The reason is what has to change before Pacemaker's scheduler runs the
// resource.

/** Why resources do not run, by their ids. */
export type Reasons = ReadonlyMap<string, Cause>;

export const readReasons = (xml: string): Reasons =>
  new Map(
    parseXml(xml)
      .filter(({ tagName }) => tagName === 'reason')
      .map((reason) => [
        String(reason.attributes.resource),
        { ...causeOf(reason), others: elements(reason.children).map(causeOf) },
      ]),
  );

const causeOf = ({ attributes: at }: Element): Cause => ({
  kind: String(at.kind),
  name: at.name ?? '',
  detail: at.detail ?? '',
  nodes: at.nodes?.split(' ').filter(Boolean).sort() ?? [],
  effects: at.effects ?? undefined,
});

export const readFindings = (xml: string): Finding[] =>
  parseXml(xml)
    .filter(({ tagName }) => tagName !== 'reason')
    .map(({ tagName: kind, attributes: { resource, node, other } }) => ({
      kind,
      resource: `${resource}`,
      node: `${node}`,
      other: `${other}`,
    }));

/** Somebody wants that, or others have taken the place of the resource. */
const isIntended = ({ kind }: Cause): boolean =>
  /^(rival|full|schedule|disabled|stopAll|ticket|locked)$/.test(kind);

/** Adds why resources do not run. Some of them are stopped on purpose. */
export const withReasons = (
  state: PacemakerState,
  reasons: Reasons,
): PacemakerState => ({
  ...state,
  resources: state.resources.map((resource) =>
    withReason(resource, reasons.get(resource.id), state),
  ),
});

function withReason(
  resource: Resource,
  reason: Cause | undefined,
  state: PacemakerState,
): Resource {
  const { active, disabled, blocked } = resource;
  // The status can be newer than the reason.
  if (!reason || servingIn(resource).length > 0) return resource;
  const cause = inWords(reason, resource, state);
  if (!isIntended(reason)) return disabled ? resource : { ...resource, cause };
  return {
    ...resource,
    disabled: disabled || active.length === 0,
    disabledBy: cause,
    // Pacemaker calls it blocked if it waits for a ticket whose loss freezes it.
    blocked: blocked && active.length > 0,
  };
}
