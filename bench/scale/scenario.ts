import type {
  SimulatedExporterProcess,
  SimulatedNodeOptions,
} from './exporter-process.ts';

/** One large input of `npm run bench -- scale`. */
export interface ScaleScenario {
  /** Selects the scenario on the command line. */
  readonly id: string;
  /** The heading of its result. */
  readonly title: string;
  /** One or two sentences that describe the input. */
  readonly method: string;
  /** Builds the input and calls `run.record()` for each figure. */
  measure(run: ScaleScenarioRun): Promise<void>;
}

/** The tools for measuring one scenario. All is cleaned up afterwards. */
export interface ScaleScenarioRun {
  /** Creates a temporary node directory, with the subdirectories `run` and `state`. */
  createNodeDirectory(): string;
  /** Starts an exporter. Its peak memory is added to the table. */
  startExporter(options: SimulatedNodeOptions): Promise<SimulatedExporterProcess>;
  /** Adds a row to the scenario's table. The name includes the unit. */
  record(name: string, value: string | number): void;
  /** Registers a function to call when the measurement has ended. */
  onEnd(cleanUp: () => unknown): void;
}
