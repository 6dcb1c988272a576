import type { CheckDefinition } from '../../../exporter/model/check.ts';
import { createProblem, type Problem } from '../../../exporter/model/problem.ts';
import { createScraper } from '../../support/expose-text.ts';
import { buildCluster } from '../../support/states.ts';
import { parseExposition, type Series } from './promtool.ts';

/** The label values contain characters that are special in PromQL and in Go templates. */
export const createSample = (check: CheckDefinition): Problem =>
  createProblem(
    check,
    Object.fromEntries(check.labels.map((name) => [name, `a'{{${name}%s`])),
    {
      cause: 'the "cause"',
      command: 'true   # comment',
    },
  );

/** Returns the series of a quorate node on which these problems are firing. */
export async function expose(
  problems: readonly Problem[],
  instance: string,
): Promise<Series> {
  const alerts = problems.map((problem) => ({
    ...problem,
    state: 'firing',
    activeSeconds: 60,
  }));
  const monitor = {
    read: async () => ({ ...buildCluster(), alerts }),
    recordMetricErrors() {},
  };
  const series = parseExposition(await createScraper(monitor as never)(), instance);
  return keep(series, /^(up|corosync_(up|health|exporter|quorum))/);
}

export const keep = (series: Series, pattern: RegExp): Series =>
  Object.fromEntries(Object.entries(series).filter(([name]) => pattern.test(name)));

const NODE1 = 'node_id="1",node="node1"';
/** node1 has no quorum, and the quorate node2 misses it. */
export const NODE1_ISOLATED: Series = {
  'up{job="corosync",cluster="lab",instance="node1"}': 1,
  'corosync_up{job="corosync",cluster="lab",instance="node1"}': 1,
  'corosync_quorum_quorate{job="corosync",cluster="lab",instance="node1"}': 0,
  'corosync_quorum_quorate{job="corosync",cluster="lab",instance="node2"}': 1,
  [`corosync_node_info{cluster="lab",instance="node1",${NODE1},local="true"}`]: 1,
  [`corosync_membership_member{cluster="lab",instance="node2",${NODE1}}`]: 0,
};
