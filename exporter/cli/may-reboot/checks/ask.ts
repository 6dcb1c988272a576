import type {
  RebootAnswer,
  RebootRequest,
  RebootVerdict,
} from '../../../model/reboot.ts';
import { NOT_PROVEN_SAFE } from '../../../reboot/answer.ts';
import {
  combineVerdicts,
  findRefusal,
  findUnproven,
} from '../../../reboot/verdicts.ts';
import type { CheckPlan, RebootCheck } from './plan.ts';
import { runCheck } from './run.ts';

/**
 * Asks the exporter, and runs the checks if nothing else refuses. The lock is requested only
 * after they have passed. The exporter learns which resources have a check, but never what a
 * check has said. See docs/development/design/reboot-checks.md.
 */
export async function askWithChecks(
  request: RebootRequest,
  plan: CheckPlan | undefined,
  askExporter: (request: RebootRequest) => Promise<RebootAnswer>,
  run: (check: RebootCheck) => Promise<RebootVerdict> = runCheck,
): Promise<RebootAnswer> {
  if (plan === undefined) return askExporter(request);
  const { checks, skipped } = plan;
  const checkedResources = checks.map(({ resource }) => resource);
  const ask = async (dryRun: boolean | undefined): Promise<RebootAnswer> => {
    const answer = await askExporter({ ...request, checkedResources, dryRun });
    const notChecked = [...(answer.notChecked ?? []), ...skipped];
    return {
      ...answer,
      notChecked,
      dryRun: request.dryRun ? answer.dryRun : undefined,
    };
  };
  if (checks.length === 0) return ask(request.dryRun);

  const preview = await ask(true);
  if (!permitsReboot(preview)) return preview;
  const verdicts = await Promise.all(checks.map((check) => run(check)));
  const verdict = combineVerdicts(verdicts);
  const unproven = findUnproven(verdict)?.unproven ?? [];
  const refusal = findRefusal(verdict, request.acceptsUnknown);
  if (refusal !== undefined) {
    const { kind, code, reason, permanent, nextStep } = refusal;
    const { dryRun, notChecked } = preview;
    const details = { code, reason, permanent, nextStep, dryRun, notChecked };
    const answer = { yes: false, verdict: kind, ...details };
    return addUnproven(answer, [...(preview.unproven ?? []), ...unproven]);
  }

  const answer = request.dryRun ? preview : await ask(false);
  if (!permitsReboot(answer)) return answer;
  const passedChecks = checks
    .filter((_, index) => verdicts[index]?.kind === 'safe')
    .map(({ resource, path }) => ({ resource, path }));
  return addUnproven({ ...answer, passedChecks }, unproven);
}

/** The steps for a reboot by hand amount to an approval, so they need the checks too. */
const permitsReboot = ({ yes, procedure }: RebootAnswer): boolean =>
  yes || procedure !== undefined;

function addUnproven(answer: RebootAnswer, added: readonly string[]): RebootAnswer {
  if (added.length === 0) return answer;
  const unproven = [...(answer.unproven ?? []), ...added];
  if (answer.verdict !== 'safe') return { ...answer, unproven };
  const [summary, ...commands] = answer.reason.split('\n');
  const reason = [`${summary} ${NOT_PROVEN_SAFE}`, ...commands].join('\n');
  return { ...answer, verdict: 'unknown', reason, unproven };
}
