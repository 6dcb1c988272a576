// Tests the deb and the rpm on Debian 12 and 13 with a booted systemd, the npm package, and
// the container image: npm run test:packages [-- PART...]
// With PACKAGES_CACHE=DIRECTORY, the next run reuses the Debian systems and the earlier releases.
import { execFileSync } from 'node:child_process';
import { testAddressChange } from './packages/address-change.ts';
import { testAnsibleRole } from './packages/ansible-role.ts';
import { testBugReport } from './packages/bug-report.ts';
import { testChangingCluster } from './packages/changing-cluster.ts';
import { testDeb } from './packages/deb.ts';
import { testHelperRestarts } from './packages/helper-restarts.ts';
import { testImage } from './packages/image.ts';
import { testMixedVersions } from './packages/mixed-versions.ts';
import { testNpmPackage } from './packages/npm.ts';
import { testRollingUpgrade } from './packages/rolling-upgrade.ts';
import { testRpm } from './packages/rpm.ts';
import { testRunbooks } from './packages/runbooks.ts';
import { testStoppedPacemaker } from './packages/stopped-pacemaker.ts';
import { testWatchdog } from './packages/watchdog.ts';

const parts: Readonly<Record<string, () => Promise<void>>> = {
  npm: testNpmPackage,
  'mixed-versions': () => testMixedVersions('firstPackaged'),
  'deb-bookworm': () => testDeb('bookworm', 'minimal', 'firstPackaged'),
  'deb-trixie': () => testDeb('trixie', 'full', '0.6.0'),
  'dnf-bookworm': () => testRpm('bookworm', 'dnf'),
  'dnf-trixie': () => testRpm('trixie', 'dnf'),
  'zypper-bookworm': () => testRpm('bookworm', 'zypper'),
  'zypper-trixie': () => testRpm('trixie', 'zypper'),
  'upgrade-0.5.0-bookworm': () => testRollingUpgrade('bookworm', '0.5.0'),
  'upgrade-0.5.0-trixie': () => testRollingUpgrade('trixie', '0.5.0'),
  'upgrade-0.6.0-bookworm': () => testRollingUpgrade('bookworm', '0.6.0'),
  'upgrade-0.6.0-trixie': () => testRollingUpgrade('trixie', '0.6.0'),
  'upgrade-0.7.0-bookworm': () => testRollingUpgrade('bookworm', '0.7.0'),
  'upgrade-0.7.0-trixie': () => testRollingUpgrade('trixie', '0.7.0'),
  'upgrade-0.8.0-bookworm': () => testRollingUpgrade('bookworm', '0.8.0'),
  'upgrade-0.8.0-trixie': () => testRollingUpgrade('trixie', '0.8.0'),
  'upgrade-0.9.0-bookworm': () => testRollingUpgrade('bookworm', '0.9.0'),
  'upgrade-0.9.0-trixie': () => testRollingUpgrade('trixie', '0.9.0'),
  'upgrade-1.0.0-bookworm': () => testRollingUpgrade('bookworm', '1.0.0'),
  'upgrade-1.0.0-trixie': () => testRollingUpgrade('trixie', '1.0.0'),
  'upgrade-1.0.1-bookworm': () => testRollingUpgrade('bookworm', '1.0.1'),
  'upgrade-1.0.1-trixie': () => testRollingUpgrade('trixie', '1.0.1'),
  'upgrade-1.0.2-bookworm': () => testRollingUpgrade('bookworm', '1.0.2'),
  'upgrade-1.0.2-trixie': () => testRollingUpgrade('trixie', '1.0.2'),
  'upgrade-1.1.0-bookworm': () => testRollingUpgrade('bookworm', '1.1.0'),
  'upgrade-1.1.0-trixie': () => testRollingUpgrade('trixie', '1.1.0'),
  'upgrade-1.2.0-bookworm': () => testRollingUpgrade('bookworm', '1.2.0'),
  'upgrade-1.2.0-trixie': () => testRollingUpgrade('trixie', '1.2.0'),
  'upgrade-1.2.1-bookworm': () => testRollingUpgrade('bookworm', '1.2.1'),
  'upgrade-1.2.1-trixie': () => testRollingUpgrade('trixie', '1.2.1'),
  'upgrade-1.2.2-bookworm': () => testRollingUpgrade('bookworm', '1.2.2'),
  'upgrade-1.2.2-trixie': () => testRollingUpgrade('trixie', '1.2.2'),
  'changing-cluster': testChangingCluster,
  'bug-report': testBugReport,
  runbooks: testRunbooks,
  'address-change': testAddressChange,
  watchdog: () => testWatchdog('bookworm'),
  ansible: () => testAnsibleRole('bookworm'),
  'helpers-bookworm': () => testHelperRestarts('bookworm'),
  'helpers-trixie': () => testHelperRestarts('trixie'),
  'stopped-pacemaker-bookworm': () => testStoppedPacemaker('bookworm'),
  'stopped-pacemaker-trixie': () => testStoppedPacemaker('trixie'),
  image: testImage,
};

const selected = process.argv.slice(2);
const unknown = selected.find((name) => !Object.hasOwn(parts, name));
if (unknown)
  throw new Error(
    `Unknown part ${unknown}. Choose from ${Object.keys(parts).join(', ')}.`,
  );
execFileSync('npm', ['run', '--silent', 'package'], { stdio: 'inherit' });
for (const [name, runPart] of Object.entries(parts)) {
  if (selected.length > 0 && !selected.includes(name)) continue;
  const startedAtMs = Date.now();
  await runPart();
  console.log(`Passed ${name} in ${Math.round((Date.now() - startedAtMs) / 1000)} s`);
}
