import { type RebootBlocker, SAFE } from '../../model/reboot.ts';
import type { CorosyncStateWithDrbd } from './state.ts';

/** Says that only the newest or pinned kernel is checked for the module. It never refuses. */
export const nextKernelBlocker: RebootBlocker<CorosyncStateWithDrbd> = {
  subject: 'the DRBD module',
  judge: ({ drbd, localId }, { node }) =>
    drbd.isInstalled && node.id === localId
      ? {
          kind: 'safe',
          notChecked: [
            'the DRBD module of an older kernel, if the boot loader selects one',
          ],
        }
      : SAFE,
};
