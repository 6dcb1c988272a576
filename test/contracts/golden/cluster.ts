import { readFileSync } from 'node:fs';
import { expect, vi } from 'vitest';
import { DatagramReassembler } from '../../../exporter/formats/datagrams.ts';
import { startExporter } from './adapter.ts';
import { FakeCorosync, LOCK_GROUP, REPORT_GROUP } from './fake-corosync.ts';
import type { HelperFiles } from './helper-files.ts';
import { FakeMachine, START_MS } from './machine.ts';
import type { Json, Output } from './output.ts';

/** Helpers and peers repeat their output at this interval. */
const TICK_SECONDS = 10;
const LINKS = [0, 1];
const STATE_FILES = ['story', 'problems', 'reboot-lock'];
const { homepage } = JSON.parse(readFileSync('package.json', 'utf8'));

export interface ClusterOptions {
  /** The number of nodes. Default: 3. */
  readonly size?: number;
  /** The node on which the exporter runs. Default: 1. */
  readonly localId?: number;
  /** Starts so long after the usual time, in another boot. */
  readonly rebootedAfterSeconds?: number;
}

/** A healthy cluster with two links, and the exporter under test on one of its nodes. */
export class TestCluster {
  readonly machine: FakeMachine;
  readonly corosync: FakeCorosync;
  readonly ids: readonly number[];
  /** What each peer reports in addition to good health. A string is sent unchanged. */
  readonly peerReports = new Map<number, object | string>();
  /** The files that the helpers keep writing. */
  helperFiles: HelperFiles = {};
  readonly #responses: Json[] = [];
  readonly #linkDowns = new Map<string, number>();

  constructor({ size = 3, localId = 1, rebootedAfterSeconds = 0 }: ClusterOptions) {
    const bootId = `${rebootedAfterSeconds > 0 ? 'b' : 'a'}000000${localId}`;
    const startMs = START_MS + 1000 * rebootedAfterSeconds;
    this.machine = new FakeMachine(`node${localId}`, bootId, startMs);
    this.corosync = new FakeCorosync(localId);
    this.ids = Array.from({ length: size }, (_, i) => i + 1);
    const quorum = Math.floor(size / 2) + 1;
    this.corosync.votes = { expected: size, quorum, flags: 0, qdevice: 0 };
    this.corosync.setKeys({
      'totem.cluster_name': 'golden',
      'totem.config_version': 7,
      'totem.crypto_cipher': 'aes256',
      'totem.crypto_hash': 'sha256',
      'runtime.config.totem.token': 3000,
      'runtime.config.totem.knet_pmtud_interval': 30,
      'runtime.services.cfg.4.tx': 0,
      'stats.srp.operational_token_lost': 0,
      'stats.srp.mcast_retx': 0,
      'stats.srp.consensus_timeouts': 0,
      'stats.srp.mtt_rx_token': 40,
      'stats.srp.firewall_enabled_or_nic_failure': 0,
    });
    for (const id of this.ids) {
      const prefix = `nodelist.node.${id - 1}`;
      this.corosync.setKeys({
        [`${prefix}.nodeid`]: id,
        [`${prefix}.name`]: `node${id}`,
      });
      for (const link of LINKS) {
        this.corosync.setKeys({
          [`${prefix}.ring${link}_addr`]: `192.0.2.${10 * link + id}`,
        });
        if (id !== localId || link === 0) this.setLink(id, link, true);
      }
    }
    for (const group of [REPORT_GROUP, LOCK_GROUP])
      this.corosync.groups.set(group, this.ids);
    this.corosync.setMembers(this.ids);
  }

  /** Starts the exporter with these flags, and lets it run for a moment. */
  async start(...args: string[]): Promise<void> {
    // In this order, the files show that Corosync has loaded this corosync.conf.
    this.machine.write('/etc/corosync/corosync.conf', this.corosync.formatConfigFile());
    this.machine.write('/run/corosync.pid', '100\n');
    this.#writeHelperFiles();
    await startExporter(this.corosync, args);
    // Modules that are loaded on first use need real time.
    await vi.advanceTimersByTimeAsync(0);
    await vi.dynamicImportSettled();
    await vi.advanceTimersByTimeAsync(1_000);
    await this.wait(20);
  }

  /** Advances the clock, while the helpers and the peers keep reporting. */
  async wait(seconds: number): Promise<void> {
    for (let left = seconds; left > 0; left -= TICK_SECONDS) {
      this.#writeHelperFiles();
      this.#sendPeerReports();
      await vi.advanceTimersByTimeAsync(1000 * Math.min(left, TICK_SECONDS));
    }
  }

