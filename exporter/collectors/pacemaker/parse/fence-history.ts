import {
  MANUAL_CONFIRMATION,
  type ResourceManagerEvent,
} from '../../../model/service.ts';
import { groupBy } from '../../../util/group-by.ts';
import { parseTime } from './values.ts';
import { findChild, listChildren, type XmlElement } from './xml.ts';

/**
 * Pacemaker's controller and fencer as clients, also by their names before 2.0. The fencer is the
 * client if it forwards the request of a node for its own fencing, whoever asked. The DC's
 * controller does that too. Pacemaker 2.0.5 and 2.1.2 forward such a request only with a topology.
 */
const PACEMAKER_CLIENT = /^(pacemaker-(controld|fenced)|crmd|stonith-ng)\b/;
/**
 * The client of `stonith_api_kick()`, which dlm_controld calls for a node that has already failed.
 * The controller then asks too, but only the node that asked second lists both requests. So no
 * other node can tell that such a request was the only one.
 */
const LIBRARY_CLIENT = /^stonith-api\b/;
/** Requests that the fencer has merged end together, but their times are truncated to seconds. */
const MERGED_WITHIN_MS = 1_000;

type FenceEntry = XmlElement['attributes'];

/** Reads the finished fencing actions in the section `fence_history` of crm_mon's root element. */
export function readFencingEvents(
  root: XmlElement | undefined,
): ResourceManagerEvent[] {
  const entries = listChildren(findChild(root, 'fence_history'))
    .map(({ attributes }) => attributes)
    // The action "on" is unfencing.
    .filter(({ status, action }) => status !== 'pending' && action !== 'on');
  const successesByTarget = groupBy(entries.filter(isSuccess), ({ target }) => target);
  return entries.map((entry) => {
    const event = {
      time: parseTime(entry.completed),
      node: String(entry.target),
      by: String(entry.delegate || entry.origin),
    };
    if (!isSuccess(entry)) return { ...event, kind: 'fencingFailed' };
    const successes = successesByTarget.get(entry.target) ?? [];
    // If several programs have asked, sorting makes the choice independent of the listed order.
    const requests = listMergedRequests(entry, successes);
    const [requestedOn] = requests
      .flatMap((request) => findRequestingNode(request) ?? [])
      .sort();
    const wasRequestedByLibrary = requests.some(({ client }) =>
      LIBRARY_CLIENT.test(client ?? ''),
    );
    return {
      ...event,
      kind: 'fenced',
      ...(requestedOn && { requestedOn }),
      ...(wasRequestedByLibrary && { wasRequestedByLibrary }),
    };
  });
}

const isSuccess = ({ status }: FenceEntry): boolean => status === 'success';

/**
 * Lists the requests that one fencing has fulfilled. While an agent runs, the fencer merges further
 * requests into the first, such as that of the controller when it misses the node. They can end at
 * the same time, so their order in the history does not say which came first. A merged request is
 * listed only on the node that made it.
 */
function listMergedRequests(
  entry: FenceEntry,
  successes: readonly FenceEntry[],
): FenceEntry[] {
  const time = parseTime(entry.completed);
  return successes.filter(
    ({ completed }) => Math.abs(parseTime(completed) - time) <= MERGED_WITHIN_MS,
  );
}

/** Returns the node on which a program such as stonith_admin has asked for a fencing. */
function findRequestingNode({
  client,
  origin,
  delegate,
}: FenceEntry): string | undefined {
  const isRequest =
    client &&
    !PACEMAKER_CLIENT.test(client) &&
    !LIBRARY_CLIENT.test(client) &&
    delegate !== MANUAL_CONFIRMATION;
  return (isRequest && origin) || undefined;
}
