import type { Problem } from '../../model/problem.ts';
import { critical, info, type Problems, warning } from '../../model/transitional.ts';
import { sh } from '../../util/shell.ts';
import { formatList } from '../../util/text.ts';
import { HOUR_SECONDS } from '../../util/time.ts';
import { explainCause } from './causes.ts';
import { runningOn } from './failover.ts';
import type { Group } from './groups.ts';
import { failureOn } from './parse/operations.ts';
import { isDown, isFenceDevice, whyDown } from './resource-status.ts';
import type { Found } from './service-status.ts';
import type {
  Finding,
  PacemakerCluster,
  PacemakerNode,
  PacemakerState,
  Resource,
} from './state.ts';

/** What is wrong, apart from what the fates of the services say. */
export function* problemsIn(state: PacemakerState, services: Services): Problems {
  yield* recovery(state);
  for (const { group } of services) yield* runsTwice(group, state);
  yield* idleDevices(state, services);
  // Services that have a problem of their own, mostly with the same cause.
  const named = services.flatMap(({ group, fate }) =>
    /bad|warning/.test(fate.level) ? group.resources.map(({ id }) => id) : [],
  );
  for (const finding of state.findings ?? []) {
    const isMissing = /failed|unfit/.test(finding.kind);
    if (!isMissing || !named.includes(finding.resource))
      yield* problemOf(finding, state);
  }
  yield* unwatched(state);
  yield* work(state);
  yield* repeatedFailures(state);
  for (const { name, shutdown, online } of state.nodes)
    if (shutdown && online) yield shuttingDown(name, state);
}

/** What the scheduler has found, apart from services that do not run. */
function* problemOf(
  { kind, resource: name, node, other }: Finding,
  state: PacemakerState,
): Problems {
  const { clone, active = [] } = state.resources.find(({ id }) => id === name) ?? {};
  const here = active.find((instance) => instance.node === node);
  if (kind === 'twin') {
    yield info(name, 'would run twice', {
      why: `Pacemaker does not manage it on ${node}. If ${node} rebooted, it would start on ${other} while it still runs`,
      command: explainCause({ kind: 'maintenance', nodes: [node] }).command,
      needed: [node],
    });
  }
  if (kind === 'stops') {
    yield info(name, 'would stop', {
      why: `if ${node} shut down, Pacemaker would not run it anywhere`,
      command: sh`crm_resource --constraints --resource ${name}   # shows what it needs`,
      needed: [node],
    });
  }
  if (kind === 'restart') {
    yield info(name, 'restarts on all nodes when a node comes back', {
      why: 'its clone is not interleaved',
      command: sh`crm_resource --resource ${clone} --meta --set-parameter interleave --parameter-value true`,
    });
  }
  // The status can be newer.
  if (kind === 'failed' && !here) {
    const detail = failureOn([node], name, state)?.reason ?? '';
    const { text: why, command } = explainCause({ kind, name, nodes: [node], detail });
    yield warning(name, 'is missing on a node', { why, command });
  }
  if (kind === 'unfit' && here && !here.promoted) {
    const { text: why, command } = explainCause({ kind, name, nodes: [node] });
    yield warning(name, 'is not promoted on a node', { why, command });
  }
}

/** Nobody notices if these die, crm_mon(8) included. */
function* unwatched({ resources, settling }: PacemakerState): Problems {
  // The first monitor follows a moment after the start.
  for (const each of settling ? [] : resources) {
    if (!each.unwatched || isFenceDevice(each)) continue;
    const roles = each.promotable ? ' for each role' : '';
    yield info(each.id, 'has no recurring monitor', {
      why: 'Pacemaker does not notice a crash',
      command: `${sh`crm_resource --query-xml --resource ${each.id}`}   # lacks <op name="monitor" interval="10s"/>${roles}`,
    });
  }
}

/** What somebody has switched off, mostly for a while. */
function* work({ nodes, maintenance, fencing }: PacemakerState): Problems {
  for (const node of nodes) {
    if (!node.standby && !node.maintenance) continue;
    const { command } = explainCause({ kind: 'maintenance', nodes: [node.name] });
    yield info(node.name, `is in ${node.standby ? 'standby' : 'maintenance'}`, {
      command: node.maintenance ? command : 'crm_mon --one-shot',
      needed: 'others',
      // Where Pacemaker never runs, that is for good.
      ...(!node.pending && forgotten),
    });
  }
  if (maintenance) {
    const { command } = explainCause({ kind: 'maintenanceMode' });
    yield info('Pacemaker', 'is in maintenance mode', { command, ...forgotten });
  }
  if (!fencing) {
    yield info('Pacemaker', 'does not fence', {
      why: 'somebody has switched that off, so after a failure, two nodes can run the same service',
      command: 'stonith_admin --list-registered',
      patience: HOUR_SECONDS,
      later: 'warning',
    });
  }
}

