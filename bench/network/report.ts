import type { SectionedReport } from '../report.ts';
import type { Part } from './part.ts';

const INTRODUCTION = `# Network load

The exporters talk to each other on the ring that decides about quorum and fencing. \`npm run bench:network -- [PART...]\` measures what that adds to the ring, and replaces the sections of the parts that it has run.

Each cluster is real, and has one link and a token timeout of 3 s. Every node runs an exporter with a state directory, which is scraped every 15 s unless a section says otherwise. The same cluster without exporters runs beside it. Bytes are those of the network interfaces, with all headers. Corosync counts the messages and tokens, and a client that is not a member of the exporters' CPG group records the sizes.`;

const LIMITS = `## Limits

- All nodes share one machine. The network has no latency, and loses packets independently of each other, not in bursts.
- A fragment is not attributed to its sender, so those of Corosync's own messages are counted too.
- Only knet over UDP and IPv4 is measured.
- Packet loss is random, and causes a membership change in some runs. That changes the traffic more than a quiet exporter does, above all with Pacemaker. In six runs of 75 s without Pacemaker, the ratio ranged from 0.82 to 1.64. The highest had four changes with exporters, and one without.
- A rate per hour from a shorter period is extrapolated.
- The [benchmark](benchmark.md) has the CPU time that the exporters cause in a healthy Corosync.`;

/** Describes docs/reports/network.md, which has one section for each part. */
export const describeReport = (parts: readonly Part[]): SectionedReport => ({
  name: 'network',
  introduction: INTRODUCTION,
  titles: parts.map(({ title }) => title),
  limits: LIMITS,
});
