import type {
  ComponentStatusReader,
  ComponentStatusReadResult,
} from '../collectors/collector.ts';
import type { CorosyncState } from '../collectors/state.ts';
import type { ClusterState } from '../health/state.ts';
import { UNKNOWN_COMPONENT } from '../model/component.ts';

/** The outcome of running one collector's reader. */
export interface CollectorRunOutcome {
  /** The name of the collector. */
  readonly name: string;
  readonly report: ComponentStatusReadResult<ClusterState>;
  readonly durationSeconds: number;
  /** Present if the reader threw an exception. */
  readonly failure?: { readonly error: unknown };
}

/**
 * Runs and times a collector's reader, and never rejects. If the reader throws, its part
 * of the snapshot is `outdated`, so that the component is not mistaken for an absent one.
 */
export async function runStatusReaderCatchingErrors(
  reader: ComponentStatusReader,
  corosync: CorosyncState,
): Promise<CollectorRunOutcome> {
  const { name } = reader;
  const startedAt = performance.now();
  const getElapsedSeconds = (): number => (performance.now() - startedAt) / 1000;
  try {
    const result = reader.report(corosync);
    // An await would add the time of the other readers to that of a synchronous one.
    const report = result instanceof Promise ? await result : result;
    return { name, report, durationSeconds: getElapsedSeconds() };
  } catch (error) {
    return {
      name,
      report: { state: { [name]: UNKNOWN_COMPONENT } },
      durationSeconds: getElapsedSeconds(),
      failure: { error },
    };
  }
}