/** Pacemaker ends there as soon as it has stopped everything. */
function shuttingDown(node: string, state: PacemakerState): Problem {
  const left = runningOn(state, node);
  const stuck = left.find(({ blocked, failed }) => blocked || failed)?.id;
  const failure = failureOn([node], stuck, state)?.reason ?? 'it has failed';
  const names = formatList(left.map(({ id }) => id)) || 'its last steps';
  return info(node, 'is shutting down', {
    why: stuck
      ? `Pacemaker cannot stop ${stuck} there (${failure})`
      : `Pacemaker waits for ${names}`,
    command: stuck
      ? sh`crm_resource --cleanup --resource ${stuck} --node ${node}   # tries again to stop it`
      : 'crm_mon --one-shot',
    needed: 'others',
    patience: HOUR_SECONDS / 4,
    later: 'warning',
  });
}

/** For how long somebody can work on something. */
const forgotten = { patience: 4 * HOUR_SECONDS, later: 'warning' } as const;

/** Also of what runs again. */
function* repeatedFailures(state: PacemakerState): Problems {
  for (const { resource, node, count } of state.failures) {
    const last = failureOn([node], resource, state);
    // After one failed start or stop, Pacemaker gives up, and counts that as INFINITY.
    const isRepeated = count > 1 && count < 1_000_000;
    if (!isRepeated || !last || Date.now() - last.time > 1000 * HOUR_SECONDS) continue;
    yield warning(`${resource} on ${node}`, 'keeps failing', {
      why: `the last time: ${last.reason}`,
      command: sh`crm_resource --cleanup --resource ${resource}   # after you have found out why. Can move it`,
      patience: 0,
    });
  }
}

/** A node on which Pacemaker does not run can be pending for good. */
export const isJoining = (
  { pending, id }: PacemakerNode,
  { groups }: PacemakerCluster,
): boolean => {
  const daemons = groups?.find(({ name }) => name === 'crmd');
  return pending && id !== undefined && Boolean(daemons?.members[id]);
};

export function* joining(
  nodes: readonly PacemakerNode[],
  cluster: PacemakerCluster,
): Problems {
  for (const node of nodes) {
    if (node.unclean || !isJoining(node, cluster)) continue;
    yield info(node.name, 'has not finished joining', {
      why: 'Pacemaker starts nothing there, and recovers nothing from there',
      command: sh`ssh ${node.name} journalctl -u pacemaker -n 20`,
      needed: 'others',
      patience: 120,
      later: 'critical',
    });
  }
}

type Services = readonly { readonly group: Group; readonly fate: Found }[];

/** What keeps Pacemaker from recovering anything at all. */
function* recovery({ nodes, fencing }: PacemakerState): Problems {
  const unclean = nodes.filter((node) => node.unclean);
  if (unclean.length === 0 && !nodes.some(({ dc }) => dc)) {
    yield warning('Pacemaker', 'recovers nothing', {
      why: 'Pacemaker has no DC',
      command: 'crm_mon --one-shot',
      needed: 'others',
    });
  }
  const kind = fencing ? 'unclean' : 'joining';
  for (const { name } of unclean) {
    yield critical(name, fencing ? 'is not fenced' : 'has not finished joining', {
      why: 'Pacemaker waits for that',
      command: explainCause({ kind, name }).command,
      needed: 'all',
    });
  }
}

/**
 * After a takeover without fencing. With `multiple-active=block`, Pacemaker leaves it
 * so.
 */
function* runsTwice({ name, resources }: Group, state: PacemakerState): Problems {
  const found = resources.filter(({ duplicates = [] }) => duplicates.length > 0);
  const nodes = [...new Set(found.flatMap(({ duplicates = [] }) => duplicates))].sort();
  const last = lastStartOf(found, state);
  const old = nodes.find((node) => node !== last);
  if (old === undefined) return;
  const [what, stop] = found.some(({ promotable }) => promotable)
    ? ['is promoted twice', 'demote']
    : ['runs twice', 'stop'];
  const stops = found.map(
    ({ id }) => `${sh`crm_resource --resource ${id}`} --force-${stop}`,
  );
  const refresh = sh`crm_resource --resource ${name} --refresh --node ${old}`;
  const commands = [...stops.reverse(), refresh].join(' && ');
  yield critical(name, what, {
    why: `on ${formatList(nodes)} at the same time, so ${stop} it on one`,
    command: sh`ssh ${old} ${commands}   # Pacemaker can then move it`,
    needed: 'others',
  });
}

/** The node that started one of them last, and so has taken over from the others. */
function lastStartOf(
  resources: readonly Resource[],
  { events }: PacemakerState,
): string | undefined {
  return events.find(
    (each) =>
      (each.kind === 'started' || each.kind === 'promoted') &&
      resources.some(({ id }) => id === each.resource),
  )?.node;
}

/**
 * Fence devices that have failed or are disabled, unless a service is said to wait for
 * them.
 */
function* idleDevices(state: PacemakerState, services: Services): Problems {
  if (!state.fencing || state.maintenance) return;
  const named = services.flatMap(({ fate }) =>
    fate.level === 'off' ? [] : (fate.device ?? fate.cause?.device),
  );
  for (const each of state.resources) {
    if (!isFenceDevice(each) || named.includes(each.id)) continue;
    const cause = each.disabledBy ?? whyDown(each, state);
    const isRetried = cause.kind === 'retrying';
    if (!each.disabled && !isDown(each, state) && !isRetried) continue;
    const { text, command } = explainCause(cause);
    const why = `${text}. Perhaps a node cannot be fenced`;
    yield warning(each.id, 'is not ready to fence', { why, command });
  }
}
