import { existsSync, type FSWatcher, readFileSync, statSync, watch } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text as readStream } from 'node:stream/consumers';
import { memoizeLast } from '../../../util/memoize.ts';
import { differOnlyInHiddenAttributes } from '../parse/node-attributes.ts';
import { parseCrmVerifyErrors, parseSbdFileTimeouts } from '../parse/settings.ts';
import type { CorosyncStateWithPacemaker, SbdDevice } from '../state.ts';

/** The directory in which the helper pacemaker-status publishes its files. */
const HELPER_DIRECTORY = '/run/corosync-exporter';
/**
 * The size above which a file of pacemaker-status is not read, because parsing it could
 * exhaust the exporter's heap. The status of a healthy resource needs about 700 bytes.
 */
export const MAX_PACEMAKER_FILE_BYTES = 4 * 1024 * 1024;
/**
 * How long to wait for pacemaker-status to query Pacemaker again on request. The refresh
 * precedes the decision on a reboot request, for which the other exporters are waiting
 * meanwhile.
 */
const REFRESH_TIMEOUT_MS = 4_000;

/**
 * Reads one XML file of the helper pacemaker-status, or returns undefined if it is missing:
 *
 * - `format`: the number of the format that the other files have.
 * - `status`: the output of crm_mon(8).
 * - `configuration`: the CIB's configuration section, without secrets.
 * - `reasons`: why resources do not run, and the other findings of the simulation.
 * - `losses`: why resources could not fail over if the local node failed now.
 * - `savedCib`: whether the CIB on disk asks for a service to run.
 */
export type PacemakerStatusFileReader = (
  name: 'format' | 'status' | 'configuration' | 'reasons' | 'losses' | 'savedCib',
) => StatusFileWithLiveness | undefined;

/**
 * The content of one XML file written by pacemaker-status, with that program's latest report
 * on whether Pacemaker's daemons and the SBD devices respond.
 */
export interface StatusFileWithLiveness {
  readonly text: string;
  /** The file is too large to be read, so `text` is empty. */
  readonly isTooLarge?: boolean;
  /**
   * Milliseconds since the helper program pacemaker-status last confirmed that no Pacemaker
   * daemon is frozen.
   */
  readonly ageMs: number;
  /**
   * The PID of Pacemaker's controller daemon at the last liveness check of pacemaker-status.
   * Set only when the file `status` is read.
   */
  readonly controllerPid?: number | undefined;
  /**
   * The state of the local SBD devices at the last liveness check of pacemaker-status. Filled
   * in only when the file `status` is read.
   */
  readonly sbd?: readonly SbdDevice[];
}

/**
 * Returns a function that reads the files of the helper pacemaker-status. After each read
 * of the status, `onChange` is called once when the status next changes. A change of node
 * attributes alone counts only if `shownAttributes` selects one of them.
 */
export function createStatusFileReader(
  directory = HELPER_DIRECTORY,
  onChange?: () => void,
  shownAttributes?: RegExp,
): PacemakerStatusFileReader {
  const open = (file: string) => createCachedReader(join(directory, file));
  const readers = {
    format: open('format.xml'),
    status: createWatchingStatusReader(
      join(directory, 'status.xml'),
      onChange,
      shownAttributes,
    ),
    configuration: open('configuration.xml'),
    reasons: open('reasons.xml'),
    losses: open('losses.xml'),
    savedCib: open('saved-cib.xml'),
  };
  const readLiveness = open('alive');
  const parseChangedLiveness = memoizeLast(parseLiveness);
  let heartbeat = { mtimeMs: 0, monotonicMs: Number.NEGATIVE_INFINITY };
  return (name) => {
    const file = readers[name]();
    if (file === undefined) return undefined;
    // The other files count as being as old as the status.
    const liveness = name === 'status' ? readLiveness() : undefined;
    if (liveness && liveness.mtimeMs !== heartbeat.mtimeMs) {
      // From here on, the age is independent of the wall clock, which can jump.
      const { mtimeMs } = liveness;
      const ageMs = Math.max(0, Date.now() - mtimeMs);
      heartbeat = { mtimeMs, monotonicMs: performance.now() - ageMs };
    }
    const age = performance.now() - heartbeat.monotonicMs;
    const { text, size } = file;
    return {
      text,
      isTooLarge: size > MAX_PACEMAKER_FILE_BYTES,
      ageMs: age,
      ...(liveness ? parseChangedLiveness(liveness.text) : { sbd: [] }),
    };
  };
}

/**
 * Makes the helper program pacemaker-status query Pacemaker again, because a running crm_mon
 * can report a change twenty seconds late. Resolves to false if the helper's files may still
 * be stale.
 */
export async function requestPacemakerStatusRefresh(
  directory = HELPER_DIRECTORY,
): Promise<boolean> {
  const socket = connect(join(directory, 'questions'));
  socket.setTimeout(REFRESH_TIMEOUT_MS, () => socket.destroy(new Error('timeout')));
  return readStream(socket).then(
    (reply) => reply === 'done',
    () => false,
  );
}

