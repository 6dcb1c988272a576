import { mkdirSync, rmSync } from 'node:fs';
import type { uptime } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { vi } from 'vitest';
import type { HelperFile } from '../../exporter/collectors/pacemaker/helper-client.ts';
import { PacemakerReader } from '../../exporter/collectors/pacemaker/reader.ts';
import { nodeKeys, setLink } from '../../exporter/demo/scenario.ts';
import { SimulatedCorosync } from '../../exporter/demo/simulated-corosync.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { HistoryStore } from '../../exporter/history/store.ts';
import { renderPage } from '../../exporter/http/status-page/page.ts';
import { describeEvent } from '../../exporter/model/event.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import {
  type CpgEvent,
  CpgReason,
  DispatchMode,
  VotequorumFlag,
} from '../../src/index.ts';
import { exposeText } from '../support/expose-text.ts';
import { tempDir } from '../support/temp-dir.ts';

// A whole cluster in seconds: the exporter of each node has a clock, boots and a disk
// of its own. Only Corosync is simulated, and time passes when a test says so.

/** The machine that does something now. */
const here = vi.hoisted(() => ({ boot: '', uptime: 0, waits: [] as unknown }));
vi.mock('../../exporter/history/clock.ts', async (original) => {
  const real = await original<typeof import('../../exporter/history/clock.ts')>();
  return {
    Clock: real.Clock,
    get bootId() {
      return here.boot;
    },
  };
});
vi.mock('../../exporter/history/psi.ts', () => ({ readPressure: () => here.waits }));
vi.mock('node:os', async (original) => ({
  ...(await original<typeof import('node:os')>()),
  uptime: (() => here.uptime) satisfies typeof uptime,
}));

export const seconds = 1_000;
export const minutes = 60 * seconds;
export const hours = 60 * minutes;
export const days = 24 * hours;
const units: Readonly<Record<string, number>> = {
  s: seconds,
  min: minutes,
  h: hours,
  days,
};

const GROUP = 'corosync-exporter';
/** So long does Corosync wait for a node that is silent. */
const TOKEN = 2 * seconds;

/** The Corosync of one node. All members of a partition give it the same name. */
class PlayedCorosync extends SimulatedCorosync {
  /** The names of all memberships, the oldest first. */
  readonly rings: bigint[] = [];
  /** With `two_node: 1`, each of two nodes has quorum alone. */
  twoNodes = false;
  /** The goodbyes that it has heard since it started. */
  stops = 0;
  /** Exporters that have left the group, although their nodes are still there. */
  readonly #goodbyes: CpgEvent[] = [];
  tell: (message: string) => void = () => {};

  enter(members: readonly number[], ring: bigint): void {
    this.rings.push(ring);
    this.announceMembers(members);
    this.announceQuorum();
  }

  countStops(stops: number): void {
    this.stops = stops;
    this.configure({ 'runtime.services.cfg.2.rx': stops });
  }

