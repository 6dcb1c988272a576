import type { CpgGroup } from '../../../corosync/cpg-groups.ts';
import { keepsQuorumWithoutNode } from '../../../corosync/votequorum.ts';
import { createReading, UNKNOWN_COMPONENT } from '../../../model/component.ts';
import type { ExceededInputLimit } from '../../../model/limit.ts';
import { memoizeLast } from '../../../util/memoize.ts';
import type {
  ComponentStatusReader,
  ComponentStatusReadResult,
} from '../../collector.ts';
import { classifyDaemonWithoutStatus } from '../../daemon.ts';
import type { CorosyncState } from '../../state.ts';
import { PACEMAKER_DAEMON_IDENTIFIERS } from '../daemon.ts';
import { Cib } from '../parse/cib.ts';
import { parsePacemakerStatus } from '../parse/crm-mon.ts';
import { removeExitReasonsFromXml } from '../parse/exit-reasons.ts';
import { isCompatibleOutput } from '../parse/format.ts';
import { parseSavedServices } from '../parse/settings.ts';
import {
  describeExceededSimulationLimit,
  parseSimulatedObstacles,
} from '../parse/simulation.ts';
import { dropPastCauses } from '../resource-status.ts';
import {
  findFailoverBlockers,
  listResourceIdsServedOnlyByNode,
} from '../services/failover.ts';
import type { NodeFailoverPrediction } from '../services/failover-status.ts';
import { listEventsWithServiceNames } from '../services/services.ts';
import type { CorosyncStateWithPacemaker, PacemakerState } from '../state.ts';
import { ControllerTracker } from './controller-tracker.ts';
import {
  createStatusFileReader,
  MAX_PACEMAKER_FILE_BYTES,
  type PacemakerSettingsReport,
  type PacemakerStatusFileReader,
  type StatusFileWithLiveness,
} from './helper-client.ts';
import { assignFailuresToOutages } from './outage-failures.ts';
import { OverlapConfirmer } from './overlap-confirmer.ts';
import { addEventsMissingFromCrmMon } from './retained-events.ts';
import { StatusChangeDetector } from './status-changes.ts';
import { TerminationTracker } from './termination-tracker.ts';

/**
 * The age at which a status is stale. The helper checks Pacemaker's daemons every ten
 * seconds, or later if a simulation takes long.
 */
const MAX_STATUS_AGE_MS = 45_000;

const EXCEEDED_LIMIT: ExceededInputLimit = {
  input: 'Pacemaker status',
  cause: `the status or the configuration is larger than ${MAX_PACEMAKER_FILE_BYTES / 2 ** 20} MiB, so Pacemaker is not monitored`,
  command: 'ls -lh /run/corosync-exporter',
  blocksReboots: true,
};

/**
 * Reads the status of the local Pacemaker from the files of the helper pacemaker-status, so
 * that the exporter never waits for Pacemaker and needs no access to it. The files are
 * parsed only when they change.
 */
