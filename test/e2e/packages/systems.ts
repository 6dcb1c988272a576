import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from './steps.ts';

/** The code name of Debian 12 or Debian 13. */
export type Suite = 'bookworm' | 'trixie';

/** A selection of packages. A minimal system has neither Pacemaker nor Python. */
export type Variant = 'minimal' | 'full' | 'pcs' | 'qdevice';

const MINIMAL =
  'ca-certificates,systemd,systemd-sysv,dbus,procps,curl,adduser,corosync,nodejs,libatomic1,libstdc++6';
const PACKAGES: Readonly<Record<Variant, string>> = {
  minimal: MINIMAL,
  pcs: `${MINIMAL},pacemaker,pacemaker-cli-utils,iproute2,pcs`,
  qdevice: `${MINIMAL},pacemaker,pacemaker-cli-utils,iproute2,corosync-qdevice,corosync-qnetd,sbd,dlm-controld`,
  full: `${MINIMAL},pacemaker,pacemaker-cli-utils,iproute2,prometheus,ansible-core,python3-apt,rpm,dnf,zypper,createrepo-c`,
};

/**
 * Holds the Debian systems and the builds of earlier releases. It is deleted at exit, unless
 * the environment variable PACKAGES_CACHE names it.
 */
const cacheDirectory = process.env.PACKAGES_CACHE ?? createTemporaryCache();

function createTemporaryCache(): string {
  const directory = mkdtempSync(join(tmpdir(), 'corosync-exporter-cache-'));
  process.on('exit', () => rmSync(directory, { recursive: true }));
  return directory;
}

/** Returns a directory in the cache. If it is missing, `fill` creates its content first. */
export function cache(name: string, fill: (directory: string) => void): string {
  const directory = join(cacheDirectory, name);
  if (existsSync(directory)) return directory;
  // An interrupted run must not leave an entry that looks complete.
  const partial = `${directory}.partial`;
  rmSync(partial, { recursive: true, force: true });
  mkdirSync(partial, { recursive: true });
  fill(partial);
  renameSync(partial, directory);
  return directory;
}

/** Returns the path of a .deb with a supported Node.js, which replaces that of Debian. */
export function buildNodejsPackage(): string {
  const directory = cache(`nodejs-${process.versions.node}`, (target) =>
    run('bash', 'test/e2e/packages/nodejs-deb', join(target, 'nodejs.deb')),
  );
  return join(directory, 'nodejs.deb');
}

/** Installs a Debian system on first use, and returns its root directory. Boot only copies. */
export function installSystem(suite: Suite, variant: Variant): string {
  return cache(`${suite}-${variant}`, (root) => {
    // Uses only the main archive, because the update archives of old releases are incomplete.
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
      `--include=${PACKAGES[variant]}`,
    ];
    run('mmdebstrap', ...flags, suite, root, `deb ${mirror} ${suite} main`);
    if (variant === 'full') run('systemctl', `--root=${root}`, 'disable', 'prometheus');
  });
}
