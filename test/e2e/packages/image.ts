import { spawn } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { Lab } from '../../lab/lab.ts';
import { testServing } from './serving.ts';
import { assertMatch, run, step } from './steps.ts';

const CA_CERTIFICATES = '/etc/ssl/certs/ca-certificates.crt';
/** Only the image of Node.js gets it, so that the Dockerfile must install it too. */
const INSTALL_LIBATOMIC = 'apt-get update && apt-get install --yes libatomic1';

/**
 * Builds the unchanged Dockerfile, and runs the image against a real Corosync. The two base
 * images are built locally, so that no container registry is needed.
 */
export async function testImage(): Promise<void> {
  console.log('Container image');
  const directory = mkdtempSync(join(tmpdir(), 'corosync-exporter-image-'));
  const storage = [
    '--root',
    `${directory}/storage`,
    '--runroot',
    `${directory}/run`,
    '--storage-driver',
    'overlay',
  ];
  const build = (...args: string[]) =>
    run('buildah', ...storage, 'bud', '--isolation', 'chroot', '--pull=never', ...args);
  const podman = [
    'podman',
    ...storage,
    '--cgroup-manager',
    'cgroupfs',
    '--events-backend',
    'file',
  ];
  const lab = await Lab.up({
    nodes: 1,
    configure: (text) => `${text}uidgid {\n  gid: 15405\n}\n`,
  });
  try {
    run(
      'mmdebstrap',
      '--quiet',
      '--variant=minbase',
      '--include=ca-certificates',
      'bookworm',
      `${directory}/rootfs.tar`,
    );
    const copyNode = `
      mkdir -p ${directory}/node/usr/local/bin ${directory}/node/usr/local/lib/node_modules ${directory}/node/etc/ssl/certs
      cp ${CA_CERTIFICATES} ${directory}/node/etc/ssl/certs
      cd ${directory}/node/usr/local
      cp ${process.execPath} bin/node
      cp -rL "$(npm root -g)/npm" lib/node_modules
      ln -s ../lib/node_modules/npm/bin/npm-cli.js bin/npm`;
    run('sh', '-ec', copyNode);
    const debian = 'docker.io/library/debian:bookworm-slim';
    writeFileSync(`${directory}/Debian`, 'FROM scratch\nADD rootfs.tar /\n');
    writeFileSync(
      `${directory}/Node`,
      `FROM ${debian}\nRUN ${INSTALL_LIBATOMIC}\nADD node /\nENV NODE_EXTRA_CA_CERTS=${CA_CERTIFICATES}\n`,
    );
    build('-t', debian, '-f', `${directory}/Debian`, directory);
    build(
      '--network',
      'host',
      '-t',
      'docker.io/library/node:26-bookworm-slim',
      '-f',
      `${directory}/Node`,
      directory,
    );
    build(
      '--network',
      'host',
      '--format',
      'docker',
      '-t',
      'corosync-exporter',
      resolve('.'),
    );

    const [, command = ''] =
      /docker run -d --restart=always (.*?) corosync-exporter$/ms.exec(
        readFileSync('docs/install.md', 'utf8'),
      ) ?? [];
    const { configFile } = lab.node(1);
    const manualFlags = command
      .replace('=/etc/corosync', `=${dirname(configFile)}`)
      .split(/[\s\\]+/);
    const keyFile = join(dirname(configFile), 'authkey');
    run('corosync-keygen', '-k', keyFile);
    const hostFlags = [
      '--pull=never',
      '--runtime=runc',
      '--ulimit=nofile=20000:20000',
      '--ulimit=nproc=1000:1000',
    ];
    // The helper writes an empty status when Pacemaker is not responding.
    mkdirSync(`${directory}/pacemaker`);
    writeFileSync(`${directory}/pacemaker/status.xml`, '');
    const volume = `--volume=${directory}/pacemaker:/run/corosync-exporter:ro`;
    const flags = [...manualFlags, volume, ...hostFlags, 'corosync-exporter'];
    // Runs the container in the network namespace of a node, with the shared memory of its Corosync.
    const share = [
      'unshare',
      '--mount',
      'sh',
      '-c',
      'mount --bind "$0" /dev/shm && exec "$@"',
      lab.sharedMemory,
    ];
    const node = [`--net=/run/netns/${lab.node(1).namespace}`, ...share];
    await step("the container reads the host's Corosync and the helper's files", () => {
      const metrics = run(
        'nsenter',
        ...node,
        ...podman,
        'run',
        '--rm',
        ...flags,
        '--once',
      );
      return /^corosync_up 1$/m.test(metrics) && /^pacemaker_up 0$/m.test(metrics);
    });

    await step('the demo runs in the container', () =>
      assertMatch(
        run('nsenter', ...node, ...podman, 'run', '--rm', ...flags, '--demo', '--once'),
        /^corosync_membership_members 5$/m,
      ),
    );

    const start = (args: readonly string[]) =>
      spawn(
        'nsenter',
        [...node, ...podman, 'run', '--rm', '--name=exporter', ...args],
        { stdio: 'ignore' },
      );
    const runInContainer = (script: string) =>
      run(
        'nsenter',
        ...node,
        ...podman,
        '--runtime=runc',
        'exec',
        'exporter',
        'sh',
        '-c',
        `${script} 2>&1; true`,
      );
    const mayReboot = () =>
      runInContainer('corosync-exporter may-reboot --dry-run node1');

    const withoutConfig = start(
      flags.filter((flag) => !flag.includes('/etc/corosync')),
    );
    await step(
      'without the volume, may-reboot lists corosync.conf as not checked',
      () =>
        assertMatch(mayReboot(), /^Not checked: .*unapplied changes in corosync.conf/m),
    );
    const readHistoryHeader = () =>
      /"since":\d+/.exec(runInContainer('cat /var/lib/corosync-exporter/story'))?.[0];
    await step('the container writes its history', () => !!readHistoryHeader());
    const header = readHistoryHeader();
    await testServing(lab, withoutConfig);

    const exporter = start(flags);
    await step(
      'a new container continues the history',
      () => readHistoryHeader() === header,
    );
    await step(
      'the container can neither read the key nor change the directory',
      () => {
        assertMatch(runInContainer('cat /etc/corosync/authkey'), /Permission denied/);
        assertMatch(runInContainer('touch /etc/corosync/new'), /Read-only file system/);
      },
    );
    await step('the helper can be copied from the path in the manual', () => {
      const [, path] =
        /docker cp CONTAINER:(\S+)/.exec(readFileSync('docs/install.md', 'utf8')) ?? [];
      run('nsenter', ...node, ...podman, 'cp', `exporter:${path}`, directory);
      run('test', '-x', `${directory}/pacemaker-status`);
    });
    const changed = `${readFileSync(configFile, 'utf8')}totem {\n  token: 6000\n}\n`;
    writeFileSync(`${configFile}.new`, changed);
    renameSync(`${configFile}.new`, configFile);
    await step('may-reboot refuses after corosync.conf was replaced', () =>
      assertMatch(mayReboot(), /has unapplied changes/),
    );
    await testServing(lab, exporter);
  } finally {
    await lab.down();
    rmSync(directory, { recursive: true, force: true });
  }
}
