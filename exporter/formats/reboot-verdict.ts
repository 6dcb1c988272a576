// An exporter's verdict on a reboot, as it is sent to the exporter that has asked.
// docs/development/formats/peer-messages.md describes the keys.

import {
  type InterruptedService,
  type RebootVerdict,
  SERVICE_EFFECTS,
} from '../model/reboot.ts';
import { isString, isStringList } from '../util/validate.ts';

/** Converts a verdict to the keys with which it is sent. */
export const toWireVerdict = (verdict: RebootVerdict): object => ({
  ...verdict,
  // Playbooks run the stop commands as root, so they never come from another node.
  services: verdict.services?.map(({ name, effect, node }) => ({ name, effect, node })),
});

/** Validates a received verdict. Undefined if any part of it is malformed. */
export function decodeVerdict(
  fields: Readonly<Record<string, unknown>>,
): RebootVerdict | undefined {
  const {
    kind,
    services = [],
    assumptions = [],
    notChecked = [],
    notRejoining,
    unmanagedGuests,
    unmanagedGuestIds,
  } = fields;
  if (!Array.isArray(services) || !services.every(isService)) return undefined;
  if (!isTexts(assumptions) || !isTexts(notChecked)) return undefined;
  if (notRejoining !== undefined && !isTexts(notRejoining)) return undefined;
  const announcement = {
    services: services.map(({ name, effect, node }) => ({ name, effect, node })),
    assumptions,
    notChecked,
    notRejoining,
    unmanagedGuests: typeof unmanagedGuests === 'number' ? unmanagedGuests : undefined,
    unmanagedGuestIds: isTexts(unmanagedGuestIds) ? unmanagedGuestIds : undefined,
  };
  if (kind === 'safe') return { kind, ...announcement };
  const { code, reason, permanent, nextStep, procedure, unproven, progress } = fields;
  if (!isText(code) || !isText(reason) || !isText(nextStep)) return undefined;
  const refusal = {
    ...announcement,
    code,
    reason,
    nextStep,
    permanent: permanent === true,
    procedure: isTexts(procedure) ? procedure : undefined,
  };
  if (kind === 'unknown' && isTexts(unproven))
    return {
      kind,
      ...refusal,
      unproven,
      progress: isText(progress) ? progress : undefined,
    };
  // A kind of a later release must not be one that the operator can override.
  const harmful = { kind: 'harmful', ...refusal } as const;
  if (fields.withheldBy === undefined) return harmful;
  const withheldBy = decodeVerdict({ ...fields.withheldBy, withheldBy: undefined });
  return withheldBy?.kind === 'unknown' ? { ...harmful, withheldBy } : undefined;
}

const isText = (value: unknown): value is string => isString(value);
const isTexts = (value: unknown): value is string[] => isStringList(value);

function isService(value: unknown): value is InterruptedService {
  const { name, effect, node = '' } = Object(value);
  return isText(name) && isText(node) && SERVICE_EFFECTS.includes(effect);
}
