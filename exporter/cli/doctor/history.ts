import { access, constants } from 'node:fs/promises';
import { sh } from '../../util/shell.ts';
import { sendControlRequest } from '../control-socket.ts';
import type { DoctorTestResult } from './findings.ts';

/** Reports a history that the running exporter cannot save. */
export async function checkHistory(
  stateDirectory: string,
): Promise<readonly DoctorTestResult[]> {
  const error = await sendControlRequest(stateDirectory, 'history', '1').then(
    (history) => history.error,
    // An exporter that has started on a read-only disk has no control socket.
    () => findWriteError(stateDirectory),
  );
  if (error === undefined) return [];
  return [
    {
      level: 'FAIL',
      text: 'The event history is not being saved',
      details: [
        `Cause: ${error}.`,
        `Next step: ${sh`findmnt --output TARGET,AVAIL,OPTIONS --target ${stateDirectory}`}`,
      ],
    },
  ];
}

const findWriteError = (directory: string): Promise<string | undefined> =>
  access(directory, constants.W_OK).then(
    () => undefined,
    ({ code, message }: NodeJS.ErrnoException) =>
      code === 'EROFS' ? message : undefined,
  );
