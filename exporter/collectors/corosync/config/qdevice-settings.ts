import type { CmapSettings } from '../../../corosync/nodelist.ts';
import { memoizeLast } from '../../../util/memoize.ts';

/** The directory in which corosync-qdevice creates its socket when it starts. */
export const QDEVICE_RUN_DIRECTORY = '/run/corosync-qdevice';

/** Notices that a reload has changed `quorum.device`, which a running corosync-qdevice ignores. */
export class QdeviceSettingsTracker {
  #last: { readonly text: string; readonly seenAt: number } | undefined;
  /** When cmap was last seen with earlier settings, in milliseconds since the epoch. */
  #replacedAfter = Number.NEGATIVE_INFINITY;

  /** Records the settings that cmap has now. */
  observe(settings: CmapSettings): void {
    const text = serializeStartupSettings(settings);
    if (this.#last && this.#last.text !== text) this.#replacedAfter = this.#last.seenAt;
    this.#last = { text, seenAt: Date.now() };
  }

  /**
   * Whether a corosync-qdevice that started at this time has read earlier settings. A start
   * between two observations counts as current, because tools restart it right after a reload.
   */
  isOutdated(startedAt: number): boolean {
    return this.#last?.text !== '[]' && startedAt <= this.#replacedAfter;
  }
}

/** Corosync itself reads the votes, and corosync-qdevice follows its heuristics in cmap. */
const serializeStartupSettings = memoizeLast((settings: CmapSettings): string =>
  JSON.stringify(
    [...settings].filter(([key]) =>
      /^quorum\.device\.(?!votes$|heuristics\.)/.test(key),
    ),
  ),
);
