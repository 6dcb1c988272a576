import { mkdirSync, rmSync } from 'node:fs';
import type { uptime } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { vi } from 'vitest';
import type { StatusFileWithLiveness } from '../../exporter/collectors/pacemaker/reading/helper-client.ts';
import { PacemakerStatusReader } from '../../exporter/collectors/pacemaker/reading/reader.ts';
import {
  buildDemoNodeCmapKeys,
  setSimulatedLinkState,
} from '../../exporter/demo/scenario.ts';
import { SimulatedCorosync } from '../../exporter/demo/simulated-corosync.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import type { StallPercentByResource } from '../../exporter/history/recording/psi.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import { renderPage } from '../../exporter/http/status-page/page.ts';
import { describeEvent } from '../../exporter/model/event-text.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import {
  type CpgEvent,
  CpgReason,
  DispatchMode,
  VotequorumFlag,
} from '../../src/index.ts';
import { createScraper } from '../support/expose-text.ts';
import { tempDir } from '../support/temp-dir.ts';

// Runs the real exporters of a whole cluster in one process. Each has its own clocks, boot
// ID and state directory. Corosync and Pacemaker are simulated, and the test advances time.

/** What the mocked system calls return: the values of the machine whose code is running. */
const activeMachine = vi.hoisted(() => ({ boot: '', uptime: 0, pressure: {} }));
vi.mock('../../exporter/history/clocks/clock.ts', async (original) => {
  const real =
    await original<typeof import('../../exporter/history/clocks/clock.ts')>();
  return {
    ...real,
    get bootId() {
      return activeMachine.boot;
    },
  };
});
vi.mock('../../exporter/history/recording/psi.ts', () => ({
  readPressureStallPercentages: () => activeMachine.pressure,
}));
vi.mock('node:os', async (original) => ({
  ...(await original<typeof import('node:os')>()),
  uptime: (() => activeMachine.uptime) satisfies typeof uptime,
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
/** How long Corosync takes to declare a node lost. */
const FAILURE_DETECTION_MS = 2 * seconds;

/** The Corosync of one node. All members of a partition report the same ring ID. */
class ClusteredCorosync extends SimulatedCorosync {
  /** The sequence numbers of its rings, oldest first. */
  readonly rings: bigint[] = [];
  /** With `two_node: 1`, each of two nodes has quorum alone. */
  twoNodes = false;
  /** It cannot form a ring, not even one of its own. */
  isStuck = false;
  /** The shutdown announcements that it has received since it started. */
  shutdownCount = 0;
  /** Undelivered events for exporters that left the CPG group while their nodes were members. */
  readonly #groupLeaves: CpgEvent[] = [];
  /** Delivers a message of the local exporter to the other nodes. */
  multicast: (message: string) => void = () => {};

  enter(members: readonly number[], ring: bigint): void {
    if (this.isStuck) return;
    this.rings.push(ring);
    this.announceMembers(members);
    this.announceQuorum();
  }

  setShutdownCount(shutdownCount: number): void {
    this.shutdownCount = shutdownCount;
    this.configure({ 'runtime.services.cfg.2.rx': shutdownCount });
  }

  /** Removes the exporter of a node from the CPG group. */
  removeFromGroup(nodeid: number, reason: number): void {
    this.groups.get(GROUP)?.delete(nodeid);
    const left = [{ nodeid, pid: 1, reason }];
    this.#groupLeaves.push({
      kind: 'confchg',
      group: GROUP,
      members: [],
      joined: [],
      left,
    });
  }

  override deliver(nodeid: number, message: string): void {
    if (nodeid === this.localId) this.multicast(message);
    super.deliver(nodeid, message);
  }

  /** Corosync has removed its PID file, as it does on a clean exit. */
  hasExitedCleanly = false;

  override async readChangeTime() {
    return this.hasExitedCleanly ? Number.NaN : 0;
  }

  override async cpg() {
    const connection = await super.cpg();
    const dispatch = () => {
      const { code, events } = connection.dispatch(DispatchMode.CS_DISPATCH_ALL);
      return { code, events: [...events, ...this.#groupLeaves.splice(0)] };
    };
    return { ...connection, dispatch };
  }

  override async quorum() {
    const connection = await super.quorum();
    const dispatch = () => {
      const { code, events } = connection.dispatch(DispatchMode.CS_DISPATCH_ALL);
      // SimulatedCorosync numbers its rings from 8, in steps of 4.
      const toClusterSequence = (seq: bigint) =>
        this.rings[Number(seq - 12n) / 4] ?? 0n;
      const named = events.map((event) => ({
        ...event,
        ...(this.twoNodes && { quorate: true }),
        ringId: { ...event.ringId, seq: toClusterSequence(event.ringId.seq) },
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

/** One node of a `SimulatedCluster`. */
export class Machine {
  readonly id: number;
  readonly stateDir: string;
  boot = '';
  bootedAt = 0;
  /** How far its wall clock is ahead. */
  clockErrorMs = 0;
  pressure: StallPercentByResource = {};
  /** Machines with the same partition ID can reach each other. */
  partitionId = 0;
  isOn = false;
  /** Whether the exporter starts when the machine boots. */
  startsExporter = true;
  corosync: ClusteredCorosync | undefined;
  monitor: ClusterMonitor | undefined;
  store: HistoryStore | undefined;
  /** The titles of the events that the exporter has logged since the boot. */
  log: string[] = [];

  constructor(id: number, stateDir: string) {
    this.id = id;
    this.stateDir = stateDir;
    mkdirSync(stateDir);
  }
}

interface Operation {
  readonly task: 'start' | 'stop';
  readonly id: number;
  readonly time: number;
}

let count = 0;

interface FencingOptions {
  readonly client?: string;
  readonly delegate?: string;
  readonly listedOnlyOn?: number;
}

/** A cluster on which a test injects faults, and then reads each node's event history. */
export class SimulatedCluster {
  readonly machines: Machine[];
  /**
   * Pacemaker's operations on each resource, newest first, dated by the clock of their node.
   * An exporter that starts while this is empty has no Pacemaker collector.
   */
  readonly services = new Map<string, readonly Operation[]>();
  /** The timeout of the watchdog that resets a node without quorum, if there is one. */
  watchdogSeconds: number | undefined;
  /** The elements of crm_mon's lists of failures and of fencing actions. */
  #failures = '';
  /** The entries of the fence history. Only one node lists a merged request. */
  readonly #fencings: {
    readonly xml: string;
    readonly listedOnlyOn: number | undefined;
  }[] = [];
  /** The true time. */
  now: number;
  #ring = 8n;
  /** The exporters have had time to exchange their history since the last join or ring. */
  #isSettled = false;
  /** IDs of the nodes whose Corosync has lost its last ring sequence number. */
  readonly #nodesWithResetRing = new Set<number>();

  /** The cmap keys that the operator has changed or deleted in corosync.conf. */
  readonly #editedKeys: Record<string, string | number | undefined> = {};

  constructor(size: number, startTime: number) {
    this.now = startTime;
    const path = join(tempDir, `cluster-${++count}`);
    mkdirSync(path);
    this.machines = Array.from(
      { length: size },
      (_, i) => new Machine(i + 1, join(path, `node${i + 1}`)),
    );
    vi.setSystemTime(startTime);
  }

  /** Creates a cluster and boots all its nodes. */
  static async start(size = 3, startTime = at('00:00')): Promise<SimulatedCluster> {
    const cluster = new SimulatedCluster(size, startTime);
    await cluster.boot(...cluster.machines.map(({ id }) => id));
    return cluster;
  }

  machine(id: number): Machine {
    return this.machines[id - 1] as Machine;
  }

  get machinesWithExporter(): Machine[] {
    return this.machines.filter(({ monitor }) => monitor);
  }

  /** Runs a task with the clocks and the boot ID of a machine. */
  async #runOn<T>(machine: Machine, task: () => T | Promise<T>): Promise<T> {
    vi.setSystemTime(this.now + machine.clockErrorMs);
    const uptime = this.now - machine.bootedAt;
    const { boot, pressure } = machine;
    Object.assign(activeMachine, { boot, pressure, uptime: uptime / 1000 });
    const clock = vi.spyOn(performance, 'now').mockReturnValue(uptime);
    const result = await task();
    // Background work that the task started must finish with the same clocks.
    for (let i = 0; i < 3; i += 1) await setImmediate();
    await machine.store?.pendingWrite;
    clock.mockRestore();
    return result;
  }

  /** Lets each exporter read its node and exchange messages with its peers. */
  async poll(times = 3): Promise<void> {
    for (let i = 0; i < times; i += 1) {
      this.now += 1.1 * seconds;
      for (const machine of this.machinesWithExporter)
        await this.#runOn(machine, () => machine.monitor?.read());
    }
  }

  /** Waits until the network counts as calm, and the exporters have exchanged their history. */
  async settle(): Promise<void> {
    if (this.#isSettled) return;
    this.#isSettled = true;
    this.now += 20 * seconds;
    await this.poll(5);
  }

  /** Advances time, so that the last heartbeat is nearly as old as it can be. */
  async advance(time: number): Promise<void> {
    await this.poll(2);
    const rest = 40 * seconds;
    if (time > rest) {
      this.now += time - rest;
      await this.poll();
      this.now += rest - 6 * seconds;
    } else this.now += time;
  }

  /** Advances to the next time at which it is `clock`, such as "03:00", in UTC. */
  async advanceTo(clock: string): Promise<void> {
    const next = new Date(this.now);
    const [h = 0, m = 0] = clock.split(':').map(Number);
    next.setUTCHours(h, m, 0, 0);
    if (next.getTime() < this.now) next.setTime(next.getTime() + days);
    await this.advance(next.getTime() - this.now);
    this.now = next.getTime();
  }

  /**
   * Runs a script of times, durations and calls of this class's methods, such as
   * `01:00, crash 3, 5 min, boot 3, partition 1 2 | 3`.
   */
  async run(script: string): Promise<void> {
    for (const step of script.split(', ')) {
      const [command = '', ...rest] = step.split(' ');
      const groups = rest.join(' ').split(' | ');
      const values = rest.map((each) => (/^-?\d+$/.test(each) ? Number(each) : each));
      if (command.includes(':')) await this.advanceTo(command);
      else if (Number(command) > 0)
        await this.advance(Number(command) * (units[`${rest[0]}`] ?? 0));
      else if (command === 'partition')
        await this.partition(...groups.map((group) => group.split(' ').map(Number)));
      else await this[command as 'crash'](...(values as number[]));
    }
  }

  async boot(...ids: number[]): Promise<void> {
    for (const id of ids) {
      const machine = this.machine(id);
      const boot = `${id}-${++count}`;
      Object.assign(machine, { boot, bootedAt: this.now, isOn: true, log: [] });
      this.#createCorosync(id);
    }
    // The exporter starts before its node has joined the others.
    this.#ring += 4n;
    for (const id of ids) {
      this.machine(id).corosync?.enter(
        [id],
        this.#nodesWithResetRing.delete(id) ? 4n : this.#ring,
      );
      if (this.machine(id).startsExporter) await this.startExporter(id);
    }
    await this.poll(1);
    this.#formRings();
    await this.poll();
  }

  /** Boots nodes, but leaves their exporters stopped. */
  async bootWithoutExporter(...ids: number[]): Promise<void> {
    for (const id of ids) this.machine(id).startsExporter = false;
    await this.boot(...ids);
    for (const id of ids) this.machine(id).startsExporter = true;
  }

  /** Deletes Corosync's ring sequence file on nodes that are off. */
  resetRingSequence(...ids: number[]): void {
    for (const id of ids) this.#nodesWithResetRing.add(id);
    if (this.#nodesWithResetRing.size === this.machines.length) this.#ring = 4n;
  }

  /** Gives a node that is off an empty disk. */
  reinstall(id: number): void {
    this.resetRingSequence(id);
    rmSync(join(this.machine(id).stateDir, 'story'));
  }

  /** Deletes the last node of the nodelist. */
  async removeNode(id: number): Promise<void> {
    for (const key of Object.keys(buildDemoNodeCmapKeys(id)))
      this.#editedKeys[key] = undefined;
    await this.#reload();
  }

  /** Renames a node, or adds a deleted one again. */
  async listNode(id: number, name: string): Promise<void> {
    Object.assign(this.#editedKeys, buildDemoNodeCmapKeys(id), {
      [`nodelist.node.${id - 1}.name`]: name,
    });
    await this.#reload();
  }

  async #reload(): Promise<void> {
    for (const { corosync } of this.machines) corosync?.configure(this.#editedKeys);
    await this.poll(2);
  }

  #createCorosync(id: number): void {
    const machine = this.machine(id);
    const corosync = new ClusteredCorosync(id);
    corosync.twoNodes = this.machines.length === 2;
    corosync.configure({
      'totem.cluster_name': 'lab',
      'runtime.config.totem.token': 1000,
      'runtime.services.cfg.2.rx': 0,
      ...Object.assign(
        {},
        ...this.machines.map((each) => buildDemoNodeCmapKeys(each.id)),
      ),
      ...this.#editedKeys,
    });
    for (const other of this.machines) {
      const numbers = other === machine ? [0] : [0, 1];
      for (const number of numbers)
        setSimulatedLinkState(corosync, other.id, number, true);
    }
    corosync.multicast = (message) => {
      for (const other of this.#getPartition(machine))
        if (other !== machine) other.corosync?.deliver(id, message);
    };
    machine.corosync = corosync;
  }

  /** Lets Pacemaker start a resource on a node. */
  startResource(name: string, id: number): void {
    this.#recordOperation(name, 'start', id);
  }

  stopResource(name: string, id: number): void {
    this.#recordOperation(name, 'stop', id);
  }

  /** Lets the stop of a resource time out. */
  async failStop(name: string, id: number): Promise<void> {
    this.#failures = `<failure op_key="${name}_stop_0" task="stop" node="node${id}" status="Timed Out" last-rc-change="${this.#formatClock(id)}"/>`;
    await this.poll(1);
  }

  /** Lets Pacemaker report a successful fencing, after which it forgets the failures. */
  recordFencing(
    id: number,
    executorId: number,
    {
      client = 'pacemaker-controld.7',
      delegate = `node${executorId}`,
      listedOnlyOn,
    }: FencingOptions = {},
  ): void {
    this.#failures = '';
    const xml = `<fence_event action="reboot" status="success" target="node${id}" delegate="${delegate}" client="${client}" origin="node1" completed="${this.#formatClock(executorId)}"/>`;
    this.#fencings.push({ xml, listedOnlyOn });
  }

  #formatClock(id: number): string {
    return new Date(this.now + this.machine(id).clockErrorMs).toISOString();
  }

  /** Pacemaker keeps only the last stop and the last start. */
  #recordOperation(name: string, task: Operation['task'], id: number): void {
    const before = this.services.get(name)?.filter((each) => each.task !== task) ?? [];
    const time = this.now + this.machine(id).clockErrorMs;
    this.services.set(name, [{ task, id, time }, ...before]);
  }

  /** Returns the XML output of crm_mon(8) on a node. */
  #readCrmMon(localId: number): StatusFileWithLiveness {
    const fencings = this.#fencings
      .filter(({ listedOnlyOn = localId }) => listedOnlyOn === localId)
      .map(({ xml }) => xml);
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
<nodes>${nodes.join('')}</nodes><resources>${resources.join('')}</resources><node_history>${history.join('')}</node_history><failures>${this.#failures}</failures><fence_history>${fencings.join('')}</fence_history></pacemaker-result>`;
    return { text, ageMs: 0 };
  }

  async startExporter(id: number): Promise<void> {
    this.#isSettled = false;
    const machine = this.machine(id);
    await this.#runOn(machine, () => this.#createMonitor(machine));
    for (const other of this.#getPartition(machine))
      if (other !== machine) other.corosync?.startExporter(id);
  }

  async #createMonitor(machine: Machine): Promise<void> {
    machine.store = await HistoryStore.open(machine.stateDir);
    machine.monitor = new ClusterMonitor({
      corosync: machine.corosync as ClusteredCorosync,
      joinsGroups: true,
      historyStore: machine.store,
      readers:
        this.services.size > 0
          ? [
              new PacemakerStatusReader(
                (name) =>
                  name === 'format' ? undefined : this.#readCrmMon(machine.id),
                undefined,
                undefined,
                () =>
                  this.watchdogSeconds === undefined
                    ? {}
                    : {
                        sbdTimeouts: {
                          isDiskless: true,
                          watchdogSeconds: this.watchdogSeconds,
                          startDelaySeconds: undefined,
                        },
                      },
              ),
            ]
          : [],
      onEvent: (change) => machine.log.push(describeEvent(change)[0]),
    });
  }

  /** Ends an exporter. `stopped` is part of a node shutdown, and `upgraded` is not. */
  async stopExporter(
    id: number,
    how: 'killed' | 'stopped' | 'upgraded' = 'killed',
  ): Promise<void> {
    const machine = this.machine(id);
    const nodeKeepsRunning = Promise.resolve(how === 'upgraded');
    if (how !== 'killed')
      await this.#runOn(machine, () => machine.store?.recordExit(nodeKeepsRunning));
    Object.assign(machine, { monitor: undefined, store: undefined });
    const { CPG_REASON_LEAVE, CPG_REASON_PROCDOWN } = CpgReason;
    for (const other of this.#getPartition(machine))
      other.corosync?.removeFromGroup(
        id,
        how === 'killed' ? CPG_REASON_PROCDOWN : CPG_REASON_LEAVE,
      );
  }

  async upgradeExporter(...ids: number[]): Promise<void> {
    for (const id of ids) {
      await this.stopExporter(id, 'upgraded');
      await this.poll(1);
      await this.startExporter(id);
      await this.poll(1);
    }
  }

  /** Takes a link between two nodes down or up. */
  link(id: number, other: number, number: number, connected: boolean): void {
    for (const [from, to] of [
      [id, other],
      [other, id],
    ] as const) {
      const { corosync } = this.machine(from);
      if (corosync) setSimulatedLinkState(corosync, to, number, connected);
    }
  }

  /** Stops Corosync cleanly. The machine and its exporter keep running. */
  async stopCorosync(id: number): Promise<void> {
    this.#announceShutdown(id);
    await this.killCorosync(id, true);
  }

  async killCorosync(id: number, hasExitedCleanly = false): Promise<void> {
    const { corosync } = this.machine(id);
    if (corosync) Object.assign(corosync, { condition: 'stopped', hasExitedCleanly });
    this.machine(id).partitionId = -id;
    this.#formRings();
    await this.poll(2);
  }

  /** Cuts a Corosync off as a local firewall does. It stays in its last ring until it restarts. */
  async blockCorosync(id: number): Promise<void> {
    const { corosync } = this.machine(id);
    if (corosync) corosync.isStuck = true;
    await this.partition([], [id]);
  }

  async restartCorosync(id: number, partitionId = 0): Promise<void> {
    const machine = this.machine(id);
    machine.partitionId = partitionId;
    machine.corosync?.setShutdownCount(0);
    if (machine.corosync)
      Object.assign(machine.corosync, {
        condition: 'running',
        hasExitedCleanly: false,
        isStuck: false,
      });
    // Corosync starts in a ring of its own.
    this.#ring += 4n;
    machine.corosync?.enter([id], this.#ring);
    this.#formRings();
    await this.poll();
  }

  /** Cuts the power of nodes. */
  async crash(...ids: number[]): Promise<void> {
    for (const id of ids) this.#powerOff(id);
    this.now += FAILURE_DETECTION_MS;
    this.#formRings();
    await this.poll(2);
  }

  /** Freezes a whole machine until `meanwhile` has finished. */
  async pause(id: number, meanwhile: () => Promise<void>): Promise<void> {
    const machine = this.machine(id);
    const { corosync, monitor, store } = machine;
    const pausedAt = this.now;
    await this.crash(id);
    await meanwhile();
    Object.assign(machine, { isOn: true, corosync, monitor, store });
    this.reportSchedulingDelay(id, this.now - pausedAt);
    this.#ring += 4n;
    corosync?.enter([id], this.#ring);
    this.#formRings();
    await this.poll();
  }

  /** Lets a Corosync report that it has not been scheduled until now. */
  reportSchedulingDelay(id: number, durationMs: number): void {
    const { corosync, clockErrorMs } = this.machine(id);
    corosync?.setStats({
      'stats.schedmiss.0.timestamp': BigInt(Math.round(this.now + clockErrorMs)),
      'stats.schedmiss.0.delay': durationMs,
    });
  }

  /** Gives an exporter no CPU time until `meanwhile` has finished. Its Corosync keeps running. */
  async starveExporter(id: number, meanwhile: () => Promise<void>): Promise<void> {
    const machine = this.machine(id);
    const { monitor } = machine;
    machine.monitor = undefined;
    await meanwhile();
    machine.monitor = monitor;
  }

  /** Gives an exporter no CPU time for a while, so that it reads its messages late. */
  suspendExporter(id: number, durationMs: number): Promise<void> {
    return this.starveExporter(id, async () => {
      this.now += durationMs / 2;
      await this.poll(1);
      this.now += durationMs / 2;
    });
  }

  /** Shuts nodes down cleanly: first the exporter, then Corosync, which announces it. */
  async shutDown(...ids: number[]): Promise<void> {
    for (const id of ids) {
      if (this.machine(id).monitor) await this.stopExporter(id, 'stopped');
      this.#announceShutdown(id);
      this.#powerOff(id);
      this.#formRings();
      await this.poll(1);
    }
  }

  #announceShutdown(id: number): void {
    for (const { corosync } of this.#getPartition(this.machine(id)))
      corosync?.setShutdownCount(corosync.shutdownCount + 1);
  }

  /** Splits the network, so that nodes reach only the nodes of their own group. */
  async partition(...groups: number[][]): Promise<void> {
    for (const [partitionId, ids] of groups.entries())
      for (const id of ids) this.machine(id).partitionId = partitionId;
    this.now += FAILURE_DETECTION_MS;
    this.#formRings();
    await this.poll(2);
  }

  heal(): Promise<void> {
    return this.partition(this.machines.map(({ id }) => id));
  }

  /** Steps a wall clock so that it is ahead by `errorMs`. By default, corrects it. */
  async setClock(id: number, errorMs = 0): Promise<void> {
    this.machine(id).clockErrorMs = errorMs;
    await this.poll();
  }

  #powerOff(id: number): void {
    const off = { isOn: false, corosync: undefined, monitor: undefined };
    Object.assign(this.machine(id), { ...off, store: undefined });
  }

  #getPartition(machine: Machine): Machine[] {
    return this.machines.filter(
      ({ isOn, corosync, partitionId }) =>
        isOn && corosync && partitionId === machine.partitionId,
    );
  }

  /** Forms a new ring in each partition whose members have changed. */
  #formRings(): void {
    this.#isSettled = false;
    this.#ring += 4n;
    for (const machine of this.machines) {
      const members = this.#getPartition(machine).map(({ id }) => id);
      if (!machine.corosync || machine.corosync.members.join() === members.join())
        continue;
      const exporters = this.#getPartition(machine).filter(({ monitor }) => monitor);
      const group = new Map(exporters.map(({ id }) => [id, 1]));
      const before = machine.corosync.groups.get(GROUP) ?? [];
      machine.corosync.groups.set(GROUP, new Map([...before, ...group]));
      machine.corosync.enter(members, this.#ring);
      machine.corosync.groups.set(GROUP, group);
    }
  }

  async readState(id: number): Promise<ClusterState> {
    const machine = this.machine(id);
    if (this.#getPartition(machine).length > 1) await this.settle();
    return this.#runOn(machine, () => (machine.monitor as ClusterMonitor).read());
  }

  /**
   * The headlines of the incidents on a node's status page, such as
   * "15 Jul, 03:30 node3 crashed web down for at most 30 s".
   */
  async getIncidents(id: number): Promise<string[]> {
    const html = await this.renderPage(id);
    const section = /<section id="history">.*<\/section>/s.exec(html)?.[0] ?? '';
    return section
      .split(/(?=<details|<p[ >])/)
      .slice(1, -1)
      .map((incident) => toHeadline(incident.replace(/<ol>.*/s, '')));
  }

  async renderPage(id: number): Promise<string> {
    return renderPage(await this.readState(id));
  }

  async scrape(id: number): Promise<string> {
    const machine = this.machine(id);
    return this.#runOn(machine, createScraper(machine.monitor as ClusterMonitor));
  }

  /** What the alert CorosyncNodeVanished would report, such as "node3 at 03:30". */
  async getAlerts(): Promise<string[]> {
    const found = new Map<string, number[]>();
    for (const { id } of this.machinesWithExporter) {
      const text = await this.scrape(id);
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

/** Converts a UTC time of day to a timestamp. */
export const at = (clock: string, date = '2026-07-15') =>
  Date.parse(`${date}T${clock}Z`);

/** Strips the tags, the time zone and the details that follow a headline, and shortens the phrase for a crash. */
const toHeadline = (html: string) =>
  html
    .replaceAll(' UTC', '')
    .replace(/<small class="quorum">.*?<\/small>/, '')
    .replace(
      /(no fencing or|it could not reach|(?<=<small>)(out of the cluster )?for \d+ (s|min|h)|the whole cluster was).*/,
      '',
    )
    .replaceAll('probably crashed or lost power', 'crashed')
    .replace(/<[^>]+>/g, ' ')
    .replace(/\s+/g, ' ')
    .trim();
