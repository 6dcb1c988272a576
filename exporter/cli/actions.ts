import { type ExporterConfig, namesNodesOrResources } from '../config/config.ts';
import type { RebootAnswer } from '../model/reboot.ts';
import { version } from '../util/version.ts';
import type { CommandLine } from './arguments.ts';
import { findControlSocketDirectory } from './running-exporter.ts';
import { formatJsonLine, printAndExit } from './terminal.ts';

type Action = (config: ExporterConfig, commandLine: CommandLine) => Promise<void>;

/** The implementation of each command. Each one imports only the modules that it needs. */
export const commandHandlers: Readonly<Record<CommandLine['action'], Action>> = {
  async serve(config, { demo, configFile }) {
    // The daemon trades peak speed for less memory. In the first line of main.ts,
    // these flags would make every command compile Node.js' own modules again.
    const { setFlagsFromString } = await import('node:v8');
    setFlagsFromString(
      '--no-opt --no-maglev --optimize-for-size --heap-growing-percent=20',
    );
    const { startExporterDaemon } = await import('./serve/serve.ts');
    await startExporterDaemon(config, demo, configFile);
  },
  async once(config, { demo }) {
    const { createMetricsScrapeFunction } = await import('../metrics/exposition.ts');
    const { createOneShotMonitor } = await import('./create-monitor.ts');
    const monitor = await createOneShotMonitor(config, demo);
    const scrape = createMetricsScrapeFunction(monitor, config['ha-cluster-metrics']);
    const text = (await scrape()).join('');
    printAndExit(text, /^corosync_up 1$/m.test(text) ? 0 : 1);
  },
  async status(config, commandLine) {
    const { runStatusCommand } = await import('./status/command.ts');
    await runStatusCommand(config, commandLine);
  },
  async history(config, commandLine) {
    const { runHistoryCommand } = await import('./history/command.ts');
    await runHistoryCommand(config, commandLine);
  },
  async check(config, commandLine) {
    const { runCheckCommand } = await import('./check/command.ts');
    await runCheckCommand(config, commandLine);
  },
  async 'may-reboot'(config, commandLine) {
    const { formatRebootAnswer } = await import('./may-reboot/command.ts');
    const answer = await obtainRebootAnswer(config, commandLine);
    const format = commandLine.json ? formatJsonLine : formatRebootAnswer;
    printAndExit(format(answer), answer.yes ? 0 : 1);
  },
  async doctor(config, { demo, configFile }) {
    const { runDoctor } = await import('./doctor/doctor.ts');
    await runDoctor(config, demo, configFile);
  },
  async 'config.check'(config) {
    const { ReloadingWebConfig } = await import('../config/reloading-web-config.ts');
    const { status } = await ReloadingWebConfig.open(config['web.config.file']);
    const lines = ['The configuration is valid', status.access];
    if (namesNodesOrResources(config))
      lines.push(
        'The node and resource names in the settings can only be verified against the running cluster. Run: corosync-exporter doctor',
      );
    printAndExit(`${lines.join('\n')}\n`, 0);
  },
  async help(_, { command }) {
    const { formatCommandHelp, formatProgramHelp } = await import('./help.ts');
    printAndExit(`${command ? formatCommandHelp(command) : formatProgramHelp()}\n`, 0);
  },
  version: async () => printAndExit(`corosync-exporter ${version}\n`, 0),
};

async function obtainRebootAnswer(
  config: ExporterConfig,
  { demo, node, dryRun, release, force, acceptsUnknown }: CommandLine,
): Promise<RebootAnswer> {
  const directory = await findControlSocketDirectory(config, demo);
  if (directory === undefined) {
    const { createOneShotMonitor } = await import('./create-monitor.ts');
    const { reboots } = await createOneShotMonitor(config, demo);
    return release
      ? reboots.release(node, force)
      : reboots.decide({ node, dryRun, acceptsUnknown });
  }
  const { requestReboot, requestRelease } = await import('./may-reboot/command.ts');
  const isMetricsOnly = config['metrics-only'];
  if (release) return requestRelease(directory, node, force, isMetricsOnly);
  const { askCephIfLocalDaemonsCanStop } = await import('../reboot/ceph/query.ts');
  const { testCorosyncFiles } = await import('../reboot/corosync-test.ts');
  const { askUntilDecided } = await import('./may-reboot/progress.ts');
  const { findChecks } = await import('./may-reboot/checks/plan.ts');
  const { askWithChecks } = await import('./may-reboot/checks/ask.ts');
  // Each request needs current findings.
  return askUntilDecided(async () => {
    const [ceph, corosyncTest] = demo
      ? []
      : await Promise.all([askCephIfLocalDaemonsCanStop(), testCorosyncFiles()]);
    const plan = demo ? undefined : await findChecks(node);
    const request = {
      node,
      dryRun,
      ceph,
      corosyncTest,
      acceptsUnknown: acceptsUnknown || undefined,
    };
    return askWithChecks(request, plan, (each) =>
      requestReboot(directory, each, isMetricsOnly),
    );
  });
}
