import { deepStrictEqual } from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Lab } from '../../lab/lab.ts';
import { findDeadLinks } from '../../support/links.ts';
import { LINK_FOR_DEVELOPERS } from '../../support/manual.ts';
import { testServing } from './serving.ts';
import { run, step } from './steps.ts';

/** Installs the npm package outside the checkout, from the npm tarball and from git. */
export async function testNpmPackage(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'corosync-exporter-npm-'));
  const lab = await Lab.up({ nodes: 1 });
  try {
    const file = run('npm', 'pack', '--silent', '--pack-destination', directory)
      .trim()
      .split('\n')
      .at(-1);
    for (const source of [`${directory}/${file}`, `git+file://${resolve('.')}`]) {
      console.log(`npm install ${source}`);
      run(
        'npm',
        'install',
        '--silent',
        '--allow-git=all',
        '--prefix',
        directory,
        source,
      );
      await testProgram(lab, `${directory}/node_modules/.bin/corosync-exporter`);
      writeFileSync(
        `${directory}/use.mjs`,
        "import { Quorum } from 'corosync-exporter'; console.log(typeof Quorum.connect);",
      );
      await step(
        'the library can be imported',
        () => run('node', `${directory}/use.mjs`) === 'function\n',
      );
      run('npm', 'uninstall', '--silent', '--prefix', directory, 'corosync-exporter');
    }
    await testGlobalInstallation(lab, directory);
  } finally {
    await lab.down();
    rmSync(directory, { recursive: true });
  }
}

/** Runs an installed exporter in the root directory, where it finds no file of the checkout. */
async function testProgram(lab: Lab, program: string): Promise<void> {
  await step('the demo runs', () =>
    run('env', '--chdir=/', program, '--demo', '--once').includes('\ncorosync_up 1\n'),
  );
  await testServing(lab, lab.spawn(1, program, [], { cwd: '/', stdio: 'ignore' }));
}

/** Runs the command of the installation guide, with this checkout as the git repository. */
async function testGlobalInstallation(lab: Lab, directory: string): Promise<void> {
  const [documented = 'false'] =
    /(?<=^ {4})npm install --global .*/m.exec(
      readFileSync('docs/install.md', 'utf8'),
    ) ?? [];
  const command = documented.replace('REPOSITORY', `file://${resolve('.')}`);
  console.log(command);
  run(
    'sh',
    '-c',
    `cd ${directory} && export npm_config_prefix=${directory}/global && ${command}`,
  );
  await testProgram(lab, `${directory}/global/bin/corosync-exporter`);
  const installed = `${directory}/global/lib/node_modules/corosync-exporter`;
  await step('the installed manual has no dead links', () =>
    deepStrictEqual(findDeadLinks(installed), [`${installed}/${LINK_FOR_DEVELOPERS}`]),
  );
  const files = [
    ...['pacemaker', 'proxmox', 'drbd'].map((name) => `dist/helpers/${name}-status`),
    'config/corosync-exporter.service',
    'dashboards/corosync-cluster.json',
    'ansible/install.yml',
  ];
  await step(
    'the package has the helpers, units, dashboards and the Ansible role',
    () =>
      files.every((file) =>
        existsSync(`${directory}/global/lib/node_modules/corosync-exporter/${file}`),
      ),
  );
}
