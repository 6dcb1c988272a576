import { getLinkAddress, MANAGEMENT_LINK } from '../lab/network.ts';
import { pollUntil, sendSignal } from '../lab/processes.ts';
import { DatabaseCluster, type Instance } from './cluster.ts';
import { type Attempt, PostgresClient } from './postgres-client.ts';
import { MAX_LAG_BYTES, POSTGRES_ADDRESS, PostgresServer } from './postgres-server.ts';

/** For how long clients may wait after an approved reboot, or a promised failover. */
const MAX_OUTAGE_MS = 60_000;

/** A cluster that runs a real PostgreSQL under PAF. A client, and not the agent, tells its state. */
export class PostgresCluster extends DatabaseCluster {
  /** The nodes whose replication a step has broken. */
  readonly misconfiguredNodes = new Set<number>();
  readonly #crashedNodes = new Set<number>();
  /** The nodes that lost power while PostgreSQL was running. */
  readonly #uncleanNodes = new Set<number>();
  #suspendedPids: number[] = [];
  #client: PostgresClient | undefined;
  #timer: NodeJS.Timeout | undefined;

  override async start(): Promise<void> {
    const [first, ...others] = this.lab.nodes.map(({ nodeid }) =>
      this.#getServer(nodeid),
    );
    await first?.initialize(async () => {
      for (const server of others)
        await server.copyFrom(getLinkAddress(1, MANAGEMENT_LINK));
    });
    this.#client = new PostgresClient(this.lab);
    this.#timer = setInterval(() => this.#endOrphanedSenders(), 2_000);
    await super.start();
  }

