import { info, type Problems } from '../../model/transitional.ts';
import { sh } from '../../util/shell.ts';
import { HOUR_SECONDS } from '../../util/time.ts';
import type { CorosyncState } from '../corosync/state.ts';
import type { Cause } from './causes.ts';
import type { Cib } from './parse/cib.ts';
import type { Reasons } from './parse/simulation.ts';
import { isFenceDevice } from './resource-status.ts';
import type { PacemakerState, Resource } from './state.ts';

/** A device waits before it switches a node off, or Pacemaker does. */
export const hasDelay = (resources: readonly Resource[], cib: Cib): boolean =>
  [
    cib.options.get('priority-fencing-delay'),
    ...resources.filter(isFenceDevice).flatMap(({ id }) => {
      const parameters = cib.parametersOf(id);
      return [parameters.get('pcmk_delay_base'), parameters.get('pcmk_delay_max')];
    }),
  ].some((delay) => /[1-9]/.test(delay ?? ''));

/** The nodes that a fence device is for. */
export function targetsOf({ id, agent }: Resource, cib: Cib): Resource['targets'] {
  if (!isFenceDevice({ agent }) || !cib.has(id)) return undefined;
  const parameters = cib.parametersOf(id);
  const [list, map] = [
    parameters.get('pcmk_host_list'),
    parameters.get('pcmk_host_map'),
  ];
  const check = parameters.get('pcmk_host_check') ?? (list || map ? 'static-list' : '');
  if (check === 'none') return undefined;
  if (check === 'static-list') return namesIn(list, map);
  // Each node writes its own name to the disks of SBD.
  if (/[_/]sbd$/.test(agent)) return undefined;
  return ownTargets(parameters, cib) ?? 'unknown';
}

/** Also those with the ports of a power switch, such as "node1:1,2;node2:3". */
const namesIn = (list = '', map = ''): string[] =>
  [...(list.match(/[^\s,;]+/g) ?? []), ...(map.match(/[^\s;:=]+(?=[:=])/g) ?? [])].map(
    (name) => name.toLowerCase(),
  );

/**
 * A device that is for one node mostly has a parameter that names it, such as
 * `hostname`.
 */
function ownTargets(
  parameters: ReadonlyMap<string, string>,
  { nodes }: Cib,
): string[] | undefined {
  const names = [...nodes.keys()].map((name) => name.toLowerCase());
  const named = [...parameters]
    .filter(([name]) => !name.startsWith('pcmk_'))
    .map(([, value]) => value.toLowerCase())
    .filter((value) => names.includes(value));
  return named.length > 0 ? named : undefined;
}

/** Lists of devices. Each list can switch the node off, if all of its devices work. */
export function fencingOf(
  name: string,
  { levels }: Cib,
  resources: readonly Resource[],
): string[][] {
  const isThis = (target: string) => target.toLowerCase() === name.toLowerCase();
  const all = resources.filter(isFenceDevice);
  // fence_kdump and fence_heuristics_ping only help others.
  const usable = all
    .filter(({ agent }) => !/_(kdump|heuristics_ping)$/.test(agent))
    .map(({ id }) => id);
  const devices = all
    .filter(({ targets }) => !Array.isArray(targets) || targets.some(isThis))
    .map(({ id }) => id);
  return waysIn(levels, isThis, devices)
    .filter((ids) => ids.every((id) => all.some((device) => device.id === id)))
    .map((ids) => ids.filter((id) => usable.includes(id)))
    .filter((ids) => ids.length > 0);
}

/** Pacemaker asks no other devices than those in its topology. */
function waysIn(
  levels: Cib['levels'],
  isThis: (target: string) => boolean,
  devices: readonly string[],
): string[][] {
  const devicesOf = (level: Cib['levels'][number]) => `${level.devices}`.split(',');
  const own = levels.filter(({ target }) => target && isThis(target));
  if (own.length > 0) return own.map(devicesOf);
  // By a pattern or an attribute, each of them can be for this node, so all have to work.
  const unclear = levels.filter(({ target }) => !target).flatMap(devicesOf);
  return unclear.length > 0 && devices.length > 0
    ? [[...new Set([...devices, ...unclear])]]
    : devices.map((id) => [id]);
}

/**
 * Why nothing could switch the node off; undefined if a device or a watchdog could, or
 * if Pacemaker needs none. `unknownTargets`: nobody knows whether one could. `later`:
 * why devices would not run without the node.
 */
export function whyUnfenceable(
  name: string,
  { fencing, watchdog, nodes, resources }: PacemakerState,
  later?: Reasons,
): Cause | undefined {
  const devices = resources.filter(isFenceDevice);
  const node = nodes.find((each) => each.name === name);
  if (!fencing || watchdog || devices.length === 0 || !node) return undefined;
  const obstacles = node.fencedBy.map((ids) => {
    const found = devices
      .filter(({ id }) => ids.includes(id))
      .flatMap((device) => obstacleTo(device, name, later) ?? []);
    return found.find(isCertain) ?? found[0];
  });
  if (obstacles.includes(undefined)) return undefined;
  const doubt = obstacles.find((cause) => cause && !isCertain(cause));
  return doubt ?? obstacles[0] ?? { kind: 'noDeviceFor', name };
}

const isCertain = ({ kind }: Cause): boolean => kind !== 'unknownTargets';

/** Pacemaker also uses a device that does not run, if it could run somewhere. */
function obstacleTo(
  { id: device, targets, disabledBy, cause }: Resource,
  node: string,
  later?: Reasons,
): Cause | undefined {
  const found = disabledBy ?? cause ?? later?.get(device);
  if (found && found.kind !== 'soon') return { ...found, device };
  return targets === 'unknown'
    ? { kind: 'unknownTargets', name: device, detail: node }
    : undefined;
}

/** Two nodes that lose each other fence each other at the same time. */
export function* race(
  { fencing, delaysFencing, resources }: PacemakerState,
  { configuration }: CorosyncState,
): Problems {
  const device = resources.find(isFenceDevice);
  const areTwo = configuration?.nodes.length === 2 && !configuration.qdevice;
  if (!areTwo || !fencing || delaysFencing || !device) return;
  yield info('Pacemaker', 'could switch off both nodes', {
    why: 'if they lose each other, each one fences the other at the same time. One device with a delay prevents that',
    command: sh`crm_resource --resource ${device.id} --set-parameter pcmk_delay_max --parameter-value 15s   # restarts only this device`,
    patience: HOUR_SECONDS,
    later: 'warning',
  });
}
