import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

/**
 * The commands that change something in Proxmox VE. Each one was accepted by ha-manager 5.2,
 * and had this `effect` in Proxmox's simulator, which does not show in which states the API
 * accepts it: for a guest in `error`, it refuses every state but `disabled`. `warning` must
 * appear near the command, wherever the exporter or a document suggests it.
 */
const verifiedCommands: Readonly<Record<string, { effect: string; warning?: RegExp }>> =
  {
    'set ID --state disabled': { effect: 'stops ID if it runs', warning: /stops/ },
    'set ID --state stopped': { effect: 'stops ID', warning: /stops/ },
    'set ID --state started': { effect: 'starts ID where its configuration is' },
    'crm-command arm-ha': {
      effect: 'applies the state changes that were configured while HA was disarmed',
      warning: /\bwork\b.*start, stop and move guests/,
    },
    'crm-command node-maintenance disable NODE': {
      effect:
        'migrates virtual machines back, and stops containers to start them there',
      warning: /containers/,
    },
    'crm-command node-maintenance enable NODE': {
      effect: 'migrates virtual machines, and stops containers to start them elsewhere',
      warning: /containers/,
    },
    'rules add node-affinity NAME --resources ID --nodes NODE --strict 1': {
      effect: 'moves ID to NODE',
      warning: /moves it/,
    },
  };

const listFiles = (directory: string): string[] =>
  readdirSync(directory, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));

const files = [
  ...['exporter/collectors/proxmox', 'config'].flatMap(listFiles),
  ...['docs', 'exporter/collectors/corosync']
    .flatMap(listFiles)
    .filter((path) => path.endsWith('.md') && !path.startsWith('docs/development/')),
];

/** Finds the ha-manager commands in a text, each with its section and what follows it. */
function findHaCommands(text: string): { command: string; around: string }[] {
  const found = text.matchAll(
    /ha-manager ((?:set|crm-command|rules add) [^`'"&;#\n]*)/g,
  );
  return Array.from(found, ({ 1: command = '', index }) => ({
    command: command
      .replace(/vm:100|\$\{id\}|\{\{ item.name \| quote \}\}/, 'ID')
      .replace(/\$\(hostname(?: -s)?\)/, 'NODE')
      .trim(),
    around: `${text.slice(0, index).split(/^## /m).at(-1)}${text.slice(index, index + 300)}`,
  }));
}

test('every suggested ha-manager command was verified, and says what it interrupts', () => {
  const seen = new Set<string>();
  for (const file of files) {
    for (const { command, around } of findHaCommands(readFileSync(file, 'utf8'))) {
      // The state is appended at run time.
      if (command.endsWith('--state')) continue;
      expect(Object.keys(verifiedCommands), file).toContain(command);
      seen.add(command);
      // The documentation describes the effects of the playbook.
      if (file.endsWith('.yml')) continue;
      const { effect, warning = /./ } = verifiedCommands[command] ?? {};
      expect(around, `${file}: ${command} ${effect}`).toMatch(warning);
    }
  }
  expect([...seen].sort()).toEqual(Object.keys(verifiedCommands).sort());
});

/** Commands whose syntax the real programs accepted, on a node without guests or a cluster. */
const acceptedCommands = [
  'pvecm delnode NAME',
  'pvecm expected VOTES',
  'pvecm nodes',
  'pvecm qdevice remove',
  'pvecm qdevice setup ADDRESS',
  'pvecm status',
  'pvesm list STORAGE --vmid 100',
  'pvesm status',
  'pvesr status',
  'qm disk move 100 scsi0 STORAGE',
  'qm reset 100',
  'qm resume 100',
  'qm set 100 --ide2 none,media=cdrom',
  'qm unlock 100',
];

test('every suggested qm, pvecm, pvesm and pvesr command has a verified syntax', () => {
  const found = new Set<string>();
  // The steps of the procedure are prose.
  for (const file of files.filter((each) => !each.endsWith('reboot-procedure.ts'))) {
    const commands = readFileSync(file, 'utf8').matchAll(
      /(?<=[`' ])(qm|pvecm|pvesm|pvesr) [a-z][^`'#,;&\n]*(?:,media=cdrom)?/g,
    );
    for (const [command] of commands)
      found.add(
        command
          .replace('${vmid}', '100')
          .replace(/ on .*/, '')
          .trim(),
      );
  }
  expect([...found].sort()).toEqual(acceptedCommands);
});
