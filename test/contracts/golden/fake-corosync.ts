import { EventEmitter, once } from 'node:events';
import {
  CmapMap,
  CmapTrack,
  type CmapValue,
  CpgReason,
  CsError,
  VotequorumFlag,
} from '../../../src/index.ts';

/** The CPG group in which exporters send their reports. */
export const REPORT_GROUP = 'corosync-exporter';
/** The CPG group of the reboot lock. */
export const LOCK_GROUP = 'corosync-exporter-questions';

/** cmap keys with their new values. An undefined value deletes the key. */
export type CmapKeys = Readonly<Record<string, CmapValue | undefined>>;

interface Connection {
  readonly service: string;
  readonly fd: number;
  readonly events: object[];
  /** The tracked keys of cmap, with `*` after a prefix, or the joined group of CPG. */
  readonly subscriptions: string[];
  alive: boolean;
}

/**
 * A Corosync in memory, behind the API of `src/`. It is separate from the simulation of
 * `--demo` because it is an input of the golden files, and must not change with the demo.
 */
export class FakeCorosync {
  readonly localId: number;
  members: readonly number[] = [];
  votes = { expected: 0, quorum: 0, flags: 0, qdevice: 0 };
  /** False for Corosync 2. */
  hasStatisticsMap = true;
  /** The nodes that have a process in each CPG group. Every process has PID 1. */
  readonly groups = new Map<string, readonly number[]>();
  /** The messages that the exporter has sent. */
  readonly sent: { readonly group: string; readonly text: string }[] = [];
  /** Called after the exporter has sent a message. */
  onMessage: (group: string, text: string) => void = () => {};
  /** Creates the `CorosyncError` of the version under test. */
  createError = (call: string, code: number): Error => new Error(`${call}: ${code}`);
  #condition: 'running' | 'frozen' | 'stopped' | 'denied' = 'running';
  #ringSequence = 8n;
  #nextFd = 100;
  readonly #maps = { cmap: new Map(), stats: new Map() };
  readonly #connections = new Set<Connection>();
  readonly #changes = new EventEmitter().setMaxListeners(0);

  constructor(localId: number) {
    this.localId = localId;
  }

  get quorate(): boolean {
    return this.#totalVotes >= this.votes.quorum;
  }

  setCondition(condition: 'running' | 'frozen' | 'stopped' | 'denied'): void {
    this.#condition = condition;
    if (condition === 'stopped')
      for (const each of this.#connections) each.alive = false;
    this.#changes.emit('change');
  }

  /** Keys that start with `stats.` go to the statistics map. */
  setKeys(keys: CmapKeys): void {
    for (const [key, value] of Object.entries(keys)) {
      const service = key.startsWith('stats.') ? 'stats' : 'cmap';
      if (value === undefined) this.#maps[service].delete(key);
      else this.#maps[service].set(key, value);
      const change = value === undefined ? 'delete' : 'modify';
      this.#notify(service, { kind: 'cmap', key, change, value }, (tracked) =>
        tracked.endsWith('*') ? key.startsWith(tracked.slice(0, -1)) : key === tracked,
      );
    }
  }

  /** Reloads corosync.conf with this result, and announces that as Corosync does. */
  reload(status: number): void {
    const flags = [
      'config.totemconfig_reload_in_progress',
      'config.reload_in_progress',
    ];
    for (const flag of flags) this.setKeys({ [flag]: 1 });
    this.setKeys({ 'config.reload_status': status });
    for (const flag of flags) this.setKeys({ [flag]: 0 });
  }

  /** Returns a corosync.conf from which Corosync would load the current keys. */
  formatConfigFile(): string {
    const keys = [...this.#maps.cmap].filter(([key]) =>
      /^(totem|quorum|nodelist)\./.test(key),
    );
    return formatSections(keys);
  }

