import { execFileSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { parsePacemakerStatus } from '../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { adaptToInstalledPacemaker } from '../lab/pacemaker-release.ts';
import { tempDir } from '../support/temp-dir.ts';

// The monitor of web, with an interval of 10 s, has failed on node2. crm_simulate shows whether
// Pacemaker fences the node for that.

let serial = 0;
const meta = (value: string, rest = '', rule = '') =>
  `<meta_attributes id="id${serial++}" ${rest}>${rule}<nvpair id="id${serial++}" name="on-fail" value="${value}"/></meta_attributes>`;
const op = (attributes: string, children = '') =>
  `<op id="id${serial++}" ${attributes}>${children}</op>`;
const monitor = (rest = '', children = '') =>
  op(`name="monitor" interval="10s" ${rest}`, children);
const result = (
  id: string,
  task: string,
  call: number,
  rc: number,
  interval: number,
) => {
  const key = `${call}:1:0:00000000-0000-0000-0000-000000000000`;
  return `<lrm_rsc_op id="${id}" operation_key="web_${task}_${interval}" operation="${task}" crm_feature_set="3.7.1" transition-key="${key}" transition-magic="0:${rc};${key}" call-id="${call}" rc-code="${rc}" op-status="0" interval="${interval}" last-rc-change="1798279200" exec-time="1" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>`;
};
const AGENT = 'class="ocf" provider="pacemaker" type="Dummy"';

function formatCib(
  { own = monitor(), template = '', opDefaults = '', rscDefaults = '', fencing = true },
  isTerminated: boolean,
): string {
  const state = 'in_ccm="true" crmd="online" join="member" expected="member"';
  const request = `<transient_attributes id="2"><instance_attributes id="status"><nvpair id="terminate" name="terminate" value="${isTerminated}"/></instance_attributes></transient_attributes>`;
  return adaptToInstalledPacemaker(`<cib crm_feature_set="3.16.0" validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config><cluster_property_set id="options"><nvpair id="fencing" name="stonith-enabled" value="${fencing}"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
<resources><primitive id="device" class="stonith" type="fence_legacy"/><template id="base" ${AGENT}><operations>${template}</operations></template>
<primitive id="web" template="base"><operations>${own}</operations></primitive></resources>
<constraints/><rsc_defaults>${rscDefaults}</rsc_defaults><op_defaults>${opDefaults}</op_defaults></configuration>
<status><node_state id="1" uname="node1" ${state}/><node_state id="2" uname="node2" ${state}>${request}
<lrm id="2"><lrm_resources><lrm_resource id="web" ${AGENT}>${result('web_last_0', 'start', 1, 0, 0)}${result('web_last_failure_0', 'monitor', 2, 7, 10_000)}</lrm_resource></lrm_resources></lrm>
</node_state></status></cib>`);
}

function run(cib: string, command: string, ...args: string[]): string {
  const cwd = mkdtempSync(join(tempDir, 'private-'));
  writeFileSync(join(cwd, 'cib.xml'), cib);
  const env = { ...process.env, CIB_file: 'cib.xml', TZ: 'UTC' };
  return execFileSync(command, args, { cwd, env, encoding: 'utf8', stdio: 'pipe' });
}

const doesPacemakerFence = (cib: string): boolean =>
  /Fence \(\w+\) node2 'web failed there'/.test(
    run(cib, 'crm_simulate', '--xml-file=cib.xml', '--run'),
  );

/** Reads the failure as the exporter does, from crm_mon and the helper's redacted configuration. */
function isBlamed(cib: string): boolean {
  const configuration = run(
    /<configuration>.*<\/configuration>/s.exec(cib)?.[0] ?? '',
    'python3',
    '-Bc',
    `import sys; sys.path.insert(0, '${resolve('helpers')}'); from pacemaker_status.redact import redact_configuration as redact; print(redact(open('cib.xml', 'rb').read()).decode())`,
  );
  const status = run(cib, 'crm_mon', '--output-as=xml', '--inactive');
  const failures = parsePacemakerStatus(status, configuration)?.events.filter(
    (event) => event.kind === 'failed',
  );
  expect(failures).toHaveLength(1);
  return failures?.[0]?.causesFencing === true;
}

const FENCE = 'on-fail="fence"';

test.each([
  ['no policy', {}, false],
  ['the operation', { own: monitor(FENCE) }, true],
  ['its meta attributes', { own: monitor('', meta('fence')) }, true],
  ['both of them', { own: monitor('on-fail="restart"', meta('fence')) }, false],
  [
    'another task',
    { own: monitor() + op(`name="start" interval="0" ${FENCE}`) },
    false,
  ],
  [
    'another interval',
    { own: monitor() + op(`name="monitor" interval="1min" ${FENCE}`) },
    false,
  ],
  [
    'one of two monitors',
    { own: monitor(FENCE) + op('name="monitor" interval="1min"') },
    true,
  ],
  [
    'an ISO 8601 interval',
    { own: op(`name="monitor" interval="PT10S" ${FENCE}`) },
    true,
  ],
  ['op_defaults', { opDefaults: meta('fence') }, true],
  [
    'overridden op_defaults',
    { own: monitor('on-fail="restart"'), opDefaults: meta('fence') },
    false,
  ],
  [
    'outranked op_defaults',
    { opDefaults: meta('restart', 'score="5"') + meta('fence') },
    false,
  ],
  [
    'op_defaults for other operations',
    {
      opDefaults: meta(
        'fence',
        '',
        '<rule id="rule" score="INFINITY"><op_expression id="starts" name="start"/></rule>',
      ),
    },
    false,
  ],
  ['rsc_defaults', { rscDefaults: meta('fence') }, false],
  [
    'the template',
    {
      own: op('name="start" interval="0" on-fail="restart"'),
      template: monitor(FENCE),
    },
    true,
  ],
  ['an overridden template', { template: monitor(FENCE) }, false],
  ['the operation, without fencing', { own: monitor(FENCE), fencing: false }, false],
])(
  'with %s, the failure is blamed only if Pacemaker fences for it',
  (_, parts, isFenced) => {
    expect(doesPacemakerFence(formatCib(parts, false))).toBe(isFenced);
    expect(isBlamed(formatCib(parts, false))).toBe(isFenced);
    // The attribute `terminate` makes the node unclean whatever the policy is.
    expect(isBlamed(formatCib(parts, true))).toBe(isFenced);
  },
);