/**
 * Parses the heartbeat file `alive` that pacemaker-status writes: the PID of Pacemaker's
 * controller, then a line such as `1 /dev/sdb` for each SBD device. The file can be empty for
 * a moment while it is written.
 */
function parseLiveness(
  text: string,
): Pick<StatusFileWithLiveness, 'controllerPid' | 'sbd'> {
  const [controller, ...devices] = text.trim().split('\n');
  const sbd = devices.map((line) => ({
    device: line.slice(2),
    up: line.startsWith('1'),
  }));
  return { controllerPid: Number(controller) || undefined, sbd };
}

/** The results of pacemaker-status that concern settings: those of crm_verify, sbd's file, and its own format. */
export type PacemakerSettingsReport = Pick<
  CorosyncStateWithPacemaker,
  'crmVerifyErrors' | 'sbdTimeouts' | 'isSbdConfigUnreadable' | 'isHelperUnnumbered'
>;

/** Returns a function that reads the files verification.xml, sbd.xml and format.xml of pacemaker-status. */
export function createSettingsReportReader(
  directory = HELPER_DIRECTORY,
): () => PacemakerSettingsReport {
  const readVerification = createCachedReader(join(directory, 'verification.xml'));
  const readSbd = createCachedReader(join(directory, 'sbd.xml'));
  const readFormat = createCachedReader(join(directory, 'format.xml'));
  const parse = memoizeLast(
    (
      verificationXml: string | undefined,
      sbdXml: string | undefined,
      hasFormat: boolean,
    ) => ({
      crmVerifyErrors: parseCrmVerifyErrors(verificationXml),
      sbdTimeouts: parseSbdFileTimeouts(sbdXml),
      isSbdConfigUnreadable: sbdXml === '',
      isHelperUnnumbered: !hasFormat,
    }),
  );
  return () =>
    parse(readVerification()?.text, readSbd()?.text, readFormat() !== undefined);
}

/**
 * Returns a function that reads status.xml, and arranges one call of `onChange` at its next change.
 * Database agents write a node attribute at every monitor. If no output shows that attribute, the
 * function keeps returning the earlier text, so that its caller has nothing to parse.
 */
function createWatchingStatusReader(
  path: string,
  onChange: (() => void) | undefined,
  shownAttributes: RegExp | undefined,
): CachedFileReader {
  let latestText = '';
  let returnedText = '';
  let isLatestIgnored = false;
  const read = createCachedReader(path, (text) => {
    isLatestIgnored = differOnlyInHiddenAttributes(text, latestText, shownAttributes);
    latestText = text;
    if (!isLatestIgnored) returnedText = text;
    return returnedText;
  });
  const watcher = new OneShotWatcher(path, () => {
    if (watchAndRead()?.text && isLatestIgnored) return;
    watcher.stop();
    onChange?.();
  });
  // The watch comes first, so that no change falls between the two.
  const watchAndRead: CachedFileReader = () => {
    if (onChange) watcher.start();
    return read();
  };
  return watchAndRead;
}

/** Calls a function at the next change of a file, once after each `start()`. */
class OneShotWatcher {
  readonly #path: string;
  readonly #onChange: () => void;
  #watcher: FSWatcher | undefined;

  constructor(path: string, onChange: () => void) {
    this.#path = path;
    this.#onChange = onChange;
  }

  start(): void {
    // An exception for a missing file would cost more than the test.
    if (this.#watcher || !existsSync(this.#path)) return;
    try {
      this.#watcher = watch(this.#path, { persistent: false }, () => {
        // The helper replaces the file, so this watcher would see no further change.
        this.stop();
        this.#onChange();
      }).on('error', () => this.stop());
    } catch {
      // The file has just been deleted, or the system's limit on watches is reached.
    }
  }

  stop(): void {
    this.#watcher?.close();
    this.#watcher = undefined;
  }
}

type CachedFileReader = () =>
  | { text: string; size: number; mtimeMs: number }
  | undefined;

/**
 * Returns a function that reads a file only when it has changed. The result is undefined
 * for a missing file, and has an empty text for an oversized or special file. `select` gets the
 * content of each version, and returns the text to use for it.
 */
function createCachedReader(
  path: string,
  select = (content: string): string => content,
): CachedFileReader {
  const readVersion = memoizeLast((..._version: number[]) =>
    select(readFileSync(path, 'utf8')),
  );
  return () => {
    try {
      // An exception for a missing file would cost more than everything else here.
      const stat = statSync(path, { throwIfNoEntry: false });
      if (stat === undefined) return undefined;
      const { ino, size, ctimeMs, mtimeMs } = stat;
      const isAcceptable = stat.isFile() && size <= MAX_PACEMAKER_FILE_BYTES;
      return {
        text: isAcceptable ? readVersion(ino, size, ctimeMs) : '',
        size,
        mtimeMs,
      };
    } catch {
      return undefined;
    }
  };
}
