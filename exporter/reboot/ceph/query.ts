import {
  CEPH_DAEMON_TYPES,
  type CephDaemon,
  type CephDaemonType,
  type CephOkToStopResult,
  formatCephDaemon,
} from '../../model/ceph.ts';
import { formatList, formatListWithIsOrAre } from '../../util/text.ts';
import {
  isListOf,
  isString,
  isStringList,
  parseJsonObject,
} from '../../util/validate.ts';
import { type CephCommandRunner, createCephCommandRunner } from './command.ts';
import { listLocalCephDaemons } from './daemons.ts';
import { CephRefusal, refuseForFailure, refuseForFormat } from './refusal.ts';

const QUERY_TIMEOUT_MS = 30_000;
/**
 * How long a reboot is refused after any OSD has started or stopped. `ceph osd ok-to-stop`
 * uses statistics that the OSDs report only every few seconds, so they may be outdated during
 * this time.
 */
const OSD_SETTLE_TIME_MS = 30_000;

/** Replacements for the defaults of `askCephIfLocalDaemonsCanStop()`, for tests. */
export interface CephQueryOptions {
  readonly listDaemons?: () => readonly CephDaemon[];
  /** The path of the `ceph` command. */
  readonly program?: string;
  /** The deadline for all commands together. */
  readonly timeoutMs?: number;
}

/**
 * Asks Ceph whether all Ceph daemons on this node can stop, with read-only commands. This
 * needs Ceph's admin key, and therefore root. Any failure is a refusal. Resolves to
 * undefined if the node runs no Ceph daemon. See docs/development/design/ceph.md.
 */
export async function askCephIfLocalDaemonsCanStop({
  listDaemons = listLocalCephDaemons,
  program = 'ceph',
  timeoutMs = QUERY_TIMEOUT_MS,
}: CephQueryOptions = {}): Promise<CephOkToStopResult | undefined> {
  let daemons: readonly CephDaemon[] = [];
  const refusals: CephRefusal[] = [];
  try {
    daemons = listDaemons();
    if (daemons.length === 0) return undefined;
    const run = createCephCommandRunner(program, timeoutMs);
    for (const type of CEPH_DAEMON_TYPES) {
      const ids = daemons.filter((each) => each.type === type).map(({ id }) => id);
      if (ids.length > 0) refusals.push(...(await verifyDaemons(run, type, ids)));
      if (refusals.some(isHarm)) break;
    }
  } catch (error) {
    refusals.push(new CephRefusal(`Cannot ask Ceph (${error})`, { isUnknown: true }));
  }
  const refusal = refusals.find(isHarm) ?? refusals[0];
  return {
    daemons: daemons.map(formatCephDaemon),
    refusal: refusal?.message,
    ...refusal?.details,
  };
}

const isHarm = ({ details }: CephRefusal): boolean => !details.isUnknown;

/**
 * Lists the reasons for which the daemons of one type cannot stop together. An unknown result
 * does not end the questions, because `--accept-unknown` must not hide a later refusal.
 */
async function verifyDaemons(
  run: CephCommandRunner,
  type: CephDaemonType,
  ids: readonly string[],
): Promise<readonly CephRefusal[]> {
  const refusals: CephRefusal[] = [];
  let remedy: string | undefined;
  try {
    remedy = await verifiers[type](run, ids);
  } catch (error) {
    if (!(error instanceof CephRefusal)) throw error;
    refusals.push(error);
  }
  // Managers have no ok-to-stop, and clients do not need them.
  if (type === 'mgr' || refusals.some(isHarm)) return refusals;
  const args = [type, 'ok-to-stop', ...ids];
  const output = await run(...args);
  if (output.failure === undefined) return refusals;
  return [...refusals, refuseForFailure(args, output, remedy)];
}

/**
 * Throws a `CephRefusal` unless the cluster is healthy enough for `ok-to-stop` to be right about
 * these IDs. Resolves to the remedy if a refusal of `ok-to-stop` cannot pass by itself.
 */
