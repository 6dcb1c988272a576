import { groupBy } from '../../../util/group-by.ts';
import type { AffinityRule } from '../state.ts';
import type { PveFileContentsByName } from './helper-output.ts';
import {
  isFlagSet,
  type PveConfigSection,
  parseListProperty,
  parseSections,
} from './section-config.ts';

/** An HA rule or group as it is written in its configuration file. */
export interface ConfiguredAffinityRule extends AffinityRule {
  /**
   * True for a node affinity rule with `affinity negative` ("Avoid Nodes"), in which `nodes`
   * lists the nodes that the guests should avoid.
   */
  readonly avoidsNodes?: boolean;
}

/**
 * Parses the enabled HA rules and the HA groups. Proxmox VE 8 has groups instead of rules,
 * and version 9 keeps them until all nodes are upgraded. `resources` is ha/resources.cfg.
 */
export function parseAffinityRules(
  files: PveFileContentsByName,
  resources: readonly PveConfigSection[],
): readonly ConfiguredAffinityRule[] {
  const rules = parseSections(files.get('ha/rules.cfg'))
    .filter(({ disable }) => disable === undefined)
    .map(parseRule);
  const members = groupBy(resources, ({ group }) => group);
  const groups = parseSections(files.get('ha/groups.cfg')).map(
    ({ id, nodes, restricted }): AffinityRule => ({
      name: `group ${id}`,
      guests: (members.get(id) ?? []).map(getHaResourceId),
      kind: 'node-affinity',
      nodes: parseNodePriorities(nodes),
      strict: isFlagSet(restricted),
    }),
  );
  return [...rules, ...groups].filter(({ guests }) => guests.length > 0);
}

/** Returns the ID, such as `vm:100`, of a section in ha/resources.cfg. */
export const getHaResourceId = ({ type, id }: PveConfigSection): string =>
  `${type}:${id}`;

/**
 * Replaces the nodes of each negative node affinity rule with all other cluster nodes, which
 * gives the equivalent positive rule. Negative rules have no priorities.
 */
export const convertAvoidNodeRulesToPositive = (
  rules: readonly ConfiguredAffinityRule[],
  clusterNodes: readonly string[],
): readonly AffinityRule[] =>
  rules.map((rule) => {
    if (!rule.avoidsNodes) return rule;
    const { name, guests, kind, nodes, strict } = rule;
    const others = clusterNodes.filter((node) => !Object.hasOwn(nodes, node));
    const priorities = Object.fromEntries(others.map((node) => [node, 0]));
    return { name, guests, kind, nodes: priorities, strict };
  });

/**
 * Converts a section of ha/rules.cfg to a node affinity or resource affinity rule. Both have
 * the property `affinity`, so only the section type tells them apart.
 */
function parseRule(section: PveConfigSection): ConfiguredAffinityRule {
  const { type, id, resources, nodes, strict } = section;
  const affinity = section.affinity === 'negative' ? 'negative' : 'positive';
  const kind = type === 'resource-affinity' ? affinity : 'node-affinity';
  return {
    name: `rule ${id}`,
    guests: parseListProperty(resources),
    kind,
    nodes: parseNodePriorities(nodes),
    strict: isFlagSet(strict),
    avoidsNodes: kind === 'node-affinity' && affinity === 'negative',
  };
}

/** Parses a list such as `node1:2,node2`. The default priority is 0. */
const parseNodePriorities = (list: string | undefined): AffinityRule['nodes'] =>
  Object.fromEntries(
    parseListProperty(list).map((entry) => {
      const [node = '', priority = 0] = entry.split(':');
      return [node, Number(priority)];
    }),
  );
