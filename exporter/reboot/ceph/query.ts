import {
  CEPH_DAEMON_TYPES,
  type CephDaemon,
  type CephDaemonType,
  type CephOkToStopResult,
  formatCephDaemon,
} from '../../model/ceph.ts';
import { formatListWithIsOrAre } from '../../util/text.ts';
import {
  isListOf,
  isString,
  isStringList,
  parseJsonObject,
} from '../../util/validate.ts';
import { type CephCommandRunner, createCephCommandRunner } from './command.ts';
import { listLocalCephDaemons } from './daemons.ts';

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
 * undefined if the node runs no Ceph daemon. See docs/design/ceph.md.
 */
export async function askCephIfLocalDaemonsCanStop({
  listDaemons = listLocalCephDaemons,
  program = 'ceph',
  timeoutMs = QUERY_TIMEOUT_MS,
}: CephQueryOptions = {}): Promise<CephOkToStopResult | undefined> {
  let daemons: readonly CephDaemon[] = [];
  let refusal: string | undefined;
  try {
    daemons = listDaemons();
    if (daemons.length === 0) return undefined;
    const run = createCephCommandRunner(program, timeoutMs);
    for (const type of CEPH_DAEMON_TYPES) {
      const ids = daemons.filter((each) => each.type === type).map(({ id }) => id);
      if (ids.length > 0) await verifiers[type](run, ids);
    }
  } catch (error) {
    refusal =
      error instanceof CephRefusal ? error.message : `Cannot ask Ceph (${error}).`;
  }
  return { daemons: daemons.map(formatCephDaemon), refusal };
}

/**
 * The error thrown when this node's Ceph daemons cannot be confirmed as safe to stop. It ends
 * `askCephIfLocalDaemonsCanStop()`, and its message gives the operator the reason and the next command to run.
 */
class CephRefusal extends Error {
  constructor(reason: string, command = 'ceph status') {
    super(`${reason}. Next step: ${command}`);
  }
}

/** Throws a `CephRefusal` unless the daemons of one type with these IDs can stop together. */
type Verifier = (run: CephCommandRunner, ids: readonly string[]) => Promise<void>;

const verifiers: Readonly<Record<CephDaemonType, Verifier>> = {
  // Managers have no ok-to-stop, and clients do not need them. Ceph only has to answer.
  async mgr(run) {
    await requireSuccess(run, 'mgr', 'stat');
  },

  async mds(run, ids) {
    for (const id of ids) await requireSuccess(run, 'mds', 'metadata', id);
    await requireSuccess(run, 'mds', 'ok-to-stop', ...ids);
  },

  async mon(run, ids) {
    const { monitors, quorum } = await readMonitors(run);
    requireKnown('mon', ids, monitors);
    const missing = monitors.filter((id) => !quorum.includes(id));
    if (missing.length > 0)
      throw new CephRefusal(`${formatSubject('mon', missing)} not in Ceph's quorum`);
    await requireResponses(run, 'mon', monitors);
    await requireSuccess(run, 'mon', 'ok-to-stop', ...ids);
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
      throw new CephRefusal(
        `Ceph's ${formatSubject('osd', down)} down`,
        'ceph osd tree down',
      );
    if (Math.abs(Date.now() - lastUpChangeAt) < OSD_SETTLE_TIME_MS)
      throw new CephRefusal(
        `A Ceph OSD started or stopped less than ${OSD_SETTLE_TIME_MS / 1000} s ago, so Ceph's statistics may be outdated`,
      );
    await requireResponses(
      run,
      'osd',
      listIds((osd) => osd.up === 1),
    );
    await requireSuccess(run, 'osd', 'ok-to-stop', ...ids);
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
  const { stdout, failure } = await run(...args);
  if (failure === undefined) return stdout;
  throw new CephRefusal(`Ceph has not agreed (ceph ${args.join(' ')}: ${failure})`);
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
      'ceph node ls',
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
  const dump = parseJsonObject(
    await requireSuccess(run, 'osd', 'dump', '--format=json'),
  );
  const lastUpChangeAt = Date.parse(`${dump.last_up_change}`);
  if (!isListOf(isOsd)(dump.osds) || Number.isNaN(lastUpChangeAt))
    throw new CephRefusal('The output of ceph osd dump has an unknown format');
  return { osds: dump.osds as Osd[], lastUpChangeAt };
}

async function readMonitors(
  run: CephCommandRunner,
): Promise<{ monitors: readonly string[]; quorum: readonly string[] }> {
  const status = parseJsonObject(
    await requireSuccess(run, 'quorum_status', '--format=json'),
  );
  const { mons } = Object(status.monmap);
  const hasName = (entry: unknown): boolean => isString(Object(entry).name);
  if (!isListOf(hasName)(mons) || !isStringList(status.quorum_names))
    throw new CephRefusal('The output of ceph quorum_status has an unknown format');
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
