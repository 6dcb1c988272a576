import { join } from 'node:path';
import type { PacemakerResource } from '../../../collectors/pacemaker/state.ts';
import { findOwnCheck, OWN_CHECKS_DIRECTORY } from '../../../model/reboot-check.ts';
import { listOwnChecks } from '../../../reboot/own-checks.ts';
import { PACKAGE_DIRECTORY } from '../../../util/version.ts';
import { type Placement, readPlacement } from './placement.ts';

const SHIPPED_DIRECTORY = join(PACKAGE_DIRECTORY, 'config/reboot-checks');

/** The file of each shipped check, by the type of the agent, whatever its provider is. */
const SHIPPED_CHECKS: ReadonlyMap<string, string> = new Map([
  ['pgsqlms', 'pgsqlms'],
  ['redis', 'redis'],
  ['valkey', 'redis'],
  ['mariadb', 'mariadb'],
  ['galera', 'galera'],
]);

/** One run of an executable that says whether a resource can do without this node. */
export interface RebootCheck {
  readonly path: string;
  readonly resource: string;
  readonly node: string;
  /** The other nodes with a running instance. */
  readonly peers: readonly string[];
  /** The nodes with a promoted instance, which can include this one. */
  readonly primaries: readonly string[];
}

/** The checks for a reboot of this node. */
export interface CheckPlan {
  readonly checks: readonly RebootCheck[];
  /** The checks that do not run, as entries of the line "Not checked". */
  readonly skipped: readonly string[];
}

/**
 * Finds the checks for the node that the operator has named, by default this one. Resolves to
 * undefined if none can run: without root or Pacemaker's tools, or for another node. The
 * exporter then refuses a node that needs one.
 */
export async function findChecks(
  node: string | undefined,
): Promise<CheckPlan | undefined> {
  if (process.geteuid?.() !== 0) return undefined;
  const [placement, ownChecks] = await Promise.all([readPlacement(), listOwnChecks()]);
  return placement && ownChecks && planChecks(placement, ownChecks, node);
}

/** Pairs the resources with their checks. `ownChecks` names the files of the operator. */
export function planChecks(
  { localNode, nodes, resources }: Placement,
  ownChecks: readonly string[],
  node: string = localNode,
): CheckPlan | undefined {
  // A name that Pacemaker does not know can be Corosync's name for this node.
  if (node !== localNode && nodes.some(({ name }) => name === node)) return undefined;
  const checks: RebootCheck[] = [];
  const skipped: string[] = [];
  const unusedFiles = new Set(ownChecks);
  for (const resource of resources) {
    const { id, active } = resource;
    const file = findOwnCheck(resource, ownChecks);
    if (file !== undefined) unusedFiles.delete(file);
    const path = file ? join(OWN_CHECKS_DIRECTORY, file) : findShippedCheck(resource);
    if (path === undefined) continue;
    if (!active.some((each) => each.node === localNode)) {
      skipped.push(`${id}, whose check is skipped without an instance on ${localNode}`);
      continue;
    }
    const running = active.filter(({ failed, stopping }) => !failed && !stopping);
    checks.push({
      path,
      resource: id,
      node: localNode,
      peers: running.map((each) => each.node).filter((name) => name !== localNode),
      primaries: running.filter(({ promoted }) => promoted).map((each) => each.node),
    });
  }
  for (const file of unusedFiles)
    skipped.push(`${join(OWN_CHECKS_DIRECTORY, file)}, which no resource uses`);
  return { checks, skipped };
}

function findShippedCheck({
  agent,
  promotable,
}: PacemakerResource): string | undefined {
  const file = SHIPPED_CHECKS.get(agent.slice(agent.lastIndexOf(':') + 1));
  return promotable && file ? join(SHIPPED_DIRECTORY, file) : undefined;
}
