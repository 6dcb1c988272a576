import type { Request, RequestHandler, Response } from 'express';
import type { RebootAnswer } from '../model/reboot.ts';
import type { RebootApprover } from '../reboot/approver.ts';

/** The route that takes the lock. It is the only one that also accepts POST. */
export const MAY_REBOOT_PATH = '/api/v1/may-reboot';

/** The headers with which browsers mark a request that no user has asked for yet. */
const PREFETCH_HEADERS = ['Sec-Purpose', 'Purpose', 'X-Purpose', 'X-Moz'] as const;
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
    if (request.method === 'HEAD') {
      response.set('Allow', 'GET, POST');
      return refuse(405, 'Use POST.');
    }
    if (isPrefetch(request))
      return refuse(403, 'A prefetch may not take the reboot lock.');
    if (mayComeFromAnotherSite(request))
      return refuse(
        403,
        'A browser may not take the reboot lock, because a page of another site can cause its request.',
      );
    if (!allowsLocking)
      return refuse(
        403,
        'web.reboot-lock is false, so run corosync-exporter may-reboot on the node.',
      );
    return respondWithDecision(reboots, request, response, { dryRun: false });
  };

const isPrefetch = (request: Request): boolean =>
  PREFETCH_HEADERS.some((name) =>
    /prefetch|prerender|preview/i.test(request.get(name) ?? ''),
  );

/**
 * Whether a page of another origin can have made a browser send this request. `Sec-Fetch-Mode`
 * proves nothing, because the fetch() of Node.js sends it.
 */
function mayComeFromAnotherSite(request: Request): boolean {
  const isForeign = (url: string | undefined): boolean =>
    Boolean(url && !(URL.canParse(url) && new URL(url).host === request.get('Host')));
  if (isForeign(request.get('Origin')) || isForeign(request.get('Referer')))
    return true;
  const site = request.get('Sec-Fetch-Site');
  // "none" means that the user has typed the address.
  if (site !== undefined) return site !== 'none' && site !== 'same-origin';
  // Browsers send no Sec-Fetch-Site over plain HTTP, and a page can suppress its Referer.
  return isBrowser(request);
}

/** Either header is not enough: PowerShell calls itself Mozilla, and Node.js sends a language. */
const isBrowser = ({ headers }: Request): boolean =>
  'accept-language' in headers && /^Mozilla\//.test(headers['user-agent'] ?? '');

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
