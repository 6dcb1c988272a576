import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Outlook } from '../../../exporter/collectors/proxmox/failover-context.ts';
import { ProxmoxReader } from '../../../exporter/collectors/proxmox/reader.ts';
import { managerOf } from '../../../exporter/collectors/proxmox/services.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import { groupIntoMessages } from '../../../exporter/health/messages.ts';
import { needsAction } from '../../../exporter/model/problem.ts';
import { problemsOf } from '../../../exporter/model/transitional.ts';
import { tempDir } from '../../support/temp-dir.ts';

/** By their path in /etc/pve. */
export type Files = Readonly<Record<string, string>>;

/** Where proxmox-status writes. */
export const run = join(tempDir, 'run');
export const file = join(run, 'proxmox');
mkdirSync(run, { recursive: true });

export const seconds = () => Math.floor(Date.now() / 1000);

/** A guest, as the HA manager writes it. */
export const started = (node: string, more: object = {}) => ({
  node,
  state: 'started',
  running: 1,
  ...more,
});

const names = ['node1', 'node2', 'node3'];

/** What the HA manager writes, and the LRM of each node. */
export function status(
  services: object,
  more: object = {},
  lrms: Readonly<Record<string, object>> = {},
): Files {
  const timestamp = seconds();
  const manager = {
    master_node: 'node1',
    timestamp,
    node_status: { node1: 'online', node2: 'online', node3: 'online' },
    service_status: services,
    ...more,
  };
  const lrmOf = (node: string) => ({
    state: 'active',
    mode: 'active',
    timestamp,
    results: { a: {} },
    ...lrms[node],
  });
  return {
    '.members': JSON.stringify({
      cluster: { quorate: 1 },
      nodelist: { node1: { id: 1 }, node2: { id: 2 }, node3: { id: 3 } },
    }),
    'ha/manager_status': JSON.stringify(manager),
    ...Object.fromEntries(
      names.map((node) => [`nodes/${node}/lrm_status`, JSON.stringify(lrmOf(node))]),
    ),
  };
}

/** Three guests on two nodes. */
export const three = {
  'vm:100': started('node1'),
  'vm:101': started('node1'),
  'ct:102': started('node2'),
};

/** An LRM without guests. */
export const idle = { state: 'wait_for_agent_lock' };

/** The file that proxmox-status makes of them. What people configure comes last. */
export function textOf(files: Files, now = seconds()): string {
  const isSetting = (name: string) =>
    /\.(cfg|conf)$|^(reached|replicas|device)$/.test(name);
  const names = Object.keys(files);
  const parts = [
    ...names.filter((name) => !isSetting(name)),
    ...new Set(['ha/resources.cfg', ...names.filter(isSetting)]),
  ].map((name) => `==> ${name}\n${files[name] ?? ''}\n`);
  return `${now}\n${parts.join('')}==> ${now}`;
}

export function stateOf(files: Files, members = [1, 2, 3]): ProxmoxState {
  writeFileSync(file, textOf(files));
  return new ProxmoxReader(file).read(members) as ProxmoxState;
}

interface View {
  readonly members?: readonly number[];
  readonly outlook?: Partial<ReturnType<Outlook>>;
  /** With what nobody has to do anything about. */
  readonly isComplete?: boolean;
}

/** What the page says about them, each cause once, and what to type. */
export function messages(
  files: Files,
  { members = [1, 2, 3], outlook, isComplete = false }: View = {},
) {
  const { services, problems } = managerOf(stateOf(files, [...members]), (id) => ({
    quorate: members.length > 2 || !members.includes(id),
    lost: [],
    ...outlook,
  }));
  return groupIntoMessages(
    [...problems, ...problemsOf(services)].filter(
      (each) => isComplete || needsAction(each),
    ),
  );
}

export const textsOf = (files: Files, view?: View): readonly string[] =>
  messages(files, view).map(({ text }) => text);
