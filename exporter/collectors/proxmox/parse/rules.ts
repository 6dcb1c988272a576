import type { AffinityRule } from '../state.ts';
import type { HelperFiles } from './helper-output.ts';
import { isFlagSet, parseList, parseSections, type Section } from './section-config.ts';

/**
 * Parses the enabled HA rules and the HA groups. Proxmox VE 8 has groups instead of rules,
 * and version 9 keeps them until all nodes are upgraded. `resources` is ha/resources.cfg.
 */
export function parseAffinityRules(
  files: HelperFiles,
  resources: readonly Section[],
): readonly AffinityRule[] {
  const rules = parseSections(files.get('ha/rules.cfg'))
    .filter(({ disable }) => disable === undefined)
    .map(parseRule);
  const groups = parseSections(files.get('ha/groups.cfg')).map(
    ({ id, nodes, restricted }): AffinityRule => ({
      name: `group ${id}`,
      guests: resources.filter(({ group }) => group === id).map(getResourceId),
      kind: 'node-affinity',
      nodes: parseNodePriorities(nodes),
      strict: isFlagSet(restricted),
    }),
  );
  return [...rules, ...groups].filter(({ guests }) => guests.length > 0);
}

/** Returns the ID, such as `vm:100`, of a section in ha/resources.cfg. */
export const getResourceId = ({ type, id }: Section): string => `${type}:${id}`;

function parseRule({ id, affinity, resources, nodes, strict }: Section): AffinityRule {
  return {
    name: `rule ${id}`,
    guests: parseList(resources),
    kind:
      affinity === 'positive' || affinity === 'negative' ? affinity : 'node-affinity',
    nodes: parseNodePriorities(nodes),
    strict: isFlagSet(strict),
  };
}

/** Parses a list such as `node1:2,node2`. The default priority is 0. */
const parseNodePriorities = (list: string | undefined): AffinityRule['nodes'] =>
  Object.fromEntries(
    parseList(list).map((entry) => {
      const [node = '', priority = 0] = entry.split(':');
      return [node, Number(priority)];
    }),
  );
