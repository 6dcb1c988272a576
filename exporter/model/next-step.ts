import { escapeControls, wrapCommandInSsh } from '../util/shell.ts';

/** What the operator should run next: a shell command, and perhaps a comment. */
export type NextStep = string | QualifiedNextStep;

/** A next step whose text depends on where, or with which other problems, it is shown. */
export interface QualifiedNextStep {
  readonly command: string;
  /** The node on which the command must run. */
  readonly host?: string;
  /** The command only shows that votes are lacking. The next step of an offline node replaces it. */
  readonly showsVotes?: boolean;
}

/** The next step for a lack of votes. */
export const SHOW_VOTES: QualifiedNextStep = {
  command: 'corosync-quorumtool -s',
  showsVotes: true,
};

/** Whether a next step only shows that votes are lacking. */
export const showsVotes = (step: NextStep | undefined): boolean =>
  typeof step === 'object' && step.showsVotes === true;

/** Adds a shell comment to a next step that has none. */
export const addComment = (step: NextStep, comment: string): NextStep =>
  typeof step === 'string'
    ? `${step}   # ${comment}`
    : { ...step, command: `${step.command}   # ${comment}` };

/**
 * Returns a next step as one line. It begins with `ssh HOST`, unless the host has one of the
 * `localNames`. Omit those for a text that leaves the node, such as a notification.
 */
export function formatNextStep(
  step: NextStep,
  localNames: readonly string[] = [],
): string {
  const { command, host }: QualifiedNextStep =
    typeof step === 'string' ? { command: step } : step;
  const isLocal = host === undefined || localNames.includes(host);
  return escapeControls(isLocal ? command : wrapCommandInSsh(host, command));
}
