// Installs the packages on Debian 12 and 13 with a booted systemd, and from npm, and
// builds and runs the image: npm run drill:packages [-- PART...]
// The parts are at the end of this file.
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { HistoryStore } from '../../exporter/history/store.ts';
import { Lab } from '../lab/lab.ts';

const certificates = '/etc/ssl/certs/ca-certificates.crt';

function run(command: string, ...args: string[]): string {
  const { status, stdout, stderr } = spawnSync(command, args, {
    encoding: 'utf8',
    maxBuffer: 1 << 26,
  });
  if (status !== 0)
    throw new Error(`${command} ${args.join(' ')}: ${stderr || stdout}`);
  return `${stdout}${stderr}`;
}

async function step(
  name: string,
  check: () => unknown | Promise<unknown>,
): Promise<void> {
  // What is checked needs a moment after a restart.
  for (let left = 120; ; left -= 1) {
    try {
      if ((await check()) !== false) return console.log(`  ok  ${name}`);
      throw new Error(`not so: ${name}`);
    } catch (error) {
      if (left === 0) throw error;
    }
    await sleep(500);
  }
}

/** A Debian in a folder, booted by systemd-nspawn as an unprivileged container. */
class Machine {
  readonly root = mkdtempSync(join(tmpdir(), 'corosync-exporter-debian-'));
  #nspawn: ChildProcess | undefined;
  #init = '';
  readonly #groups = ['', 'systemd/', 'unified/']
    .map((hierarchy) => `/sys/fs/cgroup/${hierarchy}`)
    .filter((folder) => existsSync(`${folder}cgroup.procs`))
    .map((folder) => folder + basename(this.root));

  /** A release of Debian with more packages, or a copy of a machine that is off. */
  constructor(suite: string | Machine, more = '') {
    if (suite instanceof Machine) {
      run('cp', '--archive', `${suite.root}/.`, this.root);
      return;
    }
    const packages = `ca-certificates,systemd,systemd-sysv,dbus,procps,curl,adduser,corosync,nodejs,libstdc++6,${more}`;
    // Without the updates, which are not complete for old releases.
    const [mirror] = run(
      'apt-get',
      'indextargets',
      '--format',
      '$(REPO_URI)',
      'Origin: Debian',
    ).split('\n');
    const flags = [
      '--quiet',
      '--variant=minbase',
      '--mode=root',
      `--include=${packages}`,
    ];
    try {
      run('mmdebstrap', ...flags, suite, this.root, `deb ${mirror} ${suite} main`);
    } catch (error) {
      rmSync(this.root, { recursive: true });
      throw error;
    }
  }

