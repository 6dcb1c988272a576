import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CpgEvent } from '../../src/index.ts';
import type { Node } from '../model/node.ts';
import type { PeerReport, RebootLockState } from '../model/peers.ts';
import { info, type Problems } from '../model/transitional.ts';
import { sh } from '../util/shell.ts';

/** Milliseconds. A node that has not rebooted by then has to ask again. */
const VALID = 600_000;
/** The others ask Pacemaker, and read their whole state, before they answer. */
const DEADLINE = 7_000;
const STEP = 20;
const RETRY = 100;
const RETRY_LIMIT = 3_000;

/** What exporters say in their group since version 0.6.0. Older ones ignore it. */
interface Message {
  readonly question: string;
  /** May the node with this id reboot? */
  readonly reboot?: number;
  /** Why not; empty for a yes. */
  readonly reason?: string;
  /** Somebody has said no, so the others are free again. */
  readonly over?: boolean;
}

interface Reservation {
  readonly node: number;
  readonly question: string;
  /** On the clock of performance.now(). */
  readonly since: number;
  readonly boot: string | undefined;
}

interface Exporter {
  /** Resolves to false while Corosync takes no message, as when it changes its members. */
  send(text: string): Promise<boolean>;
  /** Handles the messages that have arrived. */
  receive(): void;
  nodeOf(id: number): Node;
  /** What the exporter on a node has told. */
  viewOf(id: number): PeerReport | undefined;
  /** Why this node cannot do without another one now; empty if it can. */
  objectionTo(id: number): Promise<string>;
}

/**
 * One node reboots at a time. Corosync delivers messages in the same order everywhere, so
 * all exporters reserve the reboot for the same node. It gets a yes if each of them says
 * so, and as long as one of them runs, no other node does.
 */
export class RebootLock {
  readonly #exporter: Exporter;
  /** All for one node, the newest last. A question that gets a no ends only its own. */
  #held: readonly Reservation[] = [];
  /** To the questions of this exporter, by node id. */
  readonly #replies = new Map<string, Map<number, string>>();

  constructor(exporter: Exporter) {
    this.#exporter = exporter;
  }

  get state(): RebootLockState {
    const { node } = this.#current ?? {};
    return { rebooting: node === undefined ? undefined : this.#exporter.nodeOf(node) };
  }

  get #valid(): readonly Reservation[] {
    return this.#held.filter(({ node, since, boot }) => {
      const now = this.#exporter.viewOf(node)?.boot;
      const isBack = boot !== undefined && now !== undefined && now !== boot;
      return !isBack && performance.now() - since < VALID;
    });
  }

  get #current(): Reservation | undefined {
    return this.#valid.at(-1);
  }

  /** Asks the exporters on these nodes. Returns why the node may not reboot, if so. */
  async reserve(node: number, asked: readonly number[]): Promise<string | undefined> {
    const question = randomUUID();
    const replies = new Map<number, string>();
    this.#replies.set(question, replies);
    const refusal = () => [...replies.values()].find((reason) => reason !== '');
    const silent = () => asked.find((id) => !replies.has(id) && !this.#isOld(id));
    const until = performance.now() + DEADLINE;
    await this.#say({ question, reboot: node });
    while (silent() !== undefined && !refusal() && performance.now() < until) {
      await sleep(STEP);
      this.#exporter.receive();
    }
    this.#replies.delete(question);
    const reason = refusal() ?? this.#doubtAbout(node, silent());
    if (reason !== undefined) await this.#say({ question, over: true });
    return reason;
  }

  /** Exporters before version 0.6.0 do not answer. */
  #isOld(id: number): boolean {
    const view = this.#exporter.viewOf(id);
    return view !== undefined && view.stays === undefined;
  }

  #doubtAbout(node: number, silent: number | undefined): string | undefined {
    if (silent === undefined)
      return this.#current?.node === node ? undefined : 'It has rebooted meanwhile.';
    const { name } = this.#exporter.nodeOf(silent);
    return `The exporter on ${name} does not answer, so it is not known what that node needs. Start it there: systemctl restart corosync-exporter`;
  }

  handle(event: CpgEvent): void {
    if (event.kind !== 'deliver') return;
    const { question, reboot, reason, over } = parse(event.message);
    if (question === undefined) return;
    if (reboot !== undefined) void this.#answer(question, reboot);
    if (reason !== undefined) this.#replies.get(question)?.set(event.nodeid, reason);
    if (over) this.#held = this.#held.filter((each) => each.question !== question);
  }

  async #answer(question: string, node: number): Promise<void> {
    const { nodeOf, viewOf, objectionTo } = this.#exporter;
    const current = this.#current;
    // A node that asks again gets the same answer.
    const isFree = current === undefined || current.node === node;
    if (isFree) {
      const since = performance.now();
      const boot = viewOf(node)?.boot;
      this.#held = [...this.#valid, { node, question, since, boot }];
    }
    const reason = isFree
      ? await objectionTo(node).catch((error) => `The exporter cannot judge: ${error}.`)
      : `${nodeOf(current.node).name} is about to reboot.`;
    await this.#say({ question, reason });
  }

  async #say(message: Message): Promise<void> {
    const until = performance.now() + RETRY_LIMIT;
    const text = JSON.stringify(message);
    while (!(await this.#exporter.send(text)) && performance.now() < until)
      await sleep(RETRY);
  }
}

/** Any process that corosync lets in can write to the group. */
function parse(message: Uint8Array): Partial<Message> {
  const text = Buffer.from(message).toString();
  if (!text.startsWith('{"question":')) return {};
  try {
    const { question, reboot, reason, over } = JSON.parse(text);
    return {
      question: String(question),
      ...(Number.isInteger(reboot) && { reboot }),
      ...(typeof reason === 'string' && { reason }),
      ...(over === true && { over }),
    };
  } catch {
    return {};
  }
}

export function* problems({ rebooting }: RebootLockState): Problems {
  if (rebooting === undefined) return;
  const command = sh`ssh ${rebooting.name} uptime`;
  yield info(rebooting.name, 'is about to reboot', { command, needed: 'others' });
}
