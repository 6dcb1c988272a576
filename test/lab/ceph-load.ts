import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { CEPH_POOL, type LabCeph } from './ceph.ts';
import type { Lab } from './lab.ts';
import { pollUntil } from './processes.ts';

const CLIENT_PATH = fileURLToPath(new URL('ceph-client.py', import.meta.url));

/** The states in which a placement group serves no I/O until another OSD returns or recovers. */
const UNAVAILABLE_STATES: ReadonlySet<string> = new Set([
  'peered',
  'down',
  'incomplete',
]);

/** What a Ceph client has experienced. */
export interface CephLoadResult {
  readonly writes: number;
  readonly slowestWriteSeconds: number;
  /** How often the states of the placement groups were read. */
  readonly samples: number;
  /** The number of placement groups that were ever inactive for another reason than peering. */
  readonly unavailableGroups: number;
  /** The longest time for which a placement group was not active, for any reason. */
  readonly longestInactiveSeconds: number;
}

/** A client outside the nodes that writes to a lab's Ceph, and watches its placement groups. */
export class CephLoad {
  readonly #client: ChildProcess;
  readonly #unavailable = new Set<string>();
  readonly #inactiveSince = new Map<string, number>();
  #writes = 0;
  #slowestWriteSeconds = 0;
  #samples = 0;
  #longestInactiveSeconds = 0;

  private constructor(client: ChildProcess) {
    this.#client = client;
    createInterface(client.stdout as Readable).on('line', (line) => {
      const { writeSeconds, states } = JSON.parse(line);
      if (states === undefined) this.#recordWrite(writeSeconds);
      else this.#recordSample(states);
    });
  }

  /** Starts the client, and waits for its first write and sample. */
  static async start(lab: Lab, ceph: LabCeph): Promise<CephLoad> {
    const load = new CephLoad(
      lab.spawnOutside('/usr/bin/python3', [CLIENT_PATH, CEPH_POOL], {
        ...ceph.spawnOptions,
        stdio: ['ignore', 'pipe', 'inherit'],
      }),
    );
    await load.#waitForProgress();
    return load;
  }

  /** Stops the client. Throws if it no longer writes or samples, because it may have missed an outage. */
  async stop(): Promise<CephLoadResult> {
    await this.#waitForProgress();
    this.#client.kill();
    return {
      writes: this.#writes,
      slowestWriteSeconds: this.#slowestWriteSeconds,
      samples: this.#samples,
      unavailableGroups: this.#unavailable.size,
      longestInactiveSeconds: this.#longestInactiveSeconds,
    };
  }

  async #waitForProgress(): Promise<void> {
    const [writes, samples] = [this.#writes, this.#samples];
    if (!(await pollUntil(() => this.#writes > writes && this.#samples > samples)))
      throw new Error('The Ceph client makes no progress');
  }

  #recordWrite(seconds: number): void {
    this.#writes++;
    this.#slowestWriteSeconds = Math.max(this.#slowestWriteSeconds, seconds);
  }

  #recordSample(states: Readonly<Record<string, string>>): void {
    this.#samples++;
    const now = performance.now();
    for (const [group, state] of Object.entries(states)) {
      const flags = state.split('+');
      if (flags.some((flag) => UNAVAILABLE_STATES.has(flag)))
        this.#unavailable.add(group);
      const since = this.#inactiveSince.get(group) ?? now;
      this.#longestInactiveSeconds = Math.max(
        this.#longestInactiveSeconds,
        (now - since) / 1000,
      );
      if (flags.includes('active')) this.#inactiveSince.delete(group);
      else this.#inactiveSince.set(group, since);
    }
  }
}