  /** The exporter of another node is gone. */
  lose(nodeid: number, reason: number): void {
    this.groups.get(GROUP)?.delete(nodeid);
    const left = [{ nodeid, pid: 1, reason }];
    this.#goodbyes.push({
      kind: 'confchg',
      group: GROUP,
      members: [],
      joined: [],
      left,
    });
  }

  override deliver(nodeid: number, message: string): void {
    if (nodeid === this.localId) this.tell(message);
    super.deliver(nodeid, message);
  }

  override async cpg() {
    const connection = await super.cpg();
    const dispatch = () => {
      const { code, events } = connection.dispatch(DispatchMode.CS_DISPATCH_ALL);
      return { code, events: [...events, ...this.#goodbyes.splice(0)] };
    };
    return { ...connection, dispatch };
  }

  override async quorum() {
    const connection = await super.quorum();
    const dispatch = () => {
      const { code, events } = connection.dispatch(DispatchMode.CS_DISPATCH_ALL);
      // The simulated one begins at 8, and adds 4 each time.
      const nameOf = (seq: bigint) => this.rings[Number(seq - 12n) / 4] ?? 0n;
      const named = events.map((event) => ({
        ...event,
        ...(this.twoNodes && { quorate: true }),
        ringId: { ...event.ringId, seq: nameOf(event.ringId.seq) },
      }));
      return { code, events: named };
    };
    return { ...connection, dispatch };
  }

  override async votequorum() {
    const connection = await super.votequorum();
    const getinfo = async () => {
      const info = await connection.getinfo(0);
      const flags = this.twoNodes ? VotequorumFlag.VOTEQUORUM_INFO_QUORATE : info.flags;
      return { ...info, flags };
    };
    return { ...connection, getinfo };
  }
}

export class Machine {
  readonly id: number;
  readonly folder: string;
  boot = '';
  bootedAt = 0;
  /** Its clock on the wall is ahead by this. */
  wrong = 0;
  /** What programs wait for, and for how much of the time. */
  waits: [string, number][] = [];
  /** Nodes with the same number here reach each other. */
  side = 0;
  isOn = false;
  /** The exporter starts with the machine. */
  isWatched = true;
  corosync: PlayedCorosync | undefined;
  cluster: ClusterMonitor | undefined;
  memory: HistoryStore | undefined;
  /** What the exporter has logged since the boot. */
  log: string[] = [];

  constructor(id: number, folder: string) {
    this.id = id;
    this.folder = folder;
    mkdirSync(folder);
  }
}

interface Operation {
  readonly task: 'start' | 'stop';
  readonly id: number;
  readonly time: number;
}

let count = 0;

export class Night {
  readonly machines: Machine[];
  /**
   * What Pacemaker did with each service, where, and when by the clock there. There is
   * no Pacemaker as long as this is empty.
   */
  readonly services = new Map<string, readonly Operation[]>();
  now: number;
  #ring = 8n;
  /** Their Corosync does not know the number of its last membership. */
  readonly #new = new Set<number>();

  constructor(size: number, begin: number) {
    this.now = begin;
    const path = join(tempDir, `night-${++count}`);
    mkdirSync(path);
    this.machines = Array.from(
      { length: size },
      (_, i) => new Machine(i + 1, join(path, `node${i + 1}`)),
    );
    vi.setSystemTime(begin);
  }

  static async begin(size = 3, begin = at('00:00')): Promise<Night> {
    const night = new Night(size, begin);
    await night.boot(...night.machines.map(({ id }) => id));
    return night;
  }

  machine(id: number): Machine {
    return this.machines[id - 1] as Machine;
  }

  get watching(): Machine[] {
    return this.machines.filter(({ cluster }) => cluster);
  }

  /** A machine does something, by its own clocks. */
  async at<T>(machine: Machine, task: () => T | Promise<T>): Promise<T> {
    vi.setSystemTime(this.now + machine.wrong);
    const uptime = this.now - machine.bootedAt;
    const { boot, waits } = machine;
    Object.assign(here, { boot, waits, uptime: uptime / 1000 });
    const clock = vi.spyOn(performance, 'now').mockReturnValue(uptime);
    const result = await task();
    // What it has begun ends by its own clocks, too.
    for (let i = 0; i < 3; i += 1) await setImmediate();
    await machine.memory?.journal?.writing;
    clock.mockRestore();
    return result;
  }

  /** Each exporter reads everything, and hears what the others have to tell. */
  async look(times = 3): Promise<void> {
    for (let i = 0; i < times; i += 1) {
      this.now += 1.1 * seconds;
      for (const machine of this.watching)
        await this.at(machine, () => machine.cluster?.read());
    }
  }

  /** The last sign of life is as old as it can be. */
  async pass(time: number): Promise<void> {
    await this.look(2);
    const rest = 40 * seconds;
    if (time > rest) {
      this.now += time - rest;
      await this.look();
      this.now += rest - 6 * seconds;
    } else this.now += time;
  }

  async until(clock: string): Promise<void> {
    const next = new Date(this.now);
    const [h = 0, m = 0] = clock.split(':').map(Number);
    next.setUTCHours(h, m, 0, 0);
    if (next.getTime() < this.now) next.setTime(next.getTime() + days);
    await this.pass(next.getTime() - this.now);
    this.now = next.getTime();
  }

  /**
   * When, and what happens, in the words of the methods below:
   * `01:00, crash 3, 5 min, boot 3, partition 1 2 | 3`.
   */
  async play(script: string): Promise<void> {
    for (const step of script.split(', ')) {
      const [what = '', ...rest] = step.split(' ');
      const sides = rest.join(' ').split(' | ');
      const values = rest.map((each) => (/^-?\d+$/.test(each) ? Number(each) : each));
      if (what.includes(':')) await this.until(what);
      else if (Number(what) > 0)
        await this.pass(Number(what) * (units[`${rest[0]}`] ?? 0));
      else if (what === 'partition')
        await this.partition(...sides.map((side) => side.split(' ').map(Number)));
      else await this[what as 'crash'](...(values as number[]));
    }
  }

  async boot(...ids: number[]): Promise<void> {
    for (const id of ids) {
      const machine = this.machine(id);
      const boot = `${id}-${++count}`;
      Object.assign(machine, { boot, bootedAt: this.now, isOn: true, log: [] });
      this.startCorosync(id);
    }
    // The exporter starts before its node has joined the others.
    this.#ring += 4n;
    for (const id of ids) {
      this.machine(id).corosync?.enter([id], this.#new.delete(id) ? 4n : this.#ring);
      if (this.machine(id).isWatched) await this.watch(id);
    }
    await this.look(1);
    this.#regroup();
    await this.look();
  }

  /** Nodes that are off lose the file in which Corosync counts its memberships. */
  loseRing(...ids: number[]): void {
    for (const id of ids) this.#new.add(id);
    if (this.#new.size === this.machines.length) this.#ring = 4n;
  }

  /** A node that is off gets an empty disk. */
  reinstall(id: number): void {
    this.loseRing(id);
    rmSync(join(this.machine(id).folder, 'story'));
  }

  startCorosync(id: number): void {
    const machine = this.machine(id);
    const corosync = new PlayedCorosync(id);
    corosync.twoNodes = this.machines.length === 2;
    corosync.configure({
      'totem.cluster_name': 'lab',
      'runtime.config.totem.token': 1000,
      'runtime.services.cfg.2.rx': 0,
      ...Object.assign({}, ...this.machines.map((each) => nodeKeys(each.id))),
    });
    for (const other of this.machines) {
      const numbers = other === machine ? [0] : [0, 1];
      for (const number of numbers) setLink(corosync, other.id, number, true);
    }
    corosync.tell = (message) => {
      for (const other of this.#partitionOf(machine))
        if (other !== machine) other.corosync?.deliver(id, message);
    };
    machine.corosync = corosync;
  }

  /** Pacemaker has started a service. */
  start(name: string, id: number): void {
    this.#operate(name, 'start', id);
  }

  stop(name: string, id: number): void {
    this.#operate(name, 'stop', id);
  }

  /** Pacemaker remembers the last stop and the last start. */
  #operate(name: string, task: Operation['task'], id: number): void {
    const before = this.services.get(name)?.filter((each) => each.task !== task) ?? [];
    const time = this.now + this.machine(id).wrong;
    this.services.set(name, [{ task, id, time }, ...before]);
  }

  /** What crm_mon(8) says. */
  get #answer(): HelperFile {
    const nodes = this.machines.map(
      ({ id, isOn }) =>
        `<node name="node${id}" id="${id}" type="member" online="${isOn}" is_dc="false"/>`,
    );
    const resources = [...this.services].map(([name, [last]]) => {
      const { id, task } = last as Operation;
      const isOn = this.machine(id).isOn && task === 'start';
      return `<resource id="${name}" resource_agent="systemd:${name}" role="${isOn ? 'Started' : 'Stopped'}" active="${isOn}" managed="true"><node name="node${id}" cached="true"/></resource>`;
    });
    const history = [...this.services].flatMap(([name, operations]) =>
      operations.map(
        ({ task, id, time }) =>
          `<node name="node${id}"><resource_history id="${name}"><operation_history task="${task}" rc="0" last-rc-change="${new Date(time).toISOString()}" exec-time="0ms"/></resource_history></node>`,
      ),
    );
    const text = `<pacemaker-result><summary><cluster_options stonith-enabled="true" no-quorum-policy="stop" maintenance-mode="false"/></summary>
<nodes>${nodes.join('')}</nodes><resources>${resources.join('')}</resources><node_history>${history.join('')}</node_history></pacemaker-result>`;
    return { text, age: 0 };
  }

  /** Starts the exporter. */
  async watch(id: number): Promise<void> {
    const machine = this.machine(id);
    await this.at(machine, () => this.open(machine));
    for (const other of this.#partitionOf(machine)) {
      const groups = other.corosync?.groups;
      groups?.set(GROUP, new Map([...(groups.get(GROUP) ?? []), [id, 1]]));
    }
  }

  async open(machine: Machine): Promise<void> {
    machine.memory = await HistoryStore.open(machine.folder);
    machine.cluster = new ClusterMonitor({
      corosync: machine.corosync as PlayedCorosync,
      join: true,
      memory: machine.memory,
      sources: this.services.size > 0 ? [new PacemakerReader(() => this.#answer)] : [],
      onChange: (change) => machine.log.push(describeEvent(change)[0]),
    });
  }

  /** The exporter is gone, and nobody starts it again. */
  async unwatch(
    id: number,
    how: 'killed' | 'stopped' | 'updated' = 'killed',
  ): Promise<void> {
    const machine = this.machine(id);
    const isNodeStaying = Promise.resolve(how === 'updated');
    if (how !== 'killed')
      await this.at(machine, () => machine.memory?.end(isNodeStaying));
    Object.assign(machine, { cluster: undefined, memory: undefined });
    const { CPG_REASON_LEAVE, CPG_REASON_PROCDOWN } = CpgReason;
    for (const other of this.#partitionOf(machine))
      other.corosync?.lose(
        id,
        how === 'killed' ? CPG_REASON_PROCDOWN : CPG_REASON_LEAVE,
      );
  }

  async update(...ids: number[]): Promise<void> {
    for (const id of ids) {
      await this.unwatch(id, 'updated');
      await this.look(1);
      await this.watch(id);
      await this.look(1);
    }
  }

  /** A link between two nodes goes down or up. */
  link(id: number, other: number, number: number, connected: boolean): void {
    for (const [from, to] of [
      [id, other],
      [other, id],
    ] as const) {
      const { corosync } = this.machine(from);
      if (corosync) setLink(corosync, to, number, connected);
    }
  }

  /** Somebody stops Corosync, and the node goes on. */
  async stopCorosync(id: number): Promise<void> {
    this.#sayGoodbye(id);
    await this.killCorosync(id);
  }

  async killCorosync(id: number): Promise<void> {
    const { corosync } = this.machine(id);
    if (corosync) corosync.condition = 'stopped';
    this.machine(id).side = -id;
    this.#regroup();
    await this.look(2);
  }

  async startAgain(id: number, side = 0): Promise<void> {
    const machine = this.machine(id);
    machine.side = side;
    machine.corosync?.countStops(0);
    if (machine.corosync) machine.corosync.condition = 'running';
    // It begins alone.
    this.#ring += 4n;
    machine.corosync?.enter([id], this.#ring);
    this.#regroup();
    await this.look();
  }

  /** Nodes lose power. */
  async crash(...ids: number[]): Promise<void> {
    for (const id of ids) this.#switchOff(id);
    this.now += TOKEN;
    this.#regroup();
    await this.look(2);
  }

  /**
   * Somebody shuts nodes down: first the exporter, then Corosync, which says goodbye.
   */
  async shutDown(...ids: number[]): Promise<void> {
    for (const id of ids) {
      if (this.machine(id).cluster) await this.unwatch(id, 'stopped');
      this.#sayGoodbye(id);
      this.#switchOff(id);
      this.#regroup();
      await this.look(1);
    }
  }

  #sayGoodbye(id: number): void {
    for (const { corosync } of this.#partitionOf(this.machine(id)))
      corosync?.countStops(corosync.stops + 1);
  }

  /** Each group of nodes reaches only itself. */
  async partition(...groups: number[][]): Promise<void> {
    for (const [side, ids] of groups.entries())
      for (const id of ids) this.machine(id).side = side;
    this.now += TOKEN;
    this.#regroup();
    await this.look(2);
  }

  heal(): Promise<void> {
    return this.partition(this.machines.map(({ id }) => id));
  }

  /** Somebody corrects a clock, or it goes wrong. */
  async setClock(id: number, wrong = 0): Promise<void> {
    this.machine(id).wrong = wrong;
    await this.look();
  }

  #switchOff(id: number): void {
    const off = { isOn: false, corosync: undefined, cluster: undefined };
    Object.assign(this.machine(id), { ...off, memory: undefined });
  }

  #partitionOf(machine: Machine): Machine[] {
    return this.machines.filter(
      ({ isOn, corosync, side }) => isOn && corosync && side === machine.side,
    );
  }

  /** Corosync notices who is there. */
  #regroup(): void {
    this.#ring += 4n;
    for (const machine of this.machines) {
      const members = this.#partitionOf(machine).map(({ id }) => id);
      if (!machine.corosync || machine.corosync.members.join() === members.join())
        continue;
      const exporters = this.#partitionOf(machine).filter(({ cluster }) => cluster);
      const group = new Map(exporters.map(({ id }) => [id, 1]));
      const before = machine.corosync.groups.get(GROUP) ?? [];
      machine.corosync.groups.set(GROUP, new Map([...before, ...group]));
      machine.corosync.enter(members, this.#ring);
      machine.corosync.groups.set(GROUP, group);
    }
  }

  state(id: number): Promise<ClusterState> {
    const machine = this.machine(id);
    return this.at(machine, () => (machine.cluster as ClusterMonitor).read());
  }

  /**
   * The incidents on the page of a node: "15 Jul, 03:30 node3 crashed web down for 30 s".
   */
  async page(id: number): Promise<string[]> {
    const html = this.render(await this.state(id), id);
    const story = /<section id="changes">.*<\/section>/s.exec(html)?.[0] ?? '';
    return story
      .split(/(?=<details|<p>)/)
      .slice(1, -1)
      .map((incident) => readable(incident.replace(/<ol>.*/s, '')));
  }

  render(state: ClusterState, _id: number): string {
    return renderPage(state);
  }

  async metrics(id: number): Promise<string> {
    const machine = this.machine(id);
    return this.at(machine, exposeText(machine.cluster as ClusterMonitor));
  }

  /** What the alert CorosyncNodeVanished says: "node3 at 03:30". */
  async alerts(): Promise<string[]> {
    const found = new Map<string, number[]>();
    for (const { id } of this.watching) {
      const text = await this.metrics(id);
      const series = (name: string) =>
        text.matchAll(
          new RegExp(
            `^corosync_membership_node_${name}\\{.*node="(\\w+)"\\} (\\S+)`,
            'gm',
          ),
        );
      const ages = new Map(
        Array.from(series('loss_age_seconds'), ([, node, age]) => [node, Number(age)]),
      );
      for (const [, node = '', time] of series('last_loss_timestamp_seconds')) {
        if ((ages.get(node) ?? 0) < 3600)
          found.set(node, [...(found.get(node) ?? []), Number(time)].sort());
      }
    }
    return [...found].sort().map(([node, times]) => {
      const median = 1000 * (times[Math.floor(times.length / 2)] ?? 0);
      return `${node} at ${new Date(median).toISOString().slice(11, 16)}`;
    });
  }
}

export const at = (clock: string, date = '2026-07-15') =>
  Date.parse(`${date}T${clock}Z`);

const readable = (html: string) =>
  html
    .replace(
      /(kernel crash|Corosync was not shut down|for \d+ (s|min|h), without a reboot).*/,
      '',
    )
    .replace(/<[^>]+>/g, ' ')
    .replace(/\s+/g, ' ')
    .trim();
