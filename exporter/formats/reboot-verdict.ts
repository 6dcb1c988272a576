// An exporter's verdict on a reboot, as it is sent to the exporter that has asked.
// docs/development/formats/peer-messages.md describes the keys.

import {
  type HarmfulReboot,
  type InterruptedService,
  type RebootAnnouncement,
  type RebootRefusal,
  type RebootVerdict,
  SERVICE_EFFECTS,
  type UnprovenReboot,
} from '../model/reboot.ts';
import {
  type Codec,
  checked,
  decodeFirstValid,
  INVALID,
  implied,
  lenient,
  listOf,
  objectOf,
  oneOf,
  optional,
  type RowsWithoutKeys,
  STRING,
  STRINGS,
  withDefault,
} from './codec.ts';

// Playbooks run the stop commands as root, so they never come from another node.
const SERVICE = objectOf<Omit<InterruptedService, 'stopCommand'>>({
  name: STRING,
  effect: oneOf(...SERVICE_EFFECTS),
  node: optional(STRING),
});

const ANNOUNCEMENT_ROWS: RowsWithoutKeys<RebootAnnouncement> = {
  services: withDefault([], optional(listOf(SERVICE))),
  assumptions: withDefault([], optional(STRINGS)),
  notChecked: withDefault([], optional(STRINGS)),
  notRejoining: optional(STRINGS),
  unmanagedGuests: lenient(checked<number>((json) => typeof json === 'number')),
  unmanagedGuestIds: lenient(STRINGS),
};

const REFUSAL_ROWS: RowsWithoutKeys<Omit<RebootRefusal, 'kind'> & RebootAnnouncement> =
  {
    ...ANNOUNCEMENT_ROWS,
    code: STRING,
    reason: STRING,
    nextStep: STRING,
    permanent: { encode: (value) => value, decode: (json) => json === true },
    procedure: lenient(STRINGS),
  };

const SAFE = objectOf<Extract<RebootVerdict, { kind: 'safe' }>>({
  kind: oneOf('safe'),
  ...ANNOUNCEMENT_ROWS,
});

const UNPROVEN = objectOf<UnprovenReboot & RebootAnnouncement>({
  kind: oneOf('unknown'),
  ...REFUSAL_ROWS,
  unproven: STRINGS,
  progress: lenient(STRING),
});

const HARMFUL = objectOf<HarmfulReboot & RebootAnnouncement>({
  // A kind of a later release must not be one that the operator can override.
  kind: implied('harmful'),
  ...REFUSAL_ROWS,
  withheldBy: optional(UNPROVEN),
});

/** A verdict. Its keys are the names of its fields, and have no fixed order. */
export const VERDICT: Codec<RebootVerdict> = {
  encode: (verdict) => ({
    ...verdict,
    services: ANNOUNCEMENT_ROWS.services.encode(verdict.services),
  }),
  decode: (json) =>
    decodeFirstValid<RebootVerdict>([SAFE, UNPROVEN, HARMFUL], json) ?? INVALID,
};
