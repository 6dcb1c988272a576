import type { Version } from '../versions.ts';
import type {
  SimulatedExporterProcess,
  SimulatedNodeOptions,
} from './exporter-process.ts';

/** One large input of `npm run bench -- --scale`. It is measured once for each version. */
export interface ScaleScenario {
  /** Selects the scenario on the command line. */
  readonly id: string;
  /** The heading of its section in the report. */
  readonly title: string;
  /** One or two sentences for the report that describe the input. */
  readonly method: string;
  /**
   * Builds the input and calls `run.record()` for each figure. If it throws, the report shows
   * the message in place of the first missing figure.
   */
  measure(run: ScaleScenarioRun): Promise<void>;
}

/** The tools for measuring one scenario with one version. All is cleaned up afterwards. */
export interface ScaleScenarioRun {
  readonly version: Version;
  /** Creates a temporary node directory, with the subdirectories `run` and `state`. */
  createNodeDirectory(): string;
  /** Starts an exporter. Its peak memory is added to the report. */
  startExporter(options: SimulatedNodeOptions): Promise<SimulatedExporterProcess>;
  /** Adds a row to the scenario's table. The name includes the unit. */
  record(name: string, value: string | number): void;
  /** Registers a function to call when the measurement has ended. */
  onEnd(cleanUp: () => unknown): void;
}
