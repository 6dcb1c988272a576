import type { Request, RequestHandler, Response } from 'express';
import type { RebootAnswer } from '../model/reboot.ts';
import type { RebootApprover } from '../reboot/approver.ts';

/** The route that takes the lock. It is the only one that accepts POST. */
export const MAY_REBOOT_PATH = '/api/v1/may-reboot';

const USE_DRY_RUN = '/api/v1/reboot-check answers without taking the lock.';

/** Creates the handler of /api/v1/reboot-check, which never takes the reboot lock. */
export const createRebootCheckHandler =
  (reboots: RebootApprover): RequestHandler =>
  (request, response) =>
    respondWithDecision(reboots, request, response, { dryRun: true });

/** Creates the handler of /api/v1/may-reboot. `allowsLocking` is `web.reboot-lock`. */
export const createMayRebootHandler =
  (reboots: RebootApprover, allowsLocking: boolean): RequestHandler =>
  (request, response) => {
    const refuse = (status: number, reason: string): void =>
      sendAnswer(response, status, {
        yes: false,
        reason: `${reason} ${USE_DRY_RUN}`,
        verdict: 'harmful',
        code: 'RequestNotAllowed',
        permanent: true,
        nextStep: 'corosync-exporter may-reboot',
        notChecked: ['the whole cluster'],
      });
    // A dry run instead of the refusal would let a script reboot without the lock.
    if (!allowsLocking)
      return refuse(
        403,
        'web.reboot-lock is false. Run corosync-exporter may-reboot on the node, or set web.reboot-lock: true in exporter.yml and use POST.',
      );
    if (request.method !== 'POST') {
      response.set('Allow', 'POST');
      return refuse(405, 'Use POST.');
    }
    if (comesFromAnotherSite(request))
      return refuse(403, 'A page of another site may not take the reboot lock.');
    return respondWithDecision(reboots, request, response, { dryRun: false });
  };

/** Whether a page of another origin has caused a POST. A browser sends `Origin` with each one. */
function comesFromAnotherSite(request: Request): boolean {
  const [origin, site] = [request.get('Origin'), request.get('Sec-Fetch-Site')];
  if (site === 'cross-site' || site === 'same-site') return true;
  if (origin === undefined) return false;
  return !URL.canParse(origin) || new URL(origin).host !== request.get('Host');
}

async function respondWithDecision(
  reboots: RebootApprover,
  { query: { node } }: Request,
  response: Response,
  { dryRun }: { dryRun: boolean },
): Promise<void> {
  // There is no default, or a misspelled parameter would approve the wrong node.
  if (typeof node !== 'string')
    return void response.status(400).send('Name one node: ?node=NAME\n');
  const answer = await reboots.decide({ node, dryRun });
  sendAnswer(response, answer.yes ? 200 : 503, answer);
}

function sendAnswer(response: Response, status: number, answer: RebootAnswer): void {
  // An approval from a cache would come without the lock.
  response.set('Cache-Control', 'no-store').status(status).json(answer);
}
