/** A group of long tests, or a benchmark. */
export interface Group {
  readonly name: string;
  /** What it tests or measures, in a few words. */
  readonly subject: string;
  /** The estimated duration on two cores. */
  readonly minutes: number;
  /** The Debian packages that it needs, beyond those of test/setup. */
  readonly packages?: readonly string[];
  /** A shell command that fails by its exit status. It gets the user's arguments. */
  readonly script?: string;
  /** Its tagged tests assert durations, so only one file runs at a time. */
  readonly isTimed?: boolean;
  /** It starts no cluster, so any user can run it. */
  readonly isRootless?: boolean;
}

/** Returns the Vitest tag that takes a test out of the gate, and into this soak group. */
export const formatSoakTag = ({ name }: Group): string => `soak/${name}`;

const ANSIBLE = ['ansible-core', 'openssh-server', 'sudo'];
const BOOTSTRAP = ['mmdebstrap', 'debian-archive-keyring'];
const HA_CLUSTER_EXPORTER = 'prometheus-hacluster-exporter';

/** What `npm run soak` runs. A group consists of the tests with its tag, and of its script. */
export const SOAK_GROUPS: readonly Group[] = [
  {
    name: 'corosync',
    subject: 'Splits, firewalls, reloads and the runbooks of Corosync',
    minutes: 5,
  },
  {
    name: 'pacemaker',
    subject: 'Predicted failovers, runbooks, Proxmox VE and the ha_cluster metrics',
    minutes: 10,
    packages: [HA_CLUSTER_EXPORTER],
  },
  {
    name: 'history',
    subject: 'The event history of outages, fencings and power failures',
    minutes: 15,
  },
  {
    name: 'reboots',
    subject: 'The reboot lock through restarts, and the printed procedures',
    minutes: 5,
  },
  {
    name: 'approvals',
    subject: 'Carries out each reboot that is approved on a faulty cluster',
    minutes: 20,
    script: 'node test/approvals/run.ts',
  },
  {
    name: 'reboot-oracle',
    subject: 'may-reboot against an independent oracle, on random clusters',
    minutes: 30,
    script: 'python3 test/reboot-oracle/compare.py',
    isRootless: true,
  },
  {
    name: 'databases',
    subject: 'Faults and rolling updates of PostgreSQL, Redis, MariaDB and Galera',
    minutes: 180,
    packages: [
      'postgresql',
      'resource-agents-paf',
      'redis-server',
      'mariadb-server',
      'galera-4',
      'rsync',
    ],
    // With more clusters on two cores, the helpers' simulations starve at their low priority.
    script: 'node test/databases/run.ts --parallel 4',
    // Each file puts a database under a full write load, with which its replicas must keep up.
    isTimed: true,
  },
  {
    name: 'faults',
    subject: 'The alerts of a real Prometheus, for each fault of the catalog',
    minutes: 50,
    script: 'node test/fault-injection/run.ts',
  },
  {
    name: 'notifications',
    subject: 'What an operator receives, and when',
    minutes: 35,
    script: 'node test/fault-injection/notifications.ts',
  },
  {
    name: 'timelines',
    subject: 'The quorum alerts on random timelines',
    minutes: 15,
    script: 'node test/alert-timelines/run.ts',
    isRootless: true,
  },
  {
    name: 'links',
    subject: 'Faulty and healthy networks, and the traffic of the exporters',
    minutes: 120,
    script: 'node test/fault-injection/link-quality/run.ts',
  },
  {
    name: 'harm',
    subject: "An administrator's operations, with and without exporters",
    minutes: 10,
  },
  {
    name: 'life-cycle',
    subject: "Random changes of a cluster's nodes, links and exporters",
    minutes: 20,
    script: 'node test/life-cycle/run.ts',
  },
  {
    name: 'properties',
    subject: 'All cases of the property tests, and random corosync.conf files',
    minutes: 10,
    script: `npx vitest run --project unit --tagsFilter='!soak/*' $(grep -rl --include='*.test.ts' scaleRuns test)`,
  },
  {
    name: 'timing',
    subject: 'Tests that assert a duration. They need an idle machine',
    minutes: 15,
    isTimed: true,
  },
  {
    name: 'endurance',
    subject: 'Leaks and stale values, with a fault every minute',
    minutes: 45,
    script: 'node bench/endurance.ts',
  },
  {
    name: 'integrations',
    subject: 'The playbook, NRPE, VictoriaMetrics, and two clusters in one Prometheus',
    minutes: 15,
    packages: [...ANSIBLE, 'nagios-nrpe-server', 'nagios-nrpe-plugin'],
  },
  {
    name: 'releases',
    subject: "The last release's exporter and playbook, and other releases of Node.js",
    minutes: 5,
    packages: ANSIBLE,
  },
  {
    name: 'pacemaker-releases',
    subject: 'The collector and the helper with Pacemaker 2.0 and 3',
    minutes: 60,
    packages: BOOTSTRAP,
    script: 'bash test/pacemaker-releases',
  },
  {
    name: 'monitoring-releases',
    subject: 'Rules and dashboards with the newest Prometheus and VictoriaMetrics',
    minutes: 20,
    script: 'bash test/monitoring-releases',
  },
  {
    name: 'packages',
    subject: 'The .deb, the .rpm, the npm package, the image and a rolling upgrade',
    minutes: 60,
    packages: [...BOOTSTRAP, 'rpm', 'systemd-container', 'buildah', 'podman', 'runc'],
    script: 'node test/e2e/packages.ts',
  },
  {
    name: 'kernels',
    subject: 'DRBD 8.4, a watchdog and a power cut in virtual machines',
    minutes: 60,
    packages: [...BOOTSTRAP, 'qemu-system-x86', 'qemu-utils', 'openssh-client'],
    script: 'npm run --silent package && node test/fault-injection/vm/run.ts',
  },
  {
    name: 'ceph',
    subject: 'Rolling reboots of a real Ceph under write load',
    minutes: 15,
    packages: ['ceph-mon', 'ceph-mgr', 'ceph-osd', 'ceph-common'],
    script: 'node test/e2e/ceph.ts',
  },
];

/** What `npm run bench` runs. docs/measurements.md has the methods and the results. */
export const BENCHMARKS: readonly Group[] = [
  {
    name: 'cost',
    subject: 'CPU time and memory on a node, beside ha_cluster_exporter',
    minutes: 25,
    packages: [HA_CLUSTER_EXPORTER],
    script: 'node bench/cost.ts',
  },
  {
    name: 'scale',
    subject: 'Large inputs, on a simulated Corosync',
    minutes: 20,
    script: 'node bench/scale.ts',
  },
  {
    name: 'network',
    subject: "What the exporters add to Corosync's network",
    minutes: 70,
    script: 'node bench/network.ts',
  },
  {
    name: 'rules',
    subject: 'What the alert rules cost Prometheus',
    minutes: 5,
    script: 'node bench/rules.ts',
  },
  {
    name: 'dashboards',
    subject: 'The queries of the dashboards, beside those of a Git revision',
    minutes: 15,
    script: 'node bench/dashboards.ts',
  },
];
