import {
  type InterruptedService,
  type LockReleaseResult,
  type RebootAnswer,
  type RebootRequest,
  SERVICE_EFFECTS,
} from '../../model/reboot.ts';
import { groupBy } from '../../util/group-by.ts';
import { pluralize } from '../../util/text.ts';
import { DOCS_URL } from '../../util/version.ts';
import { sendControlRequest } from '../control-socket.ts';
import {
  type ControlSocketFailure,
  explainControlSocketFailure,
  METRICS_ONLY_FAILURE,
} from '../control-socket-failure.ts';
import { escapeControlCharacters } from '../terminal.ts';

/** Before it replies, the exporter can refresh its collectors, and wait for the other nodes. */
const REBOOT_TIMEOUT_MS = 20_000;

const STOP_GUEST_COMMAND =
  /^ha-manager set [a-z]+:\d+ --state stopped( {3}#[\w .,:-]*)?$/;

const FOREIGN_COMMAND_REFUSAL: RebootAnswer = {
  yes: false,
  verdict: 'harmful',
  code: 'ExporterReplyInvalid',
  reason:
    "Do not reboot. The exporter's reply has a command that is not the stop of a guest.",
  nextStep: 'systemctl status corosync-exporter',
  permanent: true,
  notChecked: ['the whole cluster'],
};

/**
 * Asks the running exporter whether a node may reboot. Only that process is connected to
 * the other nodes, so the reboot is refused if it cannot be reached.
 */
export async function requestReboot(
  stateDirectory: string,
  { node, dryRun, ...input }: RebootRequest,
  isMetricsOnly = false,
): Promise<RebootAnswer> {
  const command = dryRun ? 'reboot-check' : 'may-reboot';
  try {
    const answer = await sendControlRequest(stateDirectory, command, node, {
      input,
      timeoutMs: REBOOT_TIMEOUT_MS,
    });
    return hasForeignCommand(answer) ? FOREIGN_COMMAND_REFUSAL : answer;
  } catch (error) {
    const action = dryRun ? 'check the reboot' : 'acquire the reboot lock';
    const failure = explainControlSocketFailure(stateDirectory, error, isMetricsOnly);
    return {
      yes: false,
      verdict: 'harmful',
      code: 'ExporterUnreachable',
      reason: `Cannot ${action}: ${failure.cause}.`,
      nextStep: failure.command,
      permanent:
        failure === METRICS_ONLY_FAILURE ||
        (error as NodeJS.ErrnoException).code === 'EACCES',
      notChecked: ['the whole cluster'],
    };
  }
}

/**
 * Whether a reply would make a playbook run anything but the stop of a guest. The reply comes from
 * an unprivileged process, and a playbook runs these commands as root.
 */
function hasForeignCommand(answer: RebootAnswer): boolean {
  if (!answer.yes) return false;
  const lines = formatRebootAnswer(answer).split('\n');
  return [
    ...lines.filter((line) => line.startsWith('ha-manager')),
    ...(answer.services ?? []).flatMap(({ stopCommand }) => stopCommand ?? []),
  ].some((command) => !STOP_GUEST_COMMAND.test(command));
}

/** Asks the running exporter to release the reboot lock. */
export async function requestRelease(
  stateDirectory: string,
  node: string | undefined,
  force: boolean,
  isMetricsOnly = false,
): Promise<LockReleaseResult> {
  try {
    const command = force ? 'force-release-lock' : 'release-lock';
    return await sendControlRequest(stateDirectory, command, node);
  } catch (error) {
    return describeFailure(
      'release the reboot lock',
      explainControlSocketFailure(stateDirectory, error, isMetricsOnly),
    );
  }
}

/**
 * Formats the output of `may-reboot`. The reason for a refusal is always one line. The reason
 * for an approval can be followed by one line per `ha-manager` command that stops a guest.
 * The playbook of 2.0.0 runs every line that starts with `ha-manager`, so
 * no other line may start that way.
 */
export function formatRebootAnswer(answer: RebootAnswer): string {
  const { yes, reason } = answer;
  const lines = [...(yes ? reason.split('\n') : [reason]), ...listNotes(answer)];
  return `${lines.map(escapeControlCharacters).join('\n')}\n`;
}

function* listNotes(answer: RebootAnswer): Iterable<string> {
  const { yes, permanent, nextStep, procedure = [], lockExpiresAt } = answer;
  const {
    services = [],
    assumptions = [],
    notRejoining = [],
    passedChecks = [],
    unproven,
    unmanagedGuests,
    notChecked,
  } = answer;
  if (permanent !== undefined)
    yield permanent ? 'Waiting will not help.' : 'Waiting may help.';
  if (nextStep !== undefined) yield `Next step: ${nextStep}`;
  yield* procedure.map((step, i) => `${i + 1}. ${step}`);
  yield* listInterruptedServices(services);
  // The playbook of 2.0.0 looks for the beginning of this line.
  if (notRejoining.length > 0)
    yield `Does not rejoin: ${notRejoining.join(', ')}. After the takeover, the former primary is no replica until you rebuild or register it. See ${DOCS_URL}/runbooks.md#rebuild-a-former-primary`;
  if (unmanagedGuests)
    yield `${unmanagedGuests} ${pluralize('guest', unmanagedGuests)} outside HA will stop if the node reboots.`;
  if (answer.unmanagedGuestIds)
    yield `Stops with the node: ${answer.unmanagedGuestIds.join(', ')}`;
  for (const { resource, path } of passedChecks)
    yield `Checked: ${resource}, by ${path}`;
  if (unproven !== undefined) yield `Not proven: ${unproven.join('; ')}.`;
  if (unproven !== undefined && permanent && procedure.length === 0)
    yield 'To reboot without that proof, add --accept-unknown.';
  if (assumptions.length > 0) yield `Assumed: ${assumptions.join('; ')}.`;
  if (lockExpiresAt !== undefined)
    yield `The reboot lock expires at ${lockExpiresAt.slice(11, 19)} UTC. To reboot later than that, ask again.`;
  if (yes && answer.dryRun)
    yield 'This was a dry run, which takes no lock. Ask without --dry-run before you reboot.';
  if (notChecked !== undefined) yield `Not checked: ${notChecked.join('; ')}.`;
}

/** Lists all services, with one line for each effect and node, the worst effect first. */
function* listInterruptedServices(
  services: readonly InterruptedService[],
): Iterable<string> {
  for (const effect of SERVICE_EFFECTS) {
    const affected = services.filter((each) => each.effect === effect);
    for (const [node, some] of groupBy(affected, (each) => each.node ?? '')) {
      const heading = {
        down: node ? `Down on ${node}` : 'Down',
        restarts: node ? `Restarts on ${node}` : 'Restarts',
        moves: `Moves to ${node || 'another node'}`,
        mayMove: 'May move or restart',
      }[effect];
      yield `${heading}: ${some.map(({ name }) => name).join(', ')}`;
    }
  }
}

function describeFailure(
  action: string,
  { cause, command }: ControlSocketFailure,
): LockReleaseResult {
  return { yes: false, reason: `Cannot ${action}: ${cause}. Next step: ${command}` };
}
