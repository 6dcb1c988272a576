// Tests the deb and the rpm on Debian 12 and 13 with a booted systemd, the npm package, and
// the container image: npm run test:packages [-- PART...]
import { execFileSync } from 'node:child_process';
import { testAnsibleRole } from './packages/ansible-role.ts';
import { testCluster, testMixedVersions } from './packages/cluster.ts';
import { testImage } from './packages/image.ts';
import { testNpmPackage } from './packages/npm.ts';
import { RELEASES } from './packages/releases.ts';
import { testPackages } from './packages/single-node.ts';

const parts: Readonly<Record<string, () => Promise<void>>> = {
  npm: testNpmPackage,
  bothVersions: () => testMixedVersions(RELEASES.firstPackaged),
  bookworm: () => testPackages('bookworm', RELEASES.firstPackaged, 'rpm'),
  trixie: () =>
    testPackages('trixie', RELEASES['0.6.0'], 'pacemaker,pacemaker-cli-utils,rpm'),
  bookwormCluster: () => testCluster('bookworm', RELEASES['0.5.0']),
  trixieCluster: () => testCluster('trixie', RELEASES['0.6.0']),
  ansible: () => testAnsibleRole('bookworm'),
  image: testImage,
};

const selected = process.argv.slice(2);
const unknown = selected.find((name) => !Object.hasOwn(parts, name));
if (unknown)
  throw new Error(
    `Unknown part ${unknown}. Choose from ${Object.keys(parts).join(', ')}.`,
  );
execFileSync('npm', ['run', '--silent', 'package'], { stdio: 'inherit' });
for (const [name, runPart] of Object.entries(parts))
  if (selected.length === 0 || selected.includes(name)) await runPart();
