import { formatNextStep, type NextStep, SHOW_VOTES } from '../model/next-step.ts';
import { type Codec, INVALID } from './codec.ts';

/**
 * A next step in a peer's message, which has only its text. The command for the votes and the
 * prefix `ssh HOST` are therefore part of the format.
 */
export const NEXT_STEP: Codec<NextStep> = {
  encode: (step) => formatNextStep(step),
  decode: (json) => (typeof json === 'string' ? parseNextStep(json) : INVALID),
};

function parseNextStep(text: string): NextStep {
  if (text === SHOW_VOTES.command) return SHOW_VOTES;
  const [, host, command = ''] = /^ssh (\S+) (.+)$/.exec(text) ?? [];
  // A host that needs quotes stays in the text.
  return host && formatNextStep({ host, command }) === text ? { host, command } : text;
}
