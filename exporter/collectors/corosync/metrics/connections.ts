import { CsError } from '../../../../src/index.ts';
import {
  type ConnectionName,
  type ConnectionStats,
  connectionNames,
} from '../../../corosync/connection.ts';
import type { MetricDefinition, Sample } from '../../../model/metric.ts';
import type { CorosyncState } from '../../state.ts';

/**
 * The error codes that quorum_dispatch(3) and cpg_dispatch(3) document. Their counters are
 * exported with the value 0 before the first error.
 */
const DISPATCH_ERROR_CODES = [
  'CS_ERR_TRY_AGAIN',
  'CS_ERR_INVALID_PARAM',
  'CS_ERR_ACCESS',
  'CS_ERR_LIBRARY',
  'CS_ERR_INTERRUPT',
  'CS_ERR_NOT_SUPPORTED',
  'CS_ERR_MESSAGE_ERROR',
  'CS_ERR_NO_MEMORY',
];

/**
 * Creates a metric's read function, which calls `toSamples` for each of the exporter's IPC
 * connections to Corosync and combines the samples.
 */
const readPerConnection =
  (toSamples: (library: ConnectionName, stats: ConnectionStats) => readonly Sample[]) =>
  ({ connectionStats }: CorosyncState): readonly Sample[] =>
    connectionNames.flatMap((library) => toSamples(library, connectionStats[library]));

/** The metrics about the exporter's IPC connections to Corosync. */
export const ipcConnectionMetrics: readonly MetricDefinition<CorosyncState>[] = [
  {
    name: 'corosync_library_connected',
    type: 'gauge',
    help: '1 if the exporter is connected to Corosync through this library, else 0.',
    labelNames: ['library'],
    labelValues: { library: connectionNames },
    read: readPerConnection((library, { connected }) => [[{ library }, connected]]),
  },
  {
    name: 'corosync_library_connects_total',
    type: 'counter',
    help: 'Number of connections that the exporter has made to Corosync.',
    labelNames: ['library'],
    labelValues: { library: connectionNames },
    read: readPerConnection((library, { connects }) => [[{ library }, connects]]),
  },
  {
    name: 'corosync_dispatches_total',
    type: 'counter',
    help: 'Number of dispatch calls, with which the exporter reads events from Corosync.',
    labelNames: ['library'],
    labelValues: { library: connectionNames },
    read: readPerConnection((library, { dispatches }) => [[{ library }, dispatches]]),
  },
  {
    name: 'corosync_dispatch_errors_total',
    type: 'counter',
    help: 'Number of dispatch calls that failed, by error code.',
    labelNames: ['library', 'code'],
    labelValues: { library: connectionNames, code: DISPATCH_ERROR_CODES },
    read: readPerConnection(listDispatchErrors),
  },
  {
    name: 'corosync_call_errors_total',
    type: 'counter',
    help: 'Number of other calls to Corosync that failed, by function and error code.',
    labelNames: ['library', 'call', 'code'],
    labelValues: {
      library: connectionNames,
      code: Object.keys(CsError).filter((name) => name !== 'CS_OK'),
    },
    read: readPerConnection(listCallErrors),
  },
];

function listDispatchErrors(
  library: ConnectionName,
  { dispatchErrors }: ConnectionStats,
): readonly Sample[] {
  const documented =
    library === 'quorum' || library === 'cpg' ? DISPATCH_ERROR_CODES : [];
  const codes = new Set([...documented, ...Object.keys(dispatchErrors)]);
  return Array.from(codes, (code) => [{ library, code }, dispatchErrors[code] ?? 0]);
}

function listCallErrors(
  library: ConnectionName,
  { callErrors }: ConnectionStats,
): readonly Sample[] {
  return Object.entries(callErrors).flatMap(([call, counts]) =>
    Object.entries(counts).map(
      ([code, count]): Sample => [{ library, call, code }, count],
    ),
  );
}
