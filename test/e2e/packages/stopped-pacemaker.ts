import { ok } from 'node:assert/strict';
import { pollUntil } from '../../lab/processes.ts';
import { Machine } from './machine.ts';
import { findPackage } from './releases.ts';
import { assertMatch, step } from './steps.ts';
import type { Suite } from './systems.ts';

/** Stops Pacemaker beside the packaged helper, which must read the CIB from inside its sandbox. */
export async function testStoppedPacemaker(suite: Suite): Promise<void> {
  console.log(`A stopped Pacemaker on ${suite}`);
  const machine = new Machine(suite, 'full');
  const isServiceRunning = (): boolean =>
    machine.sh('ls /run').includes('Dummy-web.state');
  const hasAlert = (state = ''): boolean =>
    machine.get('/metrics').includes(`check="PacemakerNotRunning",state="${state}`);
  try {
    machine.copy(findPackage('deb'), '/root/exporter.deb');
    await machine.boot();
    machine.sh('apt-get install --yes /root/exporter.deb');
    await step('Pacemaker accepts a service', () =>
      machine.sh(`crm_attribute --name stonith-enabled --update false &&
        cibadmin --create --scope resources --xml-text '<primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/>'`),
    );
    await step('the service runs', isServiceRunning);

    // Each write makes a backup of the previous version.
    machine.sh('crm_attribute --name batch-limit --update 10');
    machine.sh('systemctl stop pacemaker');
    await step('the service has stopped', () => !isServiceRunning());
    ok(await pollUntil(() => hasAlert('firing'), 160_000, 5_000), 'No alert has fired');
    await step('check is critical, and the helper has read the CIB', () =>
      assertMatch(
        machine.sh('corosync-exporter check || true'),
        /^CRITICAL .*PacemakerNotRunning.*has enabled resources/s,
      ),
    );

    machine.sh('rm /var/lib/pacemaker/cib/cib.xml*');
    const hasEnded = await pollUntil(() => !hasAlert('firing'), 30_000, 5_000);
    ok(!hasEnded, 'The alert has ended, although Pacemaker would load a backup');

    machine.sh('systemctl start pacemaker');
    await step('the check passes again', () => isServiceRunning() && !hasAlert());
  } finally {
    await machine.destroy();
  }
}
