import { spawnSync } from 'node:child_process';
import { exitImmediately } from '../../src/libc.ts';
import type { Config } from '../config/config.ts';
import { ConfigError } from '../config/config-error.ts';
import { describeAccess, readWebConfig } from '../config/web-config.ts';
import { listProblems } from '../health/evaluate.ts';
import { groupIntoMessages } from '../health/messages.ts';
import { type CorosyncOutage, outages } from '../model/event.ts';
import { needsAction } from '../model/problem.ts';
import { createMonitor } from './create-monitor.ts';

const ACCOUNT = 'corosync-exporter';

/** The steps are what to type. */
type Finding = readonly [
  level: 'ok' | 'note' | 'FAIL',
  text: string,
  ...steps: readonly string[],
];

/**
 * Tries what the exporter needs on this node, and prints what is wrong and what to
 * type. Exits with status 1 if something is.
 */
export async function doctor(config: Config): Promise<never> {
  const findings = [identity(), ...(await corosync(config)), await web(config)];
  for (const [level, text, ...steps] of findings) {
    console.log(`${level.padEnd(4)}  ${text}`);
    for (const step of steps.filter(Boolean)) console.log(`        ${step}`);
  }
  const healthy = findings.every(([level]) => level !== 'FAIL');
  console.log(
    healthy
      ? '\nThe exporter can work on this node.'
      : '\nFix the lines marked FAIL, then run corosync-exporter doctor again.',
  );
  return exitImmediately(healthy ? 0 : 1);
}

/**
 * Corosync always lets root in. So root starts the doctor again as the user of the
 * service, if there is one.
 */
function identity(): Finding {
  const account = spawnSync('id', ['-g', ACCOUNT], { encoding: 'utf8' });
  if (process.getuid?.() !== 0) {
    // Its steps would let in the wrong group, instead of the right one.
    if (account.status === 0 && Number(account.stdout) !== gid) {
      throw new ConfigError(
        'run the doctor as root: it then checks as the user of the service',
      );
    }
    return ['ok', `User ${process.getuid?.()}, group ${gid}`];
  }
  if (account.status !== 0)
    return [
      'note',
      `There is no user ${ACCOUNT}. Checking as root, which Corosync always lets in`,
    ];
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const { status } = spawnSync('runuser', ['-u', ACCOUNT, '--', ...command], {
    stdio: 'inherit',
  });
  return exitImmediately(status ?? 1);
}

async function corosync(config: Config): Promise<readonly Finding[]> {
  const cluster = await createMonitor(config, false, { join: false });
  const state = await cluster.read();
  const errors = Object.values(state.services).flatMap(({ callErrors }) =>
    Object.entries(callErrors).flatMap(([call, codes]) =>
      Object.keys(codes).map((code) => `${call} returned ${code}`),
    ),
  );
  if (state.problem !== undefined) {
    const steps = [
      ...remedies[state.problem],
      ...errors.map((message) => `# ${message}`),
    ];
    return [['FAIL', outages[state.problem].title, ...steps]];
  }
  // Corosync 2 has no statistics.
  const unexpected = errors.filter(
    (message) => !message.endsWith('CS_ERR_NOT_SUPPORTED'),
  );
  const { pacemaker, proxmox, drbd } = state;
  const answers = {
    Corosync: state,
    Pacemaker: pacemaker,
    'Proxmox VE': proxmox,
    DRBD: drbd,
  };
  return [
    ...Object.entries(answers).flatMap(([name, answer]) =>
      typeof answer === 'string' ? [] : [['ok', `${name} answers`] as const],
    ),
    ...groupIntoMessages(listProblems(state).filter(needsAction)).map(
      ({ text, command }) => ['note', text, command] as const,
    ),
    ...unexpected.map((text) => ['FAIL', text] as const),
  ];
}

const gid = process.getgid?.();
const accessFile = `/etc/corosync/uidgid.d/${ACCOUNT}`;
const remedies: Record<CorosyncOutage, readonly string[]> = {
  refused: [
    `corosync-cmapctl -s uidgid.gid.${gid} u8 1   # until Corosync restarts`,
    ...(spawnSync('grep', ['-qw', `${gid}`, accessFile]).status === 0
      ? []
      : [
          `mkdir -p /etc/corosync/uidgid.d; printf 'uidgid {\\n  gid: ${gid}\\n}\\n' > ${accessFile}   # after that`,
        ]),
  ],
  frozen: [
    'uptime; free -m   # overloaded?',
    'systemctl kill --signal=KILL corosync   # if nothing else helps: other nodes might fence this one. Then start it again',
  ],
  isolated: ['# In a container, use --ipc=host.'],
  full: ['df -h /dev/shm   # the exporter needs 16 MiB'],
  stopped: ['systemctl status corosync   # in a container, use --network=host'],
};

async function web(config: Config): Promise<Finding> {
  // Where the service starts.
  process.chdir('/');
  try {
    return ['ok', describeAccess(await readWebConfig(config['web.config.file']))];
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return ['FAIL', error.message];
  }
}