  setMembers(members: readonly number[]): void {
    const joined = members.filter((id) => !this.members.includes(id));
    const left = this.members.filter((id) => !members.includes(id));
    this.members = members;
    this.#ringSequence += 4n;
    // Corosync notifies the process groups first.
    for (const group of [REPORT_GROUP, LOCK_GROUP]) {
      this.#notifyGroup(group, {
        kind: 'confchg',
        members: this.#listProcesses(group),
        joined: toProcesses(joined, CpgReason.CPG_REASON_NODEUP),
        left: toProcesses(left, CpgReason.CPG_REASON_NODEDOWN),
      });
    }
    for (const event of this.#describeRing(joined, left)) this.#notify('quorum', event);
  }

  /** Delivers a message of the exporter on a node. */
  deliver(nodeid: number, group: string, text: string): void {
    const message = Buffer.from(text);
    this.#notifyGroup(group, { kind: 'deliver', nodeid, pid: 1, message });
  }

  connectQuorum(): Promise<object> {
    return this.#connect('quorum', { provider: true }, ({ events, subscriptions }) => ({
      getquorate: () => this.quorate,
      trackstart: () => {
        subscriptions.push('');
        events.push(...this.#describeRing([], []));
      },
    }));
  }

  connectVotequorum(): Promise<object> {
    return this.#connect('votequorum', {}, () => ({
      getinfo: (nodeid: number) => ({
        nodeid: nodeid || this.localId,
        nodeState: 1,
        nodeVotes: 1,
        nodeExpectedVotes: this.votes.expected,
        highestExpected: this.votes.expected,
        totalVotes: this.#totalVotes,
        quorum: this.votes.quorum,
        flags:
          this.votes.flags |
          (this.quorate ? VotequorumFlag.VOTEQUORUM_INFO_QUORATE : 0),
        qdeviceVotes: this.votes.qdevice,
        qdeviceName: this.votes.qdevice > 0 ? 'Qdevice' : '',
      }),
    }));
  }

  connectCpg(): Promise<object> {
    return this.#connect('cpg', {}, ({ events, subscriptions }) => ({
      localGet: () => this.localId,
      join: (group: string) => {
        subscriptions.push(group);
        const joined = toProcesses([this.localId], CpgReason.CPG_REASON_JOIN);
        const members = this.#listProcesses(group);
        events.push({ kind: 'confchg', group, members, joined, left: [] });
      },
      mcastJoined: (message: Uint8Array) => {
        const [group = '', text] = [subscriptions[0], Buffer.from(message).toString()];
        this.sent.push({ group, text });
        this.deliver(this.localId, group, text);
        this.onMessage(group, text);
      },
      iterate: () =>
        [...this.groups.keys()].map((group) => ({ group, nodeid: 0, pid: 0 })),
      membershipGet: (group: string) => this.#listProcesses(group),
    }));
  }

  connectCmap(map?: number): Promise<object> {
    const service = map === CmapMap.CMAP_MAP_STATS ? 'stats' : 'cmap';
    if (service === 'stats' && !this.hasStatisticsMap)
      return Promise.reject(
        this.createError('cmap_initialize_map', CsError.CS_ERR_NOT_SUPPORTED),
      );
    const data = this.#maps[service];
    return this.#connect(service, {}, ({ subscriptions }) => ({
      get: (key: string) => data.get(key),
      getMany: (keys: string[]) => keys.map((key) => data.get(key)),
      keys: (prefix = '') => [...data.keys()].filter((key) => key.startsWith(prefix)),
      track: (key: string, type: number) =>
        void subscriptions.push(type & CmapTrack.CMAP_TRACK_PREFIX ? `${key}*` : key),
    }));
  }

  /** Replaces poll(2) on the descriptors of the connections. */
  pollReadable(fds: readonly number[], timeoutMs: number): Promise<boolean> {
    const isReadable = () =>
      [...this.#connections].some(
        ({ fd, alive, events }) => fds.includes(fd) && (!alive || events.length > 0),
      );
    return new Promise((resolve) => {
      const finish = () => {
        clearTimeout(timer);
        this.#changes.off('change', check);
        resolve(isReadable());
      };
      const check = () => isReadable() && finish();
      const timer = setTimeout(finish, timeoutMs);
      this.#changes.on('change', check);
      check();
    });
  }

  get #totalVotes(): number {
    const { flags, qdevice } = this.votes;
    const deviceVotes = flags & VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
    return this.members.length + (deviceVotes ? qdevice : 0);
  }

  #describeRing(joined: readonly number[], left: readonly number[]): object[] {
    const { members, quorate } = this;
    const ringId = { nodeid: Math.min(...members), seq: this.#ringSequence };
    return [
      { kind: 'nodelist', ringId, members, joined, left },
      { kind: 'quorum', ringId, members, quorate },
    ];
  }

  #listProcesses(group: string): object[] {
    const nodes = this.groups.get(group) ?? [];
    return toProcesses(
      nodes.filter((id) => this.members.includes(id)),
      0,
    );
  }

  #notifyGroup(group: string, event: object): void {
    this.#notify('cpg', { ...event, group }, (joined) => joined === group);
  }

  #notify(service: string, event: object, matches = (_subscription: string) => true) {
    for (const each of this.#connections)
      if (each.service === service && each.subscriptions.some(matches))
        each.events.push(event);
    this.#changes.emit('change');
  }

  async #connect(
    service: string,
    properties: object,
    createCalls: (
      connection: Connection,
    ) => Record<string, (...args: never[]) => unknown>,
  ): Promise<object> {
    while (this.#condition === 'frozen') await once(this.#changes, 'change');
    if (this.#condition !== 'running') {
      const isDenied = this.#condition === 'denied';
      const code = isDenied ? CsError.CS_ERR_ACCESS : CsError.CS_ERR_LIBRARY;
      throw this.createError(`${service}_initialize`, code);
    }
    const fd = this.#nextFd++;
    const connection: Connection = {
      service,
      fd,
      events: [],
      subscriptions: [],
      alive: true,
    };
    this.#connections.add(connection);
    const calls = Object.entries(createCalls(connection)).map(([name, call]) => [
      name,
      async (...args: never[]) => {
        while (connection.alive && this.#condition === 'frozen')
          await once(this.#changes, 'change');
        if (!connection.alive) throw this.createError(name, CsError.CS_ERR_LIBRARY);
        return call(...args);
      },
    ]);
    return {
      ...properties,
      ...Object.fromEntries(calls),
      fdGet: () => fd,
      dispatch: () => ({
        code: connection.alive ? CsError.CS_OK : CsError.CS_ERR_LIBRARY,
        events: connection.events.splice(0),
      }),
      endDispatch: () => {
        connection.alive = false;
        this.#changes.emit('change');
      },
      close: async () => {
        this.#connections.delete(connection);
        return CsError.CS_OK;
      },
    };
  }
}

const toProcesses = (nodes: readonly number[], reason: number): object[] =>
  nodes.map((nodeid) => ({ nodeid, pid: 1, reason }));

/** Formats cmap keys as nested sections. The position of a node is not part of its name. */
function formatSections(keys: readonly (readonly [string, CmapValue])[]): string {
  const sections = new Map<string, [string, CmapValue][]>();
  let text = '';
  for (const [key, value] of keys) {
    const [, section, rest = ''] = /^(node\.\d+|\w+)\.(.+)/.exec(key) ?? [];
    if (section === undefined) text += `${key}: ${value}\n`;
    else sections.set(section, [...(sections.get(section) ?? []), [rest, value]]);
  }
  for (const [section, children] of sections)
    text += `${section.replace(/\..*/, '')} {\n${formatSections(children)}}\n`;
  return text;
}