  override async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#client?.stop();
    for (const { nodeid } of this.lab.nodes)
      this.#getServer(nodeid).releaseSharedMemory();
    await super.close();
  }

  get lastAttempt(): Attempt {
    return this.#client?.lastAttempt ?? { startedAt: 0, isConfirmed: false };
  }

  override get instances(): Instance[] {
    const { replicas } = this.lastAttempt;
    return this.poweredNodes.map((nodeid) => {
      const { role } = this.#getServer(nodeid);
      if (role) this.#crashedNodes.delete(nodeid);
      const isStale =
        role === 'replica' && replicas?.includes(`node${nodeid}`) === false;
      const state = isStale ? 'stale' : (role ?? 'stopped');
      return { nodeid, state, hasFailed: this.#crashedNodes.has(nodeid) };
    });
  }

  /**
   * A primary whose commits wait for want of any replica counts too. Pacemaker does not show whether
   * commits are synchronous, so the exporter can only report the replicas.
   */
  override get servingNodes(): number[] {
    const { isConfirmed, replicas } = this.lastAttempt;
    return isConfirmed || replicas?.length === 0 ? super.servingNodes : [];
  }

  override crash(nodeid: number): void {
    this.#getServer(nodeid).crash();
    this.#crashedNodes.add(nodeid);
  }

  /** Lets a replica connect as a user that does not exist, until `repairReplication`. */
  async breakReplication(nodeid: number): Promise<void> {
    this.misconfiguredNodes.add(nodeid);
    await this.#getServer(nodeid).setReplicationUser('nobody');
    await this.#waitForNegativeScore(nodeid);
  }

  async repairReplication(nodeid: number): Promise<void> {
    this.changedAt = Date.now();
    this.misconfiguredNodes.delete(nodeid);
    await this.#getServer(nodeid).setReplicationUser('postgres');
  }

  /** Lets a replica fall behind, until `removeFaults`. */
  async delayReplication(nodeid: number): Promise<void> {
    this.#suspendedPids = this.#getServer(nodeid).listProcesses(/walreceiver/);
    for (const pid of this.#suspendedPids) sendSignal(pid, 'SIGSTOP');
    for (const primary of super.servingNodes)
      await this.#getServer(primary).query(
        `select pg_logical_emit_message(true, 'lag', repeat('x', ${2 * MAX_LAG_BYTES}))`,
      );
    await this.#waitForNegativeScore(nodeid);
  }

  override removeFaults(): void {
    for (const pid of this.#suspendedPids.splice(0)) {
      sendSignal(pid, 'SIGCONT');
      this.changedAt = Date.now();
    }
  }

  override async cutPower(nodeid: number): Promise<void> {
    if (this.#getServer(nodeid).role) this.#uncleanNodes.add(nodeid);
    await super.cutPower(nodeid);
  }

  /** As PAF's manual demands, a crashed node is rebuilt before it joins, if there is a primary. */
  override async boot(nodeid: number): Promise<void> {
    if (this.#uncleanNodes.delete(nodeid) && this.lastAttempt.replicas) {
      await this.#getServer(nodeid).copyFrom(POSTGRES_ADDRESS);
      this.misconfiguredNodes.delete(nodeid);
    }
    await super.boot(nodeid);
  }

  /** PAF can elect an outdated replica after a restart. A later promise is not to blame for that. */
  async noteEarlierLosses(): Promise<void> {
    const lostRows = await this.#client?.countLostRows();
    if (lostRows) this.note(`  Rows lost before this step: ${lostRows}`);
  }

  /**
   * Checks that commits resume within a minute of `sinceMs`, without the node, which is off, and that
   * no confirmed row is lost. Then boots the node. One instance cannot commit synchronously. So with
   * `isPair`, a primary must answer within that minute, and commit within a minute of the boot.
   */
  async expectRecovery(
    promise: string,
    nodeid: number,
    sinceMs: number,
    isPair: boolean,
  ): Promise<void> {
    const expectAttempt = async (
      what: string,
      since: number,
      test: (attempt: Attempt) => unknown,
    ) => {
      const earliest = Date.now();
      const isMet = () =>
        this.lastAttempt.startedAt > earliest && Boolean(test(this.lastAttempt));
      if (
        !(await pollUntil(
          isMet,
          Math.max(10_000, since + MAX_OUTAGE_MS - earliest),
          200,
        ))
      )
        this.violations.push(`${promise}, but the client had no ${what} for a minute`);
    };
    const isConfirmed = (attempt: Attempt): boolean => attempt.isConfirmed;
    if (isPair) await expectAttempt('primary', sinceMs, ({ replicas }) => replicas);
    else await expectAttempt('commit', sinceMs, isConfirmed);
    await this.boot(nodeid);
    // A former primary whose replication was broken on purpose cannot confirm anything.
    if (isPair && !this.misconfiguredNodes.has(nodeid))
      await expectAttempt('commit', Date.now(), isConfirmed);
    const lostRows = await this.#client?.countLostRows();
    this.note(`  ${promise}. Lost rows: ${lostRows ?? 'unknown'}`);
    if (lostRows)
      this.violations.push(`${promise}, but ${lostRows} confirmed rows are lost`);
  }

  protected override async afterPowerLoss(nodeid: number): Promise<void> {
    const address = [`${POSTGRES_ADDRESS}/24`, 'dev', `link${MANAGEMENT_LINK}`];
    await this.lab.exec(nodeid, 'ip', ['address', 'delete', ...address]);
  }

  /** A fault counts once a monitor has noticed it. */
  async #waitForNegativeScore(nodeid: number): Promise<void> {
    await this.waitFor(`a negative score of node${nodeid}`, async () => {
      const query = [
        '--node',
        `node${nodeid}`,
        '--name',
        'master-db',
        '--query',
        '--quiet',
      ];
      return Number((await this.lab.exec(nodeid, 'crm_attribute', query)).stdout) < 0;
    });
    this.changedAt = Date.now();
  }

  /**
   * Replicas can connect to a demoted primary just before its address leaves. Its senders then
   * spin until `wal_sender_timeout`, and starve the helpers of all labs.
   */
  #endOrphanedSenders(): void {
    const servers = this.poweredNodes.map((nodeid) => this.#getServer(nodeid));
    if (!servers.some(({ role }) => role === 'primary')) return;
    for (const server of servers.filter(({ role }) => role === 'replica'))
      for (const pid of server.listProcesses(/walsender/)) sendSignal(pid, 'SIGTERM');
  }

  #getServer(nodeid: number): PostgresServer {
    return new PostgresServer(this.lab, nodeid);
  }
}