type Verifier = (
  run: CephCommandRunner,
  ids: readonly string[],
) => Promise<string | undefined>;

const verifiers: Readonly<Record<CephDaemonType, Verifier>> = {
  async mgr(run) {
    await requireSuccess(run, 'mgr', 'stat');
    return undefined;
  },

  async mds(run, ids) {
    for (const id of ids) await requireSuccess(run, 'mds', 'metadata', id);
    return undefined;
  },

  async mon(run, ids) {
    const { monitors, quorum } = await readMonitors(run);
    requireKnown('mon', ids, monitors);
    const missing = monitors.filter((id) => !quorum.includes(id));
    if (missing.length > 0)
      throw new CephRefusal(`${formatSubject('mon', missing)} not in Ceph's quorum`);
    await requireResponses(run, 'mon', monitors);
    return `Add monitors on other nodes, so that a majority remains without this node. Ceph has ${monitors.length} now.`;
  },

  async osd(run, ids) {
    const { osds, lastUpChangeAt } = await readOsds(run);
    const listIds = (isSelected: (osd: Osd) => boolean): string[] =>
      osds.filter(isSelected).map(({ osd }) => `${osd}`);
    requireKnown(
      'osd',
      ids,
      listIds(() => true),
    );
    // Ceph no longer expects data on an OSD that is out.
    const down = listIds((osd) => osd.up === 0 && osd.in === 1);
    if (down.length > 0)
      throw new CephRefusal(`Ceph's ${formatSubject('osd', down)} down`, {
        nextStep: 'ceph osd tree down',
      });
    if (Math.abs(Date.now() - lastUpChangeAt) < OSD_SETTLE_TIME_MS)
      throw new CephRefusal(
        `A Ceph OSD started or stopped less than ${OSD_SETTLE_TIME_MS / 1000} s ago, so Ceph's statistics may be outdated`,
      );
    await requireResponses(
      run,
      'osd',
      listIds((osd) => osd.up === 1),
    );
    const isClean = await requireRecovery(run);
    return isClean
      ? 'Give every pool more replicas than its min_size, on different hosts. For details, run: ceph osd pool ls detail'
      : undefined;
  },
};

/**
 * Runs a `ceph` command and returns its output. If the command fails, throws a `CephRefusal`
 * with Ceph's error message.
 */
async function requireSuccess(
  run: CephCommandRunner,
  ...args: string[]
): Promise<string> {
  const output = await run(...args);
  if (output.failure === undefined) return output.stdout;
  throw refuseForFailure(args, output);
}

/** Runs a `ceph` command, and parses its JSON. */
async function readJson(
  run: CephCommandRunner,
  ...args: string[]
): Promise<Readonly<Record<string, unknown>>> {
  const text = await requireSuccess(run, ...args, '--format=json');
  // Reef prints an infinite read balance score as `inf`, which is not JSON.
  return parseJsonObject(
    text.replace(/(?<=[:,[]\s*)-?(inf|nan)(?=\s*[,\]}])/g, 'null'),
  );
}

/** The states of a placement group that has all its replicas, although it may be moving them. */
const RECOVERED_STATE =
  /^active(\+(clean|scrubbing|deep|repair|snaptrim|snaptrim_wait|remapped|backfilling|backfill_wait))+$/;

/**
 * Throws a `CephRefusal` unless all placement groups have recovered, because `ok-to-stop` of
 * Ceph 20.2 can overlook some. Resolves to whether all of them are clean too.
 */
