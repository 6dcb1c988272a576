import { adaptToInstalledPacemaker } from '../lab/pacemaker-release.ts';

/** The size and the layout of a generated Pacemaker cluster with three nodes. */
export interface LargeCibOptions {
  /** The number of resources, which are named service0, service1 and so on. */
  readonly resourceCount: number;
  /** If set, the resources run on this many remote nodes. */
  readonly remoteNodeCount?: number;
  /** The node that runs all resources. By default they are spread evenly. */
  readonly host?: string;
  /** `pinned` has the constraints that the runbook advises. `failed` has failed everywhere. */
  readonly condition?: 'pinned' | 'banned' | 'failed';
  /** The XML of further constraints. */
  readonly constraints?: string;
  readonly standbyNode?: string;
  /** The resources have the operations that `pcs resource create` adds, besides the monitor. */
  readonly hasPcsOperations?: boolean;
}

type ResourceState = 'started' | 'stopped' | 'failed';

const CLUSTER_NODES = ['node1', 'node2', 'node3'];
const DUMMY_AGENT = 'class="ocf" provider="pacemaker" type="Dummy"';
const REMOTE_AGENT = 'class="ocf" provider="pacemaker" type="remote"';
const PCS_OPERATIONS = [
  'migrate_from',
  'migrate_to',
  'reload',
  'reload-agent',
  'start',
  'stop',
];
const MONITOR_INTERVAL_MS = 10_000;
/** Pacemaker's digests of operations without parameters. Other values cause a restart. */
const START_DIGEST = 'f2317cad3d54cec5d7d7aa7d0bf35cf8';
const MONITOR_DIGEST = '4811cef7f7f94e3a35a70be7916cb2fd';

/** Builds the CIB of a cluster that has probed every resource on every node, and has settled. */
export function buildLargeCib(options: LargeCibOptions): string {
  const { resourceCount, remoteNodeCount = 0, condition, standbyNode } = options;
  const services = Array.from({ length: resourceCount }, (_, i) => `service${i}`);
  const remotes = Array.from({ length: remoteNodeCount }, (_, i) => `remote${i}`);
  const defaultHosts = remotes.length > 0 ? remotes : CLUSTER_NODES;
  const hosts = options.host ? [options.host] : defaultHosts;
  const runsOn = (node: string, i: number, candidates = hosts): ResourceState =>
    candidates[i % candidates.length] === node ? 'started' : 'stopped';
  const renderServices = (node: string): string[] =>
    services.map((id, i) =>
      renderHistory(id, condition === 'failed' ? 'failed' : runsOn(node, i)),
    );
  const renderConnections = (node: string): string[] =>
    remotes.map((id, i) =>
      renderHistory(id, runsOn(node, i, CLUSTER_NODES), REMOTE_AGENT),
    );
  const renderTransientAttributes = (node: string): string => {
    const pairs = (condition === 'failed' ? services : []).map(
      (id) =>
        `<nvpair id="${node}-${id}" name="fail-count-${id}#start_0" value="INFINITY"/>`,
    );
    if (node === standbyNode)
      pairs.push('<nvpair id="standby" name="standby" value="on"/>');
    return `<transient_attributes id="${node}"><instance_attributes id="status-${node}">${pairs.join('\n')}</instance_attributes></transient_attributes>`;
  };
  const renderLrm = (node: string, histories: readonly string[]): string =>
    `<lrm id="${node}"><lrm_resources>${histories.join('\n')}</lrm_resources></lrm>`;
  const prefix = condition === 'banned' ? 'cli-ban' : 'location';
  const locations = (condition === 'pinned' || condition === 'banned' ? services : [])
    .flatMap((id, i) =>
      CLUSTER_NODES.filter((node) => runsOn(node, i) === 'stopped').map(
        (node) =>
          `<rsc_location id="${prefix}-${id}-${node}" rsc="${id}" node="${node}" score="-INFINITY"/>`,
      ),
    )
    .join('\n');
  return adaptToInstalledPacemaker(`<cib crm_feature_set="3.16.0" validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config><cluster_property_set id="options"><nvpair id="fencing" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes>${CLUSTER_NODES.map((node, i) => `<node id="${i + 1}" uname="${node}"/>`).join('')}</nodes>
<resources>${remotes.map((id) => renderPrimitive(id, REMOTE_AGENT)).join('\n')}
${services.map((id) => renderPrimitive(id, DUMMY_AGENT, options.hasPcsOperations ? PCS_OPERATIONS : [])).join('\n')}</resources>
<constraints>${locations}${options.constraints ?? ''}</constraints>
<rsc_defaults><meta_attributes id="defaults"><nvpair id="stickiness" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults>
</configuration><status>
${CLUSTER_NODES.map((node, i) => `<node_state id="${i + 1}" uname="${node}" in_ccm="true" crmd="online" join="member" expected="member">${renderTransientAttributes(node)}${renderLrm(node, [...renderServices(node), ...renderConnections(node)])}</node_state>`).join('\n')}
${remotes.map((node) => `<node_state id="${node}" uname="${node}" remote_node="true" in_ccm="true">${renderLrm(node, renderServices(node))}</node_state>`).join('\n')}
</status></cib>`);
}

const renderPrimitive = (
  id: string,
  agent: string,
  operations: readonly string[] = [],
): string =>
  `<primitive id="${id}" ${agent}><operations><op id="${id}-monitor" name="monitor" interval="10s"/>${operations.map((name) => `<op id="${id}-${name}-interval-0s" name="${name}" interval="0s" timeout="20s"/>`).join('')}</operations></primitive>`;

function renderHistory(id: string, state: ResourceState, agent = DUMMY_AGENT): string {
  const tenMinutesAgo = Math.floor(Date.now() / 1000) - 600;
  const render = (call: number, name: string, task: string, code: number): string => {
    const intervalMs = name.startsWith('monitor') ? MONITOR_INTERVAL_MS : 0;
    const isFailure = name === 'last_failure_0';
    const key = `${call}:1:${isFailure ? 0 : code}:00000000-0000-0000-0000-000000000000`;
    return `<lrm_rsc_op id="${id}_${name}" operation_key="${id}_${task}_${intervalMs}" operation="${task}" crm_feature_set="3.6.1" transition-key="${key}" transition-magic="0:${code};${key}" call-id="${call}" rc-code="${code}" op-status="0" interval="${intervalMs}" last-rc-change="${tenMinutesAgo}" exec-time="20" queue-time="0" op-digest="${intervalMs ? MONITOR_DIGEST : START_DIGEST}"${isFailure ? ' exit-reason="the disk is missing"' : ''}/>`;
  };
  const operations = {
    stopped: () => render(1, 'last_0', 'monitor', 7),
    started: () =>
      render(1, 'last_0', 'start', 0) +
      render(2, `monitor_${MONITOR_INTERVAL_MS}`, 'monitor', 0),
    failed: () =>
      render(1, 'last_failure_0', 'start', 1) + render(2, 'last_0', 'stop', 0),
  };
  return `<lrm_resource id="${id}" ${agent}>${operations[state]()}</lrm_resource>`;
}
