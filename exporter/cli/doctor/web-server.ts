import { ConfigError } from '../../config/config-error.ts';
import {
  ReloadingWebConfig,
  type WebConfigStatus,
} from '../../config/reloading-web-config.ts';
import { type DoctorTestResult, EXPORTER_SERVICE_NAME } from './findings.ts';

/**
 * Returns the `doctor` results that compare `web.config.file` with what the running exporter
 * enforces. `running` is undefined if that cannot be asked.
 */
export async function checkWebServer(
  file: string | undefined,
  running: WebConfigStatus | undefined,
): Promise<readonly DoctorTestResult[]> {
  try {
    const { status } = await ReloadingWebConfig.open(file);
    return [compare(status, running)];
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const failure: DoctorTestResult = { level: 'FAIL', text: error.message };
    return running ? [{ level: 'note', text: describe(running) }, failure] : [failure];
  }
}

const describe = ({ access }: WebConfigStatus): string => `Web server: ${access}`;

function compare(
  configured: WebConfigStatus,
  running: WebConfigStatus | undefined,
): DoctorTestResult {
  if (running === undefined)
    return {
      level: 'note',
      text: `Cannot ask the exporter what its web server enforces. The settings say: ${configured.access}`,
    };
  const text = describe(running);
  if (running.error)
    return {
      level: 'FAIL',
      text,
      details: [`Cause: a change is not in effect. ${running.error}.`],
    };
  if (running.digest === configured.digest) return { level: 'ok', text };
  // The service can have the setting as a flag, which this command does not see.
  if (configured.file === undefined)
    return {
      level: 'note',
      text,
      details: [`The exporter uses ${running.file}, which exporter.yml does not name.`],
    };
  return {
    level: 'FAIL',
    text,
    details: [
      `Cause: the running exporter does not use the settings in ${configured.file} (${configured.access}).`,
      `Next step: systemctl restart ${EXPORTER_SERVICE_NAME}`,
    ],
  };
}
