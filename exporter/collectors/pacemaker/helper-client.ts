import { type FSWatcher, readFileSync, statSync, watch } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { memoizeLast } from '../../util/memoize.ts';
import type { SbdDevice } from './state.ts';

/** Where pacemaker-status writes. */
const FOLDER = '/run/corosync-exporter';
/** Sixteen nodes with fifty resources need 40 KB. */
const MAX_BYTES = 4 * 1024 * 1024;

/**
 * Returns what Pacemaker knows (`status`), its `configuration`, why services do not run
 * (`reasons`), or why they would not run again if this node failed now (`losses`).
 * Undefined where nobody asks Pacemaker.
 */
export type HelperOutput = (
  name: 'status' | 'configuration' | 'reasons' | 'losses',
) => HelperFile | undefined;

export interface HelperFile {
  readonly text: string;
  /** Milliseconds since Pacemaker has shown that it is not frozen. */
  readonly age: number;
  /** The pid of Pacemaker's controller then. */
  readonly controller?: number | undefined;
  readonly sbd?: readonly SbdDevice[];
}

/**
 * The files of pacemaker-status. `onChange` is called once when the status has changed
 * after it was read.
 */
export function openHelperOutput(folder = FOLDER, onChange?: () => void): HelperOutput {
  const watchStatus = onChange && watcherOf(join(folder, 'status.xml'), onChange);
  const reader = (file: string) => readerOf(join(folder, file));
  const read = {
    status: reader('status.xml'),
    configuration: reader('configuration.xml'),
    reasons: reader('reasons.xml'),
    losses: reader('losses.xml'),
    alive: reader('alive'),
  };
  let sign = { time: 0, seen: Number.NEGATIVE_INFINITY };
  return (name) => {
    if (name === 'status') watchStatus?.();
    const answer = read[name]();
    if (answer === undefined) return undefined;
    // The other answers are as old as the status.
    const alive = name === 'status' ? read.alive() : undefined;
    if (alive && alive.time !== sign.time) {
      // From here on the age does not depend on the clock, which can jump.
      const age = Math.max(0, Date.now() - alive.time);
      sign = { time: alive.time, seen: performance.now() - age };
    }
    const age = performance.now() - sign.seen;
    return { text: answer.text, age, ...readSigns(alive?.text ?? '') };
  };
}

/** Milliseconds. The other exporters wait for the answer. */
const PATIENCE = 4_000;

/**
 * Lets pacemaker-status ask Pacemaker again, because crm_mon can report a change twenty
 * seconds late. Resolves to false if the answers can still be old.
 */
export async function requestRefresh(folder = FOLDER): Promise<boolean> {
  const socket = connect(join(folder, 'questions'));
  socket.setTimeout(PATIENCE, () => socket.destroy(new Error('timeout')));
  return text(socket).then(
    (reply) => reply === 'done',
    () => false,
  );
}

/** Reads the file `alive`. It is empty for a moment while it is written. */
function readSigns(text: string): Pick<HelperFile, 'controller' | 'sbd'> {
  const [controller, ...devices] = text.trim().split('\n');
  const sbd = devices.map((line) => ({
    device: line.slice(2),
    up: line.startsWith('1'),
  }));
  return { controller: Number(controller) || undefined, sbd };
}

/** Returns a function that reports the next change of a file, once for each call. */
function watcherOf(path: string, onChange: () => void): () => void {
  let watcher: FSWatcher | undefined;
  const stop = () => {
    watcher?.close();
    watcher = undefined;
  };
  const report = () => {
    // Each status is a new file.
    stop();
    onChange();
  };
  return () => {
    try {
      watcher ??= watch(path, { persistent: false }, report).on('error', stop);
    } catch {
      // There is no file yet, or the system watches too many.
    }
  };
}

/**
 * Returns a function that reads a file, unless it is the same as before. Undefined if it is
 * missing. The text of a large or special file is empty.
 */
function readerOf(path: string): () => { text: string; time: number } | undefined {
  const textOf = memoizeLast((..._version: number[]) => readFileSync(path, 'utf8'));
  return () => {
    try {
      // An exception costs more than all the rest.
      const stat = statSync(path, { throwIfNoEntry: false });
      if (stat === undefined) return undefined;
      const { ino, size, ctimeMs, mtimeMs: time } = stat;
      const isSmall = stat.isFile() && size <= MAX_BYTES;
      return { text: isSmall ? textOf(ino, size, ctimeMs) : '', time };
    } catch {
      return undefined;
    }
  };
}
