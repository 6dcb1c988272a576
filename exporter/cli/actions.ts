import { type ExporterConfig, hasNodeOrResourceOverrides } from '../config/config.ts';
import type { RebootAnswer } from '../model/reboot.ts';
import { version } from '../util/version.ts';
import { type CommandLine, formatUsage } from './arguments.ts';
import type { NagiosCheckResult } from './check.ts';
import {
  type ControlSocketFailure,
  explainControlSocketFailure,
  sendControlRequest,
} from './control-socket.ts';
import { createClusterMonitor } from './create-monitor.ts';
import { formatRebootAnswer, requestReboot, requestRelease } from './may-reboot.ts';
import { getStateDirectory } from './state-directory.ts';
import { printAndExit } from './terminal.ts';

/**
 * How long the `check` command waits for the running exporter to reply. It leaves time to
 * read the cluster directly instead, within the 10 s timeout of NRPE.
 */
const CHECK_REQUEST_TIMEOUT_MS = 4_000;

/**
 * The monitor options for commands that read the cluster once and exit. They do not join the
 * exporters' CPG group, because each join would increase the counters of the running
 * exporters.
 */
const ONE_SHOT = { joinsGroups: false } as const;

type Action = (config: ExporterConfig, commandLine: CommandLine) => Promise<void>;

/** The implementation of each command. Each one imports only the modules that it needs. */
export const commandHandlers: Readonly<Record<CommandLine['action'], Action>> = {
  async serve(config, { demo }) {
    const { startExporterDaemon } = await import('./serve.ts');
    await startExporterDaemon(config, demo);
  },
  async once(config, { demo }) {
    const { createMetricsScrapeFunction } = await import('../metrics/exposition.ts');
    const monitor = await createClusterMonitor(config, demo, ONE_SHOT);
    const text = (await createMetricsScrapeFunction(monitor)()).join('');
    printAndExit(text, /^corosync_up 1$/m.test(text) ? 0 : 1);
  },
  async check(config, commandLine) {
    const { output, status } = await obtainCheckOutput(config, commandLine);
    printAndExit(`${output}\n`, status);
  },
  async 'may-reboot'(config, commandLine) {
    const answer = await obtainRebootAnswer(config, commandLine);
    const text = commandLine.json
      ? `${JSON.stringify(answer)}\n`
      : formatRebootAnswer(answer);
    printAndExit(text, answer.yes ? 0 : 1);
  },
  async doctor(config) {
    const { runDoctor } = await import('./doctor.ts');
    await runDoctor(config);
  },
  async 'config.check'(config) {
    const { describeTlsAndAuthentication, readWebConfig } = await import(
      '../config/web-config.ts'
    );
    const web = await readWebConfig(config['web.config.file']);
    console.log(`The configuration is valid\n${describeTlsAndAuthentication(web)}`);
    if (hasNodeOrResourceOverrides(config))
      console.log(
        'The node and resource names in overrides can only be verified against the running cluster. Run: corosync-exporter doctor',
      );
  },
  help: async () => console.log(formatUsage()),
  version: async () => console.log(`corosync-exporter ${version}`),
};

async function obtainRebootAnswer(
  config: ExporterConfig,
  { demo, node, dryRun, release, force }: CommandLine,
): Promise<RebootAnswer> {
  if (demo) {
    const { reboots } = await createClusterMonitor(config, demo);
    return release ? reboots.release(node, force) : reboots.decide({ node, dryRun });
  }
  if (release) return requestRelease(getStateDirectory(), node, force);
  const { askCephIfLocalDaemonsCanStop } = await import('./ceph-query.ts');
  return requestReboot(getStateDirectory(), {
    node,
    dryRun,
    ceph: await askCephIfLocalDaemonsCanStop(),
  });
}

/**
 * Returns the output and exit status of the `check` command. It asks the running exporter,
 * which has the alert timers, the history and the reports of other nodes, and reads the
 * cluster directly if that fails.
 */
async function obtainCheckOutput(
  config: ExporterConfig,
  { demo, node, now }: CommandLine,
): Promise<NagiosCheckResult> {
  let failure: ControlSocketFailure | undefined;
  if (!demo) {
    const directory = getStateDirectory();
    try {
      const request = now ? 'check-now' : 'check';
      return await sendControlRequest(directory, request, node, {
        timeoutMs: CHECK_REQUEST_TIMEOUT_MS,
      });
    } catch (error) {
      failure = explainControlSocketFailure(directory, error);
    }
  }
  const { buildNagiosCheckResult } = await import('./check.ts');
  const monitor = await createClusterMonitor(config, demo, ONE_SHOT);
  return buildNagiosCheckResult(await monitor.read(), node, true, failure);
}