export class PacemakerStatusReader
  implements ComponentStatusReader<CorosyncStateWithPacemaker>
{
  readonly name = 'pacemaker';
  readonly #readFile: PacemakerStatusFileReader;
  readonly #attributePattern: RegExp | undefined;
  readonly #requestRefresh: () => Promise<boolean>;
  readonly #readSettings: () => PacemakerSettingsReport;
  readonly #filterXml: (xml: string) => string;
  readonly #isCompatible = memoizeLast(isCompatibleOutput);
  readonly #parse = memoizeLast(this.#parseFiles.bind(this));
  readonly #parseConfiguration = memoizeLast((xml: string) => new Cib(xml));
  readonly #predictFailover = memoizeLast(
    (state: PacemakerState, xml: string, node: string, quorate: boolean | undefined) =>
      predictFailover(state, this.#filterXml(xml), node, quorate),
  );
  readonly #summarizeForHistory = memoizeLast(summarizeForHistory);
  #previousState: PacemakerState | undefined;
  #hasSeenHelper: boolean;
  readonly #overlaps: OverlapConfirmer;
  readonly #controllers = new ControllerTracker();
  readonly #terminations = new TerminationTracker();
  readonly #changes = new StatusChangeDetector();

  /**
   * Creates a reader that gets the files of pacemaker-status through `readFile`.
   * `attributePattern` selects by name the node attributes to keep. `requestRefresh`
   * makes pacemaker-status query Pacemaker again, and resolves to whether it
   * has done so. `showsExitReasons` is the setting `pacemaker.exit-reasons`. `wasDownBeforeRestart`
   * says that the exporter's previous process has seen the helper, and was missing its status.
   */
  constructor(
    readFile: PacemakerStatusFileReader = createStatusFileReader(),
    attributePattern?: RegExp,
    requestRefresh = async (): Promise<boolean> => true,
    readSettings = (): PacemakerSettingsReport => ({}),
    showsExitReasons = false,
    wasDownBeforeRestart = false,
  ) {
    this.#hasSeenHelper = wasDownBeforeRestart;
    this.#readFile = readFile;
    this.#attributePattern = attributePattern;
    this.#requestRefresh = requestRefresh;
    this.#readSettings = readSettings;
    this.#overlaps = new OverlapConfirmer(requestRefresh);
    this.#filterXml = showsExitReasons ? (xml) => xml : removeExitReasonsFromXml;
  }

  async report(
    corosync: CorosyncState,
  ): Promise<ComponentStatusReadResult<CorosyncStateWithPacemaker>> {
    if (!corosync.up) {
      this.#changes.update(undefined, corosync.time);
      // The helper runs only where Pacemaker is installed, and writes `reasons` when it starts.
      const hasHelper = this.#readFile('reasons') ?? this.#readFile('status');
      return {
        state: { pacemaker: hasHelper ? createReading('outdated') : UNKNOWN_COMPONENT },
      };
    }
    const status = this.#readStatus(corosync);
    const reasons = status && this.#readFile('reasons')?.text;
    if (status && !this.#isCompatible(this.#readFile('format')?.text, reasons)) {
      this.#changes.update(undefined, corosync.time);
      return { state: { pacemaker: createReading('incompatible') } };
    }
    const configuration = status && this.#readFile('configuration');
    const isTooLarge = status?.isTooLarge || configuration?.isTooLarge;
    if (status && isTooLarge && isStatusCurrent(status, corosync))
      return {
        state: { pacemaker: createReading('outdated'), sbd: status.sbd },
        exceededLimit: EXCEEDED_LIMIT,
      };
    const reading = status
      ? createReading(this.#readState(status, configuration?.text, reasons, corosync))
      : classifyDaemonWithoutStatus(PACEMAKER_DAEMON_IDENTIFIERS, corosync);
    const state = reading.status;
    const changes = this.#changes.update(state, Date.now());
    const summary = state && this.#summarizeForHistory(state);
    const history = state && {
      ...summary,
      events: this.#overlaps.filter(
        summary?.events,
        state,
        this.#controllers.listNodesWithSameController(state),
      ),
      changes,
    };
    // During a membership change, Pacemaker reports stale data. Without the CPG groups, it
    // is unknown whether the controller that produced the status still runs.
    if (corosync.syncing || (status?.controllerPid && !corosync.groups))
      return {
        ...history,
        state: { pacemaker: status ? createReading('outdated') : UNKNOWN_COMPONENT },
      };
    const isCurrent = status !== undefined && status.ageMs < MAX_STATUS_AGE_MS;
    const hasState = status !== undefined && state !== undefined;
    return {
      ...history,
      state: {
        pacemaker: reading,
        sbd: isCurrent ? status.sbd : undefined,
        ...(hasState && this.#readSettings()),
        ...(reading.noStatusReason === 'silent' && {
          savedServices: parseSavedServices(this.#readFile('savedCib')?.text),
        }),
      },
      ...(hasState && this.#readPrediction(status, state, corosync)),
    };
  }

  async refresh(): Promise<string> {
    // Without a helper there is nothing to refresh, and report() shows that.
    if (this.#readFile('status') === undefined) return '';
    return (await this.#requestRefresh())
      ? ''
      : 'Pacemaker did not respond in time. Try again.';
  }

  /**
   * Reads the status file. It is deleted when the helper stops, and a stopped Pacemaker would then
   * count as not installed. So once the file has existed, it reads as empty in that case.
   */
  #readStatus({ groups }: CorosyncState): StatusFileWithLiveness | undefined {
    const status = this.#readFile('status');
    this.#hasSeenHelper ||= status !== undefined;
    const runsLocally = Boolean(findControllerGroup(groups)?.pid);
    if (status || runsLocally || !this.#hasSeenHelper) return status;
    return { text: '', ageMs: Infinity };
  }

  #readState(
    status: StatusFileWithLiveness,
    configuration: string | undefined,
    reasons: string | undefined,
    corosync: CorosyncState,
  ): PacemakerState | 'silent' {
    if (!isStatusCurrent(status, corosync)) return 'silent';
    const { localId } = corosync;
    this.#controllers.observeProcesses(
      findControllerGroup(corosync.groups)?.pids ?? {},
      corosync,
    );
    const state = this.#parse(status.text, configuration, reasons);
    if (state) this.#controllers.observeStatus(state);
    // Until Pacemaker has joined the cluster, it reports every node as offline.
    const hasJoined = state?.nodes.some(({ id, online }) => online && id === localId);
    return state && hasJoined ? state : 'silent';
  }

  /**
   * Parses the status, CIB and simulation files into one state, and flags it if the
   * simulation was made for an earlier status. The reasons from such a simulation still apply
   * to resources that have not started.
   */
  #parseFiles(
    status: string,
    configuration: string | undefined,
    reasons: string | undefined,
  ): PacemakerState | undefined {
    const cib = this.#parseConfiguration(configuration ?? '');
    const parsed = parsePacemakerStatus(
      this.#filterXml(status),
      cib,
      this.#attributePattern,
      reasons && this.#filterXml(reasons),
    );
    const state = parsed && this.#addEarlierObservations(parsed, cib);
    this.#previousState = state;
    if (!state || haveSameGeneration(status, reasons ?? '')) return state;
    return {
      ...state,
      isSimulationPending: true,
      exceededSimulationLimit: describeExceededSimulationLimit(reasons ?? ''),
    };
  }

  #addEarlierObservations(parsed: PacemakerState, cib: Cib): PacemakerState {
    const state = addEventsMissingFromCrmMon(
      this.#terminations.update(parsed, cib.terminatingNodeIds),
      this.#previousState,
      this.#controllers.listUninterruptedNodes(parsed),
    );
    return dropPastCauses(assignFailuresToOutages(state, this.#previousState));
  }

  #readPrediction(
    status: StatusFileWithLiveness,
    state: PacemakerState,
    corosync: CorosyncState,
  ): NodeFailoverPrediction {
    const { localId = 0 } = corosync;
    const quorate = keepsQuorumWithoutNode(corosync, localId);
    const simulation = this.#readFile('losses');
    if (!simulation || !corosync.votes || !corosync.members) return {};
    // After a change, the simulation follows a few seconds later.
    if (!haveSameGeneration(status.text, simulation.text)) return {};
    const node = state.nodes.find(({ id }) => id === localId)?.name ?? '';
    return this.#predictFailover(state, simulation.text, node, quorate);
  }
}

const findControllerGroup = (groups: readonly CpgGroup[] = []): CpgGroup | undefined =>
  groups.find(({ name }) => name === PACEMAKER_DAEMON_IDENTIFIERS.group);

/** Whether a status is recent, and comes from the Pacemaker controller that runs now. */
function isStatusCurrent(
  status: StatusFileWithLiveness,
  { groups }: CorosyncState,
): boolean {
  const controllerPid = findControllerGroup(groups)?.pid;
  // Corosync or the helper may be unable to name that process.
  const isSameController =
    !groups || !status.controllerPid || controllerPid === status.controllerPid;
  return status.ageMs < MAX_STATUS_AGE_MS && isSameController;
}

function predictFailover(
  state: PacemakerState,
  simulationXml: string,
  node: string,
  quorate: boolean | undefined,
): NodeFailoverPrediction {
  const causes = parseSimulatedObstacles(simulationXml);
  const blockers = findFailoverBlockers(state, { node, causes, quorate });
  return {
    blockedResources: blockers.flatMap(({ resources }) => resources),
    failoverBlockers: blockers,
  };
}

/**
 * Returns the input for the event history: Pacemaker's events and, for each online node, the
 * IDs of the resources that serve clients only from that node.
 */
const summarizeForHistory = (
  state: PacemakerState,
): Pick<ComponentStatusReadResult<never>, 'events' | 'servicesByNode'> => ({
  events: listEventsWithServiceNames(state),
  servicesByNode: state.nodes
    .filter(({ online }) => online)
    .map(({ id, name }) => ({
      id,
      services: listResourceIdsServedOnlyByNode(state, name),
    })),
});

/**
 * Whether a simulation result was computed for the given crm_mon status. pacemaker-status
 * ends both files with the same XML comment in that case.
 */
function haveSameGeneration(statusXml: string, simulationXml: string): boolean {
  const readComment = (xml: string) => /<!--.*-->\s*$/.exec(xml.slice(-40))?.[0];
  return readComment(statusXml) === readComment(simulationXml);
}
