import { collectors } from '../collectors/index.ts';
import { getLocalNodeName } from '../corosync/config.ts';
import { SAFE } from '../model/reboot.ts';
import { type ExporterRebootBlocker, getReading } from './question.ts';

/** The command that shows an exception of the exporter. */
export const SHOW_EXPORTER_LOG = 'journalctl -u corosync-exporter -n 20';

/** Refuses if the health checks failed to run, or Corosync did not list its CPG groups in time. */
export const incompleteReadBlocker: ExporterRebootBlocker = {
  subject: 'the last read of the cluster',
  judge({ collectorErrors: { health: evaluationError }, up, syncing, groups }) {
    if (evaluationError !== undefined)
      return {
        kind: 'unknown',
        code: 'HealthChecksFailed',
        reason: `The health checks failed to run (${evaluationError}).`,
        permanent: false,
        nextStep: SHOW_EXPORTER_LOG,
        unproven: ['the results of all health checks'],
      };
    // Without the list of CPG groups, a resource manager would seem to be absent.
    if (!up || syncing || groups !== undefined) return SAFE;
    return {
      kind: 'unknown',
      code: 'CpgGroupsUnknown',
      reason: 'Corosync did not list its process groups in time.',
      permanent: false,
      nextStep: 'Ask again in a few seconds.',
      unproven: ['which cluster daemons are running'],
    };
  },
};

/** Refuses every reboot while the component of a disabled collector is not known to be absent. */
export const disabledCollectorBlocker: ExporterRebootBlocker = {
  subject: 'the disabled collectors',
  judge(state) {
    const components = collectors.flatMap(({ name: collector, reboot }) =>
      reboot && state.settings.disabledCollectors?.includes(collector)
        ? {
            collector,
            name: reboot.productName,
            reading: getReading(state, collector),
          }
        : [],
    );
    const running = components.find(({ reading }) => reading?.isInstalled);
    const unknown =
      running ?? components.find(({ reading }) => reading?.isInstalled !== false);
    if (unknown === undefined) return SAFE;
    const evidence = running
      ? `${unknown.name} is running`
      : `Corosync does not show now whether ${unknown.name} is running`;
    return {
      kind: 'unknown',
      code: 'CollectorDisabled',
      reason: `The effects of a reboot are unknown: ${evidence}, and collector.${unknown.collector} is false on ${getLocalNodeName(state)}.`,
      permanent: running !== undefined,
      nextStep: `Remove collector.${unknown.collector} from the settings of the exporter on ${getLocalNodeName(state)}, and restart it.`,
      unproven: [`the effect on ${unknown.name}`],
    };
  },
};

/** Refuses if a collector could not bring its data up to date for this request. */
export const failedRefreshBlocker: ExporterRebootBlocker = {
  subject: 'the refresh of the collectors',
  judge: (_, { refreshFailures = [] }) =>
    refreshFailures.length === 0
      ? SAFE
      : {
          kind: 'unknown',
          code: 'RefreshFailed',
          reason: refreshFailures.join(' '),
          permanent: false,
          nextStep:
            'Ask again in a few seconds. If this repeats, run: corosync-exporter doctor',
          unproven: ['whether the cluster has changed in the last seconds'],
        },
};
