// Prints the replies of a real Ceph to the questions of may-reboot, as JSON. Needs root.
import { LabCeph } from '../../lab/ceph.ts';
import { Lab } from '../../lab/lab.ts';
import { collectOutput } from '../../lab/processes.ts';

const COMMANDS = [
  'mgr stat',
  'quorum_status --format=json',
  'tell mon.* version',
  'mon ok-to-stop node1',
  'osd dump --format=json',
  'tell osd.* version',
  'status --format=json',
  'osd ok-to-stop 1',
  'osd ok-to-stop 1 2',
];

const lab = await Lab.up({ nodes: 3 });
try {
  const ceph = await LabCeph.up(lab);
  const replies: Record<string, object> = {};
  for (const command of COMMANDS) {
    const child = lab.spawnOutside('ceph', command.split(' '), ceph.spawnOptions);
    const { code, stdout, stderr } = await collectOutput(child);
    replies[command] = { status: code, stdout, stderr };
  }
  console.log(JSON.stringify(replies, undefined, 2));
} finally {
  await lab.down();
}
