import { adaptToInstalledPacemaker } from '../lab/pacemaker-release.ts';

/** The kind of cluster that runs the database. */
export interface Layout {
  readonly nodes: number;
  readonly hasFencing: boolean;
  /** Otherwise the database is a plain clone, and each of its instances serves clients. */
  readonly isPromotable: boolean;
}

const formatPairs = (tag: string, id: string, values: object): string =>
  `<${tag} id="${id}">${Object.entries(values)
    .map(
      ([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`,
    )
    .join('')}</${tag}>`;

const formatMonitor = (seconds: number, role?: string): string =>
  `<op id="db-monitor-${seconds}" name="monitor" interval="${seconds}s"${role ? ` role="${role}"` : ''}/>`;

const FENCE_DEVICE = `<primitive id="power" class="stonith" type="fence_legacy">
  ${formatPairs('instance_attributes', 'power-options', { pcmk_host_list: 'node1 node2 node3', pcmk_delay_max: 1 })}
</primitive>`;

const ADDRESS = '<primitive id="vip" class="ocf" provider="pacemaker" type="Dummy"/>';
const ADDRESS_FOLLOWS_PRIMARY = `
  <rsc_colocation id="with-primary" rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
  <rsc_order id="after-promotion" first="db-clone" first-action="promote" then="vip" then-action="start"/>`;

/** Returns the configuration of a cluster with the database `db`, which prefers node1 as its primary. */
export function createCib({ nodes, hasFencing, isPromotable }: Layout): string {
  const options = formatPairs('cluster_property_set', 'cib-bootstrap-options', {
    'stonith-enabled': hasFencing,
    'dc-deadtime': '8s',
    // After a failed promotion, Pacemaker can wait for this long before it retries.
    'cluster-recheck-interval': '60s',
  });
  // As with PostgreSQL's agents, the promotion scores are permanent attributes.
  const nodeElements = Array.from({ length: nodes }, (_, index) => index + 1).map(
    (id) => `<node id="${id}" uname="node${id}">
      ${formatPairs('instance_attributes', `nodes-${id}`, { 'master-db': 1001 - id })}
    </node>`,
  );
  const monitors = isPromotable
    ? formatMonitor(2, 'Promoted') + formatMonitor(3, 'Unpromoted')
    : formatMonitor(3);
  return adaptToInstalledPacemaker(`<cib validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>${options}</crm_config>
    <nodes>${nodeElements.join('')}</nodes>
    <resources>
      <clone id="db-clone">
        ${formatPairs('meta_attributes', 'db-clone-meta', { promotable: isPromotable })}
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"><operations>${monitors}</operations></primitive>
      </clone>
      ${isPromotable ? ADDRESS : ''}
      ${hasFencing ? FENCE_DEVICE : ''}
    </resources>
    <constraints>${isPromotable ? ADDRESS_FOLLOWS_PRIMARY : ''}</constraints>
    <op_defaults>${formatPairs('meta_attributes', 'timeouts', { timeout: '300s' })}</op_defaults>
  </configuration>
  <status/>
</cib>`);
}