  setLink(id: number, link: number, connected: boolean): void {
    const prefix = `stats.knet.node${id}.link${link}`;
    const downs = (this.#linkDowns.get(prefix) ?? 0) + Number(!connected);
    this.#linkDowns.set(prefix, downs);
    this.corosync.setKeys({
      [`${prefix}.connected`]: Number(connected),
      [`${prefix}.down_count`]: downs,
      [`${prefix}.latency_ave`]: 200,
    });
  }

  /** Changes the membership, and the links of the nodes that join or leave. */
  setMembers(members: readonly number[]): void {
    for (const id of this.ids) {
      if (members.includes(id) === this.corosync.members.includes(id)) continue;
      for (const link of LINKS) this.setLink(id, link, members.includes(id));
    }
    this.corosync.setMembers(members);
  }

  /** Requests the reboot lock over HTTP. The response becomes a part of the output. */
  async requestReboot(node: string): Promise<void> {
    const startedAt = Date.now();
    const { status, body } = await this.machine.get(
      `/api/v1/may-reboot?node=${node}`,
      'POST',
    );
    this.#responses.push({ status, body: status === 404 ? null : JSON.parse(body) });
    // Later timestamps must not depend on how long the request took.
    await this.wait(TICK_SECONDS - (Date.now() - startedAt) / 1000);
  }

  async captureOutput(): Promise<Output> {
    const readApi = async (name: string): Promise<Json> =>
      JSON.parse(hideVariableTexts((await this.machine.get(`/api/v1/${name}`)).body));
    const api = { status: await readApi('status'), history: await readApi('history') };
    const exposition = (await this.machine.get('/metrics')).body;
    this.#checkSentBytes(exposition);
    const files = STATE_FILES.flatMap((name) => {
      const text = this.machine.read(`/var/lib/corosync-exporter/${name}`);
      return text === undefined ? [] : [[name, hideVariableTexts(text)]];
    });
    const lockMessages = this.#listSent(LOCK_GROUP);
    const reports = this.#listSent(REPORT_GROUP).filter((text) =>
      text.startsWith('{"quorate":'),
    );
    await this.wait(HISTORY_DELAY_SECONDS);
    const historyMessages = this.#listSent(REPORT_GROUP).filter((text) =>
      text.startsWith('{"history":'),
    );
    return {
      ...parseExposition(exposition),
      api,
      responses: this.#responses,
      files: Object.fromEntries(files),
      peerMessages: [...reports.slice(-1), ...historyMessages],
      lockMessages,
    };
  }

  #listSent(group: string): string[] {
    const reassembler = new DatagramReassembler();
    return this.corosync.sent
      .filter((each) => each.group === group)
      .flatMap(({ text }) => reassembler.add(0, text) ?? [])
      .map(hideVariableTexts);
  }

  /** The size of a compressed message depends on the build of zlib, so no golden file has it. */
  #checkSentBytes(exposition: string): void {
    const counted = exposition
      .matchAll(/^corosync_exporter_sent_bytes_total\S* (\d+)$/gm)
      .reduce((sum, [, bytes]) => sum + Number(bytes), 0);
    const sent = this.corosync.sent.map(({ text }) => text).join('');
    if (exposition.includes('\ncorosync_exporter_sent_bytes_total'))
      expect(counted).toBe(Buffer.byteLength(sent));
  }

  #writeHelperFiles(): void {
    const nowSeconds = `${Math.floor(Date.now() / 1000)}`;
    for (const [path, stored] of Object.entries(this.helperFiles)) {
      const text = stored.replaceAll(`${START_MS / 1000}`, nowSeconds);
      // pacemaker-status shows that it is alive by rewriting an unchanged file.
      if (path.endsWith('/alive') || text !== this.machine.read(path))
        this.machine.write(path, text);
    }
  }

  #sendPeerReports(): void {
    const { members, localId, quorate } = this.corosync;
    const absent = this.ids.filter((id) => !members.includes(id));
    const down = Object.fromEntries(absent.map((id) => [id, LINKS]));
    for (const id of members.filter((each) => each !== localId)) {
      const custom = this.peerReports.get(id) ?? {};
      const healthy = {
        quorate,
        down,
        notReady: [],
        boot: `a000000${id}`,
        steps: 0,
      };
      const text =
        typeof custom === 'string' ? custom : JSON.stringify({ ...healthy, ...custom });
      this.corosync.deliver(id, REPORT_GROUP, text);
    }
  }
}

/** The history is sent in several messages, when the network is calm. */
const HISTORY_DELAY_SECONDS = 90;

const UUID = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;

/** Replaces the random IDs of lock requests, and the address that a publisher sets. */
const hideVariableTexts = (text: string): string =>
  text.replace(UUID, 'UUID').replaceAll(homepage, 'HOMEPAGE');

function parseExposition(text: string): Pick<Output, 'types' | 'metrics'> {
  const types = Array.from(text.matchAll(/^# TYPE (\w+) (\w+)$/gm), (match) =>
    match.slice(1),
  );
  const samples = text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm);
  const metrics = Array.from(samples, ([, name = '', labels = '', value]) => {
    const pairs = labels.match(/\w+="(?:[^"\\]|\\.)*"/g)?.sort() ?? [];
    // The versions and the resource usage of the process differ in every run.
    if (name === 'corosync_exporter_build_info')
      return [`${name}{${pairs.map((pair) => pair.replace(/".*/, '"*"'))}}`, value];
    const isVariable = /^(process_|nodejs_|corosync_exporter_sent_bytes_total)/.test(
      name,
    );
    return [pairs.length > 0 ? `${name}{${pairs}}` : name, isVariable ? '*' : value];
  });
  return { types: Object.fromEntries(types), metrics: Object.fromEntries(metrics) };
}