  async boot(): Promise<void> {
    const flags = ['--register=no', '--keep-unit', '--private-network', '--boot'];
    const users = ['--private-users=pick', '--private-users-ownership=map'];
    // In control groups of its own, as those of an earlier machine would belong to
    // other users.
    const enter =
      'for group; do mkdir "$group" && echo $$ >"$group/cgroup.procs"; done';
    const nspawn = `exec systemd-nspawn -D ${this.root} ${[...flags, ...users].join(' ')}`;
    this.#nspawn = spawn('sh', ['-c', `${enter}; ${nspawn}`, 'sh', ...this.#groups], {
      stdio: 'ignore',
    });
    await step('it boots', () => {
      const { pid } = this.#nspawn as ChildProcess;
      this.#init = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();
      return (
        this.sh('systemctl is-system-running || true').match(/running|degraded/) !==
        null
      );
    });
  }

  /** Runs a command in the booted machine. */
  sh(command: string): string {
    const environment = [
      'env',
      '-i',
      'PATH=/usr/sbin:/usr/bin:/sbin:/bin',
      'DEBIAN_FRONTEND=noninteractive',
    ];
    return this.#enter(
      '-m',
      '-u',
      '-i',
      '-n',
      '-p',
      '-C',
      '--',
      ...environment,
      'sh',
      '-c',
      command,
    );
  }

  /**
   * As on hosts that are hardened: Debian's hardening-runtime, the STIG profile of Red
   * Hat. The limit holds in the machine only.
   */
  forbidUserNamespaces(): void {
    this.#enter('--', 'sh', '-c', 'echo 0 > /proc/sys/user/max_user_namespaces');
  }

  /** A cable between two machines that run. They get 10.0.0.1 and 10.0.0.2. */
  connect(other: Machine): void {
    const peer = ['peer', 'name', 'eth0', 'netns', other.#init];
    run('ip', 'link', 'add', 'eth0', 'netns', this.#init, 'type', 'veth', ...peer);
    this.sh('ip address add 10.0.0.1/24 dev eth0; ip link set eth0 up');
    other.sh('ip address add 10.0.0.2/24 dev eth0; ip link set eth0 up');
  }

  #enter(...args: string[]): string {
    return run('nsenter', '-t', this.#init, '-U', '-S', '0', '-G', '0', ...args);
  }

  async shutDown(): Promise<void> {
    if (this.#nspawn?.exitCode === null) {
      const ended = once(this.#nspawn, 'exit');
      this.#nspawn.kill('SIGTERM');
      await ended;
      run('find', ...this.#groups, '-depth', '-type', 'd', '-delete');
    }
  }

  async down(): Promise<void> {
    await this.shutDown();
    rmSync(this.root, { recursive: true });
  }
}

const isUp = (machine: Machine) =>
  machine.sh('curl -s localhost:15405/metrics').includes('\ncorosync_up 1\n');

/** Commands that install a package, upgrade it and remove it. */
type Commands = Readonly<Record<'install' | 'upgrade' | 'remove', string>>;

async function upgrades(
  machine: Machine,
  { install, upgrade, remove }: Commands,
): Promise<void> {
  const pid = () => machine.sh('systemctl show --property=MainPID corosync-exporter');
  machine.sh(install);
  await step('before the upgrade it is connected', () => isUp(machine));
  const old = pid();
  machine.sh(upgrade);
  await step('the upgrade restarts it', () => isUp(machine) && pid() !== old);
  machine.sh('systemctl is-enabled corosync-exporter-pacemaker');
  machine.sh("grep 'gid: [0-9]' /etc/corosync/uidgid.d/corosync-exporter");

  machine.sh(`${remove}; ${install}`);
  const settings = '/etc/corosync-exporter/exporter.yml';
  machine.sh(
    `cp ${settings} /root; echo 'nonsense: 1' >>${settings}; systemctl restart corosync-exporter`,
  );
  await step(
    'a mistake ends it',
    () => machine.sh('systemctl is-failed corosync-exporter || true') === 'failed\n',
  );
  machine.sh(`cp /root/exporter.yml ${settings}; ${upgrade}`);
  await step('the upgrade starts it again', () => isUp(machine));

  machine.sh(`${remove}; ${install}`);
  const files = `${settings} /etc/corosync/uidgid.d/corosync-exporter`;
  machine.sh(`echo '# mine' | tee ${files}; systemctl disable --now corosync-exporter`);
  machine.sh(upgrade);
  await step(
    'the upgrade keeps the settings, the access and the disabled service',
    () => {
      const state = machine.sh(
        `cat ${files}; systemctl is-enabled corosync-exporter; systemctl is-active corosync-exporter || true`,
      );
      return state === '# mine\n# mine\ndisabled\ninactive\n';
    },
  );
  machine.sh(remove);
}

async function removal(machine: Machine, remove: string): Promise<void> {
  machine.sh(`${remove}; systemctl restart corosync`);
  const gid = machine.sh('getent group corosync-exporter').split(':')[2];
  await step('after the removal corosync starts, and does not let it in', () => {
    return !new RegExp(`^uidgid.*gid.${gid} `, 'm').test(
      machine.sh('corosync-cmapctl'),
    );
  });
}

async function debianPackage(
  suite: string,
  earlier: string,
  more: string,
): Promise<void> {
  console.log(`The packages on ${suite}`);
  const machine = new Machine(suite, more);
  try {
    copyFileSync(
      newest('corosync-exporter_*.deb'),
      join(machine.root, 'root/exporter.deb'),
    );
    copyFileSync(
      newest('corosync-exporter-*.rpm'),
      join(machine.root, 'root/exporter.rpm'),
    );
    copyFileSync(
      newest(`${release(earlier)}/corosync-exporter_*.deb`),
      join(machine.root, 'root/earlier.deb'),
    );
    await machine.boot();
    // The earlier service does not start in an unprivileged container, unless its
    // administrator has done this.
    const override = '/run/systemd/system/corosync-exporter.service.d';
    machine.sh(
      `mkdir -p ${override}; printf '[Service]\\nPrivateUsers=no\\n' > ${override}/override.conf`,
    );
    const install = 'apt-get install --yes /root/exporter.deb';
    const remove = 'apt-get remove --yes corosync-exporter';
    await upgrades(machine, {
      install: 'apt-get install --yes /root/earlier.deb',
      upgrade: install,
      remove,
    });
    machine.sh('apt-get purge --yes corosync-exporter');
    await step(
      'nothing is left in /etc',
      () => machine.sh('find /etc -name "corosync-exporter*"') === '',
    );

    machine.sh(`rm -r ${override}`);
    machine.forbidUserNamespaces();
    // As when a dependency was missing at first.
    machine.sh(
      'dpkg --unpack /root/exporter.deb; dpkg --unpack /root/exporter.deb; dpkg --configure corosync-exporter',
    );
    await step('without user namespaces it is connected', () => isUp(machine));
    const pacemaker = more.includes('pacemaker');
    await step(
      pacemaker ? 'Pacemaker answers' : 'the service for Pacemaker is idle',
      () => {
        const answers = machine
          .sh('curl -s localhost:15405/metrics')
          .includes('\npacemaker_up 1\n');
        const service = machine
          .sh('systemctl is-active corosync-exporter-pacemaker || true')
          .trim();
        return answers === pacemaker && service === (pacemaker ? 'active' : 'inactive');
      },
    );
    await step('the doctor agrees', () =>
      machine.sh('corosync-exporter doctor').includes('can work on this node'),
    );
    await step(
      'corosync was not reloaded',
      () => !machine.sh('journalctl -u corosync').includes('reload requested'),
    );
    machine.sh('systemctl restart corosync');
    await step('after a restart of corosync it is connected again', () =>
      isUp(machine),
    );
    machine.sh('systemctl kill -s KILL corosync-exporter');
    await step('after a crash systemd starts it again', () => isUp(machine));
    await step('it remembers that corosync was away', () => {
      return machine
        .sh('cat /var/lib/corosync-exporter/story')
        .includes('"kind":"down"');
    });
    await step('without Proxmox VE, its service stays away', () => {
      return (
        machine.sh('systemctl is-active corosync-exporter-proxmox || true') ===
        'inactive\n'
      );
    });
    machine.sh(
      'echo "nonsense: 1" >> /etc/corosync-exporter/exporter.yml; systemctl restart corosync-exporter; sleep 3',
    );
    await step('a mistake in the configuration is not tried again', () => {
      const { groups } =
        /NRestarts=(?<restarts>\d+).*ExecMainStatus=(?<status>\d+)/s.exec(
          machine.sh('systemctl show corosync-exporter -p NRestarts -p ExecMainStatus'),
        ) as RegExpExecArray;
      return (
        groups?.status === '2' &&
        machine.sh('systemctl is-active corosync-exporter || true').includes('failed')
      );
    });
    await removal(machine, remove);
    machine.sh('apt-get purge --yes corosync-exporter');

    if (!more.includes('rpm')) return;
    // The same systemd and corosync, so only the dependencies are not tried.
    const rpm = 'rpm --nodeps --install /root/exporter.rpm';
    await upgrades(machine, {
      install: rpm,
      upgrade: 'rpm --nodeps --upgrade --replacepkgs /root/exporter.rpm',
      remove: 'rpm --erase corosync-exporter',
    });
    machine.sh(rpm);
    await step('as an rpm it is connected', () => isUp(machine));
    await step(
      'rpm finds all files unchanged',
      () => machine.sh('rpm --verify --nodeps corosync-exporter') === '',
    );
    await removal(machine, 'rpm --erase corosync-exporter');
  } finally {
    await machine.down();
  }
}

/** Two nodes with Pacemaker go from the last release to this one, one after the other. */
async function cluster(suite: string): Promise<void> {
  console.log(`A cluster on ${suite}`);
  const earlier = newest(`${release(last)}/corosync-exporter_*.deb`);
  const one = new Machine(suite, 'pacemaker,pacemaker-cli-utils,iproute2');
  copyFileSync(earlier, join(one.root, 'root/earlier.deb'));
  copyFileSync(newest('corosync-exporter_*.deb'), join(one.root, 'root/exporter.deb'));
  writeFileSync(join(one.root, 'etc/corosync/corosync.conf'), twoNodes);
  run('systemctl', `--root=${one.root}`, 'disable', 'corosync', 'pacemaker');
  const two = new Machine(one);
  try {
    for (const node of [one, two]) await node.boot();
    one.connect(two);
    for (const node of [one, two])
      node.sh('systemctl start pacemaker; apt-get install --yes /root/earlier.deb');
    await runService(one);
    await rollingUpgrade(one, two);
    await commands(one, two);
    await goodbyes(one, two);
  } finally {
    for (const node of [one, two]) await node.down();
  }
}

const twoNodes = `totem {
  version: 2
  cluster_name: lab
}
quorum {
  provider: corosync_votequorum
  two_node: 1
}
logging {
  to_syslog: yes
}
nodelist {
${[1, 2].map((id) => `  node {\n    nodeid: ${id}\n    name: node${id}\n    ring0_addr: 10.0.0.${id}\n  }`).join('\n')}
}
`;

const get = (machine: Machine, path: string): string =>
  machine.sh(`curl -s localhost:15405${path}`);

/** Throws what a text is, if it does not match. */
function matches(text: string, expected: RegExp): void {
  if (!expected.test(text)) throw new Error(`not ${expected}: ${text}`);
}

function knowsBoth(machine: Machine): boolean {
  const { views, pacemakerUp } = JSON.parse(get(machine, '/api/v1/state'));
  return Boolean(views[1]?.quorate && views[2]?.quorate && pacemakerUp);
}

const storyOn = (machine: Machine): string =>
  get(machine, '/').split('What happened')[1] ?? '';

async function rollingUpgrade(one: Machine, two: Machine): Promise<void> {
  const haveMet = () => knowsBoth(one) && knowsBoth(two);
  await step('the earlier exporters know each other', haveMet);
  two.sh('systemctl stop pacemaker; systemctl kill --signal=KILL corosync');
  await step('they see a node go', () => matches(storyOn(one), /node2 vanished/));
  two.sh('systemctl start pacemaker');
  await step('they see it come back', haveMet);
  const incident = /node2 (vanished|was away).*joined/s;
  await step('they tell it', () => matches(storyOn(one), incident));

  one.sh('apt-get install --yes /root/exporter.deb');
  await step('both versions know each other', haveMet);
  await step('the new one tells the old story', () => matches(storyOn(one), incident));
  await step('and knows that the service on either node would run again', () =>
    matches(get(one, '/'), /<b>web<.*would run again/s),
  );
  two.sh('apt-get install --yes /root/exporter.deb');
  await step('the new exporters know each other', haveMet);
  for (const node of [one, two])
    await step('the story is still there', () => matches(storyOn(node), incident));
}

/** They need the sockets of the exporter and of pacemaker-status, in their sandboxes. */
async function commands(one: Machine, two: Machine): Promise<void> {
  const ask = (machine: Machine, command: string): string =>
    machine.sh(`${command}; echo "status $?"`);
  // Only the service remembers that.
  for (const user of ['root', 'corosync-exporter'])
    await step(`check as ${user} asks the service`, () =>
      matches(
        ask(one, `runuser -u ${user} -- corosync-exporter check`),
        /^WARNING - node2 vanished.*status 1/s,
      ),
    );

  const mayReboot = (machine: Machine) => ask(machine, 'corosync-exporter may-reboot');
  await step('one node may reboot', () =>
    matches(mayReboot(two), /can do without node2.*status 0/s),
  );
  await step('the other one has to wait', () =>
    matches(mayReboot(one), /node2 is about to reboot.*status 1/s),
  );
  one.sh('systemctl kill --signal=STOP corosync-exporter-pacemaker');
  await step('a yes needs a new answer of pacemaker-status', () =>
    matches(mayReboot(two), /Pacemaker does not answer in time.*status 1/s),
  );
  one.sh('systemctl kill --signal=CONT corosync-exporter-pacemaker');
}

/** At SIGTERM, the exporter asks systemd whether the whole node goes down. */
async function goodbyes(one: Machine, two: Machine): Promise<void> {
  const file = join(two.root, 'var/lib/corosync-exporter/story');
  const hasEnded = () => new HistoryStore(readFileSync(file, 'utf8')).own.at(-1)?.ended;
  two.sh('systemctl stop corosync-exporter');
  await step('it notes that its node stays', () => hasEnded() === false);
  two.sh('systemctl start corosync-exporter');
  await step('it is back', () => knowsBoth(one) && knowsBoth(two));
  await two.shutDown();
  await step('it notes that its node goes down', () => hasEnded() === true);
  await step('the other node tells it', () =>
    matches(storyOn(one), /node2 was stopped/),
  );
}

async function runService(machine: Machine): Promise<void> {
  const operations =
    '<operations><op id="check" name="monitor" interval="2s"/></operations>';
  const web = `<primitive id="web" class="ocf" provider="pacemaker" type="Dummy">${operations}</primitive>`;
  await step('it runs a service', () => {
    machine.sh('crm_attribute --name stonith-enabled --update false');
    machine.sh(
      `cibadmin --modify --allow-create --scope resources --xml-text '${web}'`,
    );
    return machine.sh('crm_mon --one-shot').includes('Started');
  });
}

/** Exporters of both versions report to each other. */
async function bothVersions(): Promise<void> {
  console.log('An earlier exporter beside this one');
  const lab = await Lab.up({ nodes: 2 });
  try {
    const programs = [
      `${release(first)}/dist/exporter/main.js`,
      resolve('dist/exporter/main.js'),
    ];
    for (const [index, program] of programs.entries())
      lab.spawn(index + 1, program, [], { stdio: 'ignore' });
    for (const { nodeid } of lab.nodes) {
      await step(`node ${nodeid} knows what both see`, async () => {
        const { stdout } = await lab.exec(nodeid, 'curl', [
          '-s',
          'localhost:15405/api/v1/state',
        ]);
        const { views } = JSON.parse(stdout);
        return views[1]?.quorate && views[2]?.quorate;
      });
    }
  } finally {
    await lab.down();
  }
}

/** From git and from the file that npm pack writes, outside the checkout. */
async function npm(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'corosync-exporter-npm-'));
  try {
    const file = run('npm', 'pack', '--silent', '--pack-destination', folder)
      .trim()
      .split('\n')
      .at(-1);
    for (const source of [`${folder}/${file}`, `git+file://${resolve('.')}`]) {
      console.log(`npm install ${source}`);
      run('npm', 'install', '--silent', '--prefix', folder, source);
      const program = `${folder}/node_modules/.bin/corosync-exporter`;
      await step('the demo runs', () =>
        run(program, '--demo', '--once').includes('\ncorosync_up 1\n'),
      );
      writeFileSync(
        `${folder}/use.mjs`,
        "import { Quorum } from 'corosync-exporter'; console.log(typeof Quorum.connect);",
      );
      await step(
        'the library can be imported',
        () => run('node', `${folder}/use.mjs`) === 'function\n',
      );
      run('npm', 'uninstall', '--silent', '--prefix', folder, 'corosync-exporter');
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/**
 * Builds the Dockerfile as it is, on stand-ins for its two base images, which no
 * registry here has.
 */
async function image(): Promise<void> {
  console.log('The image');
  const folder = mkdtempSync(join(tmpdir(), 'corosync-exporter-image-'));
  const storage = [
    '--root',
    `${folder}/storage`,
    '--runroot',
    `${folder}/run`,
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
      `${folder}/rootfs.tar`,
    );
    const copyNode = `
      mkdir -p ${folder}/node/usr/local/bin ${folder}/node/usr/local/lib/node_modules ${folder}/node/etc/ssl/certs
      cp ${certificates} ${folder}/node/etc/ssl/certs
      cd ${folder}/node/usr/local
      cp ${process.execPath} bin/node
      cp -rL "$(npm root -g)/npm" lib/node_modules
      ln -s ../lib/node_modules/npm/bin/npm-cli.js bin/npm`;
    run('sh', '-ec', copyNode);
    const debian = 'docker.io/library/debian:bookworm-slim';
    writeFileSync(`${folder}/Debian`, 'FROM scratch\nADD rootfs.tar /\n');
    writeFileSync(
      `${folder}/Node`,
      `FROM ${debian}\nADD node /\nENV NODE_EXTRA_CA_CERTS=${certificates}\n`,
    );
    build('-t', debian, '-f', `${folder}/Debian`, folder);
    build(
      '-t',
      'docker.io/library/node:24-bookworm-slim',
      '-f',
      `${folder}/Node`,
      folder,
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

    const locked = [
      '--read-only',
      '--cap-drop=ALL',
      '--security-opt=no-new-privileges',
    ];
    const here = [
      '--pull=never',
      '--runtime=runc',
      '--ulimit=nofile=20000:20000',
      '--ulimit=nproc=1000:1000',
    ];
    // Empty, as when Pacemaker does not answer.
    mkdirSync(`${folder}/pacemaker`);
    writeFileSync(`${folder}/pacemaker/status.xml`, '');
    const volume = `--volume=${folder}/pacemaker:/run/corosync-exporter:ro`;
    const flags = [
      '--network=host',
      '--ipc=host',
      volume,
      ...locked,
      ...here,
      'corosync-exporter',
    ];
    // In the network of a node, and with the shared memory of its corosync.
    const share = [
      'unshare',
      '--mount',
      'sh',
      '-c',
      'mount --bind "$0" /dev/shm && exec "$@"',
      lab.sharedMemory,
    ];
    const node = [`--net=/run/netns/${lab.node(1).namespace}`, ...share];
    await step("it reads the host's Corosync, and the answers of its Pacemaker", () => {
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
  } finally {
    await lab.down();
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * The first version with a package, and the last one. Their administrators upgrade to
 * this one.
 */
const [first, last] = ['51881ca', '8864284'] as const;
const releases = mkdtempSync(join(tmpdir(), 'corosync-exporter-releases-'));
const newest = (files: string) =>
  run('sh', '-c', `ls -t ${files}`).split('\n')[0] as string;

/** The folder with an earlier version and its packages, built when it is needed. */
function release(commit: string): string {
  const folder = `${releases}/${commit}`;
  if (existsSync(folder)) return folder;
  run('sh', '-c', `mkdir ${folder} && git archive ${commit} | tar -x -C ${folder}`);
  const build = 'npm ci --silent --ignore-scripts && npm run build && npm run package';
  run('sh', '-c', `cd ${folder} && ${build}`);
  return folder;
}

const parts = {
  npm,
  bothVersions,
  bookworm: () => debianPackage('bookworm', first, 'rpm'),
  trixie: () => debianPackage('trixie', last, 'pacemaker,pacemaker-cli-utils,rpm'),
  bookwormCluster: () => cluster('bookworm'),
  trixieCluster: () => cluster('trixie'),
  image,
};
const wanted = process.argv.slice(2);
try {
  const unknown = wanted.find((name) => !(name in parts));
  if (unknown) throw new Error(`No part ${unknown}. There are ${Object.keys(parts)}.`);
  execFileSync('npm', ['run', '--silent', 'package'], { stdio: 'inherit' });
  for (const [name, part] of Object.entries(parts))
    if (wanted.length === 0 || wanted.includes(name)) await part();
} finally {
  rmSync(releases, { recursive: true });
}
