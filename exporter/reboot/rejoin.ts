import { SAFE } from '../model/reboot.ts';
import { sh } from '../util/shell.ts';
import type { ExporterRebootBlocker } from './question.ts';

/** Refuses the reboot of the local node if Corosync would not start there afterwards. */
export const corosyncTestBlocker: ExporterRebootBlocker = {
  subject: 'whether Corosync would start',
  judge({ localId, members }, { node: { id, name }, corosyncTest }) {
    if (id !== localId && id !== undefined && members?.includes(id)) return SAFE;
    if (id !== localId || corosyncTest === undefined)
      return {
        kind: 'safe',
        notChecked: [
          `whether Corosync accepts its files on ${name} (only may-reboot as root on that node runs corosync -t)`,
        ],
      };
    switch (corosyncTest.outcome) {
      case 'accepted':
        return SAFE;
      case 'rejected':
        return {
          kind: 'harmful',
          code: 'CorosyncWouldNotStart',
          reason: `Do not reboot ${name}. Corosync would not start again (${corosyncTest.message}).`,
          permanent: true,
          nextStep: 'Correct the file, and ask again.',
        };
      case 'untrusted':
        return {
          kind: 'unknown',
          code: 'CorosyncFileUntrusted',
          reason: `It is unknown whether Corosync would start again on ${name}. Its corosync.conf was not tested, because ${corosyncTest.message}.`,
          permanent: true,
          nextStep:
            'Make sure that corosync.conf is a regular file, and that only root can change it and its directories. Then ask again.',
          unproven: [`whether Corosync would start on ${name}`],
        };
      case 'timeout':
        return {
          kind: 'unknown',
          code: 'CorosyncTestTimeout',
          reason: `It is unknown whether Corosync would start again on ${name}, because corosync -t did not finish.`,
          permanent: false,
          nextStep:
            'Run corosync -t. If it hangs, check whether the names in corosync.conf resolve.',
          unproven: [`whether Corosync would start on ${name}`],
        };
    }
  },
};

/** Refuses the reboot of the local node if it could return with another key than the others. */
export const changedFilesBlocker: ExporterRebootBlocker = {
  subject: 'the files that Corosync would read',
  judge(state, { node: { id, name } }) {
    const { localId, keyFile, isConfigFileUnknown, areQdeviceSettingsUnknown } = state;
    if (id !== localId) return SAFE;
    const notChecked = [
      isConfigFileUnknown && 'unapplied changes in corosync.conf',
      state.areStartupSettingsUnknown &&
        'some settings of corosync.conf that only a restart applies, such as ip_version (Corosync was reloaded before the exporter started)',
      keyFile && keyFile.hasChanged === undefined && "changes of Corosync's key file",
      state.areQdeviceCertificatesUnknown &&
        "changes of the quorum device's certificates",
      areQdeviceSettingsUnknown &&
        'whether corosync-qdevice has read its current settings',
    ].filter((topic) => typeof topic === 'string');
    if (!keyFile?.hasChanged) return { kind: 'safe', notChecked };
    return {
      kind: 'unknown',
      code: 'KeyFileChanged',
      reason: `Do not reboot ${name}. By its timestamp, ${keyFile.path} has changed since Corosync read it. With another key than the other nodes, ${name} could not rejoin.`,
      permanent: true,
      nextStep: `Compare ${sh`sha256sum ${keyFile.path}`} on all nodes. If it differs, restore the key. Once it is the same, see the runbook "Reload Corosync".`,
      unproven: [`whether ${name} has the key that the cluster uses`],
      notChecked,
    };
  },
};