async function requireRecovery(run: CephCommandRunner): Promise<boolean> {
  const { num_pgs: total, pgs_by_state: entries = [] } = Object(
    (await readJson(run, 'status')).pgmap,
  );
  const isEntry = (entry: unknown): boolean =>
    isString(Object(entry).state_name) && Number.isInteger(Object(entry).count);
  if (!Number.isInteger(total) || !isListOf(isEntry)(entries))
    throw refuseForFormat('status');
  const states: readonly { state_name: string; count: number }[] = entries;
  const isRecovered = (state: string): boolean => RECOVERED_STATE.test(state);
  const recovered = states.filter((each) => isRecovered(each.state_name));
  const missing = total - recovered.reduce((sum, { count }) => sum + count, 0);
  if (missing <= 0) return states.every((each) => each.state_name.includes('clean'));
  const names = states
    .map((each) => each.state_name)
    .filter((each) => !isRecovered(each));
  throw new CephRefusal(
    `${missing} of Ceph's ${total} placement groups have not recovered (${formatList(names) || 'no state'})`,
  );
}

/**
 * Throws a `CephRefusal` if one of the local daemons in `ids` is not among those that the
 * Ceph cluster knows. `ok-to-stop` would approve such IDs, which occur when ceph.conf belongs
 * to another cluster.
 */
function requireKnown(
  type: CephDaemonType,
  ids: readonly string[],
  known: readonly string[],
): void {
  const unknown = ids.filter((id) => !known.includes(id));
  if (unknown.length > 0)
    throw new CephRefusal(
      `${formatSubject(type, unknown)} running here, but unknown to the Ceph cluster in ceph.conf`,
      {
        isPermanent: true,
        nextStep:
          'Point ceph.conf to the cluster of these daemons, or stop them. For details, run: ceph node ls',
      },
    );
}

/**
 * Throws a `CephRefusal` unless all of the given daemons respond to `ceph tell`. They are
 * contacted directly, because Ceph counts a dead daemon as up for about half a minute.
 */
async function requireResponses(
  run: CephCommandRunner,
  type: CephDaemonType,
  ids: readonly string[],
): Promise<void> {
  const { stdout, failure } = await run('tell', `${type}.*`, 'version');
  if (failure === undefined) return;
  // The command also fails for an OSD that is down and out. Each reply starts with a name.
  const lines = stdout.split('\n');
  const hasReplied = (id: string): boolean =>
    lines.some((line) => line.startsWith(`${type}.${id}: {`));
  if (!ids.every(hasReplied))
    throw new CephRefusal(
      `Not every Ceph daemon is responding (ceph tell ${type}.* version: ${failure})`,
    );
}

/** An entry of `ceph osd dump`. */
interface Osd {
  readonly osd: number;
  readonly up: 0 | 1;
  readonly in: 0 | 1;
}

function isOsd(value: unknown): boolean {
  const entry = Object(value);
  const isFlag = (flag: unknown): boolean => flag === 0 || flag === 1;
  return Number.isInteger(entry.osd) && isFlag(entry.up) && isFlag(entry.in);
}

async function readOsds(
  run: CephCommandRunner,
): Promise<{ osds: readonly Osd[]; lastUpChangeAt: number }> {
  const dump = await readJson(run, 'osd', 'dump');
  const lastUpChangeAt = Date.parse(`${dump.last_up_change}`);
  if (!isListOf(isOsd)(dump.osds) || Number.isNaN(lastUpChangeAt))
    throw refuseForFormat('osd dump');
  return { osds: dump.osds as Osd[], lastUpChangeAt };
}

async function readMonitors(
  run: CephCommandRunner,
): Promise<{ monitors: readonly string[]; quorum: readonly string[] }> {
  const status = await readJson(run, 'quorum_status');
  const { mons } = Object(status.monmap);
  const hasName = (entry: unknown): boolean => isString(Object(entry).name);
  if (!isListOf(hasName)(mons) || !isStringList(status.quorum_names))
    throw refuseForFormat('quorum_status');
  return {
    monitors: (mons as { name: string }[]).map(({ name }) => name),
    quorum: status.quorum_names as string[],
  };
}

/**
 * Formats Ceph daemon names as the start of a sentence, such as "osd.1 is" or "osd.1 and
 * osd.2 are".
 */
const formatSubject = (type: CephDaemonType, ids: readonly string[]): string =>
  formatListWithIsOrAre(ids.map((id) => formatCephDaemon({ type, id })));
