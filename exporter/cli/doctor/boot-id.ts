import { readFileSync } from 'node:fs';
import { type DoctorTestResult, EXPORTER_SERVICE_NAME } from './findings.ts';

const BOOT_ID_PATH = 'sys/kernel/random/boot_id';

/**
 * Returns a note if the exporter's service sees another boot ID than the node. A system
 * container has a boot ID of its own, but the unit's private /proc can show that of the host.
 */
export function checkServiceBootId(
  servicePid: number,
  procDirectory = '/proc',
): readonly DoctorTestResult[] {
  try {
    const ofNode = readFileSync(`${procDirectory}/${BOOT_ID_PATH}`, 'utf8');
    const ofService = readFileSync(
      `${procDirectory}/${servicePid}/root/proc/${BOOT_ID_PATH}`,
      'utf8',
    );
    if (ofNode === ofService) return [];
  } catch {
    // The service is not running, or this user may not inspect it.
    return [];
  }
  const directory = `/etc/systemd/system/${EXPORTER_SERVICE_NAME}.service.d`;
  const dropIn = String.raw`[Service]\nProtectProc=default\nProtectKernelTunables=no\nProtectControlGroups=no\n`;
  return [
    {
      level: 'note',
      text: 'The service cannot detect a reboot of this node',
      details: [
        "Cause: this node is a container, and the service's sandbox shows the boot ID of the host.",
        'Impact: The reboot lock is held until it expires, and the history misses crashes.',
        `Next step: mkdir -p ${directory} && printf '${dropIn}' > ${directory}/container.conf   # relaxes three sandbox settings from the next reboot on. This note remains until then`,
      ],
    },
  ];
}
