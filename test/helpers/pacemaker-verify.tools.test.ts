import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { parseCrmVerifyErrors } from '../../exporter/collectors/pacemaker/parse/settings.ts';
import { tempDir } from '../support/temp-dir.ts';

// These tests use the real crm_verify, through a wrapper that records its input.
const cwd = join(tempDir, 'private');
const inputLog = join(tempDir, 'input');
const resultFile = join(tempDir, 'verification.xml');
const realTool = execFileSync('sh', ['-c', 'command -v crm_verify'], {
  encoding: 'utf8',
}).trim();
writeFileSync(
  join(tempDir, 'crm_verify'),
  `#!/bin/sh\n[ ! -e fails ] || exit 1\ntee -a ${inputLog} | ${realTool} "$@"\n`,
  { mode: 0o755 },
);

beforeEach(() => {
  for (const path of [cwd, inputLog, resultFile])
    rmSync(path, { recursive: true, force: true });
  mkdirSync(cwd);
});

function verify(cib: string): readonly string[] | undefined {
  const script = resolve('test/helpers/run_pacemaker_settings_step.py');
  const env = { ...process.env, PATH: `${tempDir}:${process.env.PATH}` };
  execFileSync('python3', [script, 'verify'], { cwd, env, input: cib });
  return parseCrmVerifyErrors(readFileSync(resultFile, 'utf8'));
}

const buildCib = (
  resources: string,
  { options = '', constraints = '', more = '', status = '', epoch = 1 } = {},
): string =>
  `<cib validate-with="pacemaker-3.2" crm_feature_set="3.2.0" admin_epoch="0" epoch="${epoch}" num_updates="0">
    <configuration><crm_config>${options}</crm_config><nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
    <resources>${resources}</resources><constraints>${constraints}</constraints>${more}</configuration>
    <status>${status}</status></cib>`;
const buildResource = (id: string, content = ''): string =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy">${content}</primitive>`;
const buildPairs = (tag: string, id: string, name: string, value: string): string =>
  `<${tag} id="${id}"><nvpair id="${id}-pair" name="${name}" value="${value}"/></${tag}>`;
/** Builds the status of a node on which a resource is running. */
const buildRunningStatus = (nodeid: number, id: string): string =>
  `<node_state id="${nodeid}" uname="node${nodeid}" in_ccm="true" crmd="online" join="member" expected="member">
    <lrm id="${nodeid}"><lrm_resources><lrm_resource id="${id}" class="ocf" provider="pacemaker" type="Dummy">
    <lrm_rsc_op id="${id}_last_0" operation_key="${id}_start_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"
      crm_feature_set="3.2.0" transition-key="1:1:0:00000000-0000-0000-0000-000000000000"/>
    </lrm_resource></lrm_resources></lrm></node_state>`;

test('an error names the resource and the option, but no value reaches the output and no parameter reaches crm_verify', () => {
  const parameters = buildPairs(
    'instance_attributes',
    'p',
    'password',
    'secret-parameter',
  );
  const meta = buildPairs('meta_attributes', 'm', 'target-role', 'secret value');
  const more =
    '<alerts><alert id="a" path="/a"><recipient id="r" value="secret-recipient"/></alert></alerts>';
  const errors = verify(buildCib(buildResource('web', parameters + meta), { more }));
  expect(errors).toContainEqual(expect.stringMatching(/target-role.* web .*\*\*\*/));
  expect(readFileSync(resultFile, 'utf8')).not.toContain('secret');
  expect(readFileSync(inputLog, 'utf8')).not.toMatch(/secret-(parameter|recipient)/);
});

test('a missing fence device and a resource that runs twice are left to other checks', () => {
  const status = buildRunningStatus(1, 'web') + buildRunningStatus(2, 'web');
  expect(verify(buildCib(buildResource('web'), { status }))).toEqual([]);
});

test('a constraint that Pacemaker applies to a running clone instance is not an error', () => {
  const cib = buildCib(`<clone id="all">${buildResource('web')}</clone>`, {
    constraints: '<rsc_location id="l" rsc="web" node="node1" score="1"/>',
    status: buildRunningStatus(1, 'web'),
  });
  expect(verify(cib)).toEqual([]);
});

test('on-fail=fence is an error if fencing is disabled', () => {
  const operations =
    '<operations><op id="m" name="monitor" interval="5s" on-fail="fence"/></operations>';
  const cib = buildCib(buildResource('web', operations), {
    options: buildPairs('cluster_property_set', 'o', 'stonith-enabled', 'false'),
    status: buildRunningStatus(1, 'web'),
  });
  expect(verify(cib)).toEqual([expect.stringMatching(/on-fail.*web/)]);
});

test('the result is unknown after crm_verify has failed, until a later attempt succeeds', () => {
  const cib = buildCib(buildResource('web'));
  writeFileSync(join(cwd, 'fails'), '');
  expect(verify(cib)).toBeUndefined();
  rmSync(join(cwd, 'fails'));
  expect(verify(cib)).toBeUndefined();
  const tenMinutesAgo = Date.now() / 1000 - 600;
  utimesSync(join(cwd, 'verified'), tenMinutesAgo, tenMinutesAgo);
  expect(verify(cib)).toEqual([]);
});

test('crm_verify runs again only if the configuration changes', () => {
  const buildWithParameter = (value: string) =>
    buildResource('web', buildPairs('instance_attributes', 'p', 'fake', value));
  verify(buildCib(buildWithParameter('1')));
  rmSync(inputLog);
  verify(
    buildCib(buildWithParameter('2'), {
      epoch: 2,
      status: buildRunningStatus(1, 'web'),
    }),
  );
  expect(existsSync(inputLog)).toBe(false);
  verify(buildCib(buildResource('db')));
  expect(existsSync(inputLog)).toBe(true);
});
