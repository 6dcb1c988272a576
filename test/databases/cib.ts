import { adaptToInstalledPacemaker } from '../lab/pacemaker-release.ts';
import { PAF_PARAMETERS, POSTGRES_ADDRESS } from './postgres-server.ts';

/** The kind of cluster that runs the database. */
export interface Layout {
  readonly nodes: number;
  readonly hasFencing: boolean;
  /**
   * - `promotable`: the stand-in agent, with a primary.
   * - `clone`: the same as a plain clone. Each instance serves clients.
   * - `address`: a plain clone whose clients reach only the instance under its address.
   * - `postgres`: a real PostgreSQL under PAF, with synchronous commits.
   */
  readonly database: 'promotable' | 'clone' | 'address' | 'postgres';
}

/** Whether the database of a layout has a primary. */
export const isPromotable = ({ database }: Layout): boolean =>
  database === 'promotable' || database === 'postgres';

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

const DUMMY_ADDRESS =
  '<primitive id="vip" class="ocf" provider="pacemaker" type="Dummy"/>';
const REAL_ADDRESS = `<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
  ${formatPairs('instance_attributes', 'vip-options', { ip: POSTGRES_ADDRESS, cidr_netmask: 24 })}
</primitive>`;
const ADDRESS_FOLLOWS_PRIMARY = `
  <rsc_colocation id="with-primary" rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
  <rsc_order id="after-promotion" first="db-clone" first-action="promote" then="vip" then-action="start"`;

const formatStandIn = (monitors: string): string =>
  `<primitive id="db" class="ocf" provider="pacemaker" type="Stateful"><operations>${monitors}</operations></primitive>`;

/** The parts of the configuration in which the kinds of database differ. */
export interface DatabaseConfiguration {
  readonly primitive: string;
  readonly address?: string;
  readonly constraints?: string;
  readonly stickiness?: number;
  readonly cloneOptions?: object;
  /** The agent sets the first promotion scores itself. */
  readonly setsScores?: boolean;
}

/** Returns the configuration of a real database, behind an address that follows a promoted instance. */
export const configureRealDatabase = (
  agent: string,
  parameters: object,
  cloneOptions: object,
): DatabaseConfiguration => ({
  primitive: `<primitive id="db" class="ocf" provider="heartbeat" type="${agent}">
    ${formatPairs('instance_attributes', 'db-options', parameters)}
    <operations>${formatMonitor(10, 'Promoted')}${formatMonitor(11, 'Unpromoted')}</operations>
  </primitive>`,
  address: REAL_ADDRESS,
  constraints: `${ADDRESS_FOLLOWS_PRIMARY}/>`,
  stickiness: 100,
  cloneOptions,
  setsScores: true,
});

const CONFIGURATIONS: Readonly<Record<Layout['database'], DatabaseConfiguration>> = {
  promotable: {
    primitive: formatStandIn(
      formatMonitor(2, 'Promoted') + formatMonitor(3, 'Unpromoted'),
    ),
    address: DUMMY_ADDRESS,
    constraints: `${ADDRESS_FOLLOWS_PRIMARY}/>`,
  },
  clone: { primitive: formatStandIn(formatMonitor(3)) },
  address: {
    primitive: formatStandIn(formatMonitor(3)),
    address: DUMMY_ADDRESS,
    constraints:
      '<rsc_colocation id="with-db" rsc="vip" with-rsc="db-clone" score="INFINITY"/>',
    stickiness: 10,
  },
  postgres: {
    primitive: `<primitive id="db" class="ocf" provider="heartbeat" type="pgsqlms">
      ${formatPairs('instance_attributes', 'db-options', PAF_PARAMETERS)}
      <operations>${formatMonitor(5, 'Promoted')}${formatMonitor(6, 'Unpromoted')}</operations>
    </primitive>`,
    address: REAL_ADDRESS,
    // The replicas receive the last writes of a demoted primary through the address.
    constraints: `${ADDRESS_FOLLOWS_PRIMARY} symmetrical="false"/>
      <rsc_order id="after-demotion" first="db-clone" first-action="demote" then="vip" then-action="stop" symmetrical="false"/>`,
    stickiness: 10,
  },
};

/** Returns the configuration of a cluster with the database `db`, which prefers node1 as its primary. */
export function createCib(
  layout: Layout,
  configuration: DatabaseConfiguration = CONFIGURATIONS[layout.database],
): string {
  const { nodes, hasFencing, database } = layout;
  const {
    primitive,
    address = '',
    constraints = '',
    stickiness,
    setsScores,
  } = configuration;
  const options = formatPairs('cluster_property_set', 'cib-bootstrap-options', {
    'stonith-enabled': hasFencing,
    'dc-deadtime': '8s',
    // After a failed promotion, Pacemaker can wait for this long before it retries.
    'cluster-recheck-interval': '60s',
  });
  // As with PostgreSQL's agents, the promotion scores are permanent attributes.
  const nodeElements = Array.from({ length: nodes }, (_, index) => index + 1).map(
    (id) => `<node id="${id}" uname="node${id}">
      ${formatPairs('instance_attributes', `nodes-${id}`, setsScores ? {} : { 'master-db': 1001 - id })}
    </node>`,
  );
  const cloneOptions = {
    promotable: isPromotable(layout),
    notify: database === 'postgres',
    ...configuration.cloneOptions,
  };
  return adaptToInstalledPacemaker(`<cib validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>${options}</crm_config>
    <nodes>${nodeElements.join('')}</nodes>
    <resources>
      <clone id="db-clone">
        ${formatPairs('meta_attributes', 'db-clone-meta', cloneOptions)}
        ${primitive}
      </clone>
      ${address}
      ${hasFencing ? FENCE_DEVICE : ''}
    </resources>
    <constraints>${constraints}</constraints>
    ${stickiness ? `<rsc_defaults>${formatPairs('meta_attributes', 'defaults', { 'resource-stickiness': stickiness })}</rsc_defaults>` : ''}
    <op_defaults>${formatPairs('meta_attributes', 'timeouts', { timeout: '300s' })}</op_defaults>
  </configuration>
  <status/>
</cib>`);
}
