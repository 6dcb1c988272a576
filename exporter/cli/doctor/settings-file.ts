import { readFile, realpath } from 'node:fs/promises';
import { resolve } from 'node:path';
import { type SettingsFileStatus, sendControlRequest } from '../control-socket.ts';
import { type DoctorTestResult, EXPORTER_SERVICE_NAME } from './findings.ts';

/**
 * Returns a note if the running exporter has read another settings file than `doctor`.
 * `servicePid` is 0 if systemd does not run the exporter.
 */
export async function checkSettingsFile(
  checkedFile: string | undefined,
  stateDirectory: string,
  servicePid: number,
): Promise<readonly DoctorTestResult[]> {
  const running = await sendControlRequest(stateDirectory, 'settings-file', undefined, {
    timeoutMs: 5_000,
  }).catch(() => readConfigFlag(servicePid));
  if (running === undefined) return [];
  const files = [running.file, checkedFile && resolve(checkedFile)];
  const [usedTarget, checkedTarget] = await Promise.all(
    files.map((file) => file && realpath(file).catch(() => file)),
  );
  if (usedTarget === checkedTarget) return [];
  const [used, checked] = files.map((file) => file ?? 'no settings file');
  return [
    {
      level: 'note',
      text: `The running exporter uses ${used}, but doctor has checked ${checked}`,
      details: [
        `Next step: systemctl cat ${EXPORTER_SERVICE_NAME}   # look for --config.file. The exporter reads its settings only when it starts`,
      ],
    },
  ];
}

/** Reads `--config.file` of a process, because with `metrics-only`, it has no control socket. */
async function readConfigFlag(pid: number): Promise<SettingsFileStatus | undefined> {
  const args = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
  const [, file] = /^.*\0--config\.file[=\0](\/[^\0]+)/s.exec(args) ?? [];
  return file === undefined ? undefined : { file };
}
