import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

// Commands for Proxmox VE that change something. Its own ha-manager (5.2) understood
// each one, and its own simulator did this. `says`: what has to stand near the command,
// wherever the exporter or a document has it.

const tried: Readonly<Record<string, { did: string; says?: RegExp }>> = {
  'set ID --state disabled': { did: 'stops ID if it runs', says: /stops/ },
  'set ID --state stopped': { did: 'stops ID', says: /stops/ },
  'set ID --state ignored': { did: 'forgets ID, which goes on as it is' },
  'set ID --state started': { did: 'starts ID where its configuration is' },
  'crm-command arm-ha': {
    did: 'starts and stops what somebody has configured meanwhile',
    says: /start, stop and move guests/,
  },
  'crm-command node-maintenance disable NODE': {
    did: 'migrates virtual machines back, and stops containers to start them there',
    says: /containers/,
  },
  'crm-command node-maintenance enable NODE': {
    did: 'migrates virtual machines, and stops containers to start them elsewhere',
    says: /containers/,
  },
  'rules add node-affinity NAME --resources ID --nodes NODE --strict 1': {
    did: 'moves ID to NODE',
    says: /moves it/,
  },
};

const files = ['exporter/collectors/proxmox', 'docs', 'config'].flatMap((folder) =>
  readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ name }) => join(folder, name)),
);

/** The commands in a text, each with its section or the lines around it. */
function commandsIn(text: string): { command: string; around: string }[] {
  const found = text.matchAll(
    /ha-manager ((?:set|crm-command|rules add) [^`'"&;#\n]*)/g,
  );
  return Array.from(found, ({ 1: command = '', index }) => ({
    command: command
      .replace(/vm:100|\$\{id\}/, 'ID')
      .replace(/\$\{other\.name\}|\$\(hostname\)/, 'NODE')
      .trim(),
    around: `${text.slice(0, index).split(/^## /m).at(-1)}${text.slice(index, index + 300)}`,
  }));
}

test('each command was tried, and says what it interrupts', () => {
  const seen = new Set<string>();
  for (const file of files) {
    for (const { command, around } of commandsIn(readFileSync(file, 'utf8'))) {
      // The exporter puts the state behind it.
      if (command.endsWith('--state')) continue;
      expect(Object.keys(tried), file).toContain(command);
      seen.add(command);
      // docs/updates.md describes the playbook.
      if (file.endsWith('.yml')) continue;
      const { did, says = /./ } = tried[command] ?? {};
      expect(around, `${file}: ${command} ${did}`).toMatch(says);
    }
  }
  expect([...seen].sort()).toEqual(Object.keys(tried).sort());
});

/** Without a guest or a cluster, each of its programs understood these. */
const understood = [
  'pvecm delnode NAME',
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
];

test('the other programs of Proxmox VE understand their commands', () => {
  const found = new Set<string>();
  for (const file of files) {
    const commands = readFileSync(file, 'utf8').matchAll(
      /(?<=[`' ])(qm|pvecm|pvesm|pvesr) [a-z][^`'#,;&\n]*(?:,media=cdrom)?/g,
    );
    for (const [command] of commands)
      found.add(
        command
          .replace('${vm}', '100')
          .replace(/ on .*/, '')
          .trim(),
      );
  }
  expect([...found].sort()).toEqual(understood);
});
