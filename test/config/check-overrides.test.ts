import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  assert,
  boolean,
  constantFrom,
  property,
  string,
  stringMatching,
} from 'fast-check';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { buildNagiosCheckResult } from '../../exporter/cli/check/check.ts';
import { diagnoseCluster } from '../../exporter/cli/doctor/findings.ts';
import { logUnmatchedCheckOverrides } from '../../exporter/cli/unused-overrides.ts';
import { readConfig } from '../../exporter/config/config.ts';
import { ConfigError } from '../../exporter/config/config-error.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import { allChecks, PROMETHEUS_ONLY_ALERTS } from '../../exporter/health/catalog.ts';
import { evaluateChecks } from '../../exporter/health/evaluate.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { renderPage } from '../../exporter/http/status-page/page.ts';
import { log } from '../../exporter/util/log.ts';
import { evaluate, listProblems } from '../support/evaluate.ts';
import { scaleRuns } from '../support/quick-run.ts';
import {
  buildCluster,
  buildPacemaker,
  buildPacemakerNode,
  buildResource,
} from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';

const file = join(tempDir, 'exporter.yml');
const RUNS = { seed: 1, numRuns: scaleRuns(200) };
const DEFAULT_SECONDS = 120;

async function readOverrides(text: string) {
  writeFileSync(file, text);
  return (await readConfig({}, file)).overrides;
}

const configure = async (state: ClusterState, text: string): Promise<ClusterState> =>
  evaluate({
    ...state,
    settings: { overrides: await readOverrides(text) },
  });

const buildStopped = (...ids: string[]) =>
  buildCluster({ pacemaker: buildPacemaker(ids.map((id) => buildResource(id, []))) });

/** Returns the delay of each PacemakerResourceDown problem, by resource. */
async function getDelays(text: string, ids = ['web', 'db']) {
  const problems = listProblems(await configure(buildStopped(...ids), text));
  return Object.fromEntries(
    problems
      .filter(({ check }) => check.id === 'PacemakerResourceDown')
      .map(({ labels, forSeconds }) => [labels.resource, forSeconds]),
  );
}

describe('the section checks', () => {
  test.each([
    ['PacemakerResourceDown: 10m', 600, 600],
    ['PacemakerResourceDown: 1h30m', 5_400, 5_400],
    ['PacemakerResourceDown: 1w', 604_800, 604_800],
    ['PacemakerResourceDown: 0', 0, 0],
    ['PacemakerResourceDown:', DEFAULT_SECONDS, DEFAULT_SECONDS],
    ['PacemakerFailoverNotReady: never', DEFAULT_SECONDS, DEFAULT_SECONDS],
    ['PacemakerResourceDown web: never', Infinity, DEFAULT_SECONDS],
    ['PacemakerResourceDown:\n    web: 5m\n    db: never', 300, Infinity],
    ['PacemakerResourceDown web: 5m\n  PacemakerResourceDown: 1h', 300, 3_600],
    ['PacemakerResourceDown: 1h\n  PacemakerResourceDown web: 5m', 300, 3_600],
  ])('%j sets the delays of web and db to %d and %d s', async (lines, web, db) => {
    expect(await getDelays(`checks:\n  ${lines}`)).toEqual({ web, db });
  });

  test.each(['vm:100', 'db.example.com', 'a.b:0', '1.10', '100'])(
    'the subject %s works after the ID and as a nested key',
    async (name) => {
      for (const key of [` ${name}`, `:\n    ${name}`])
        expect(
          await getDelays(`checks:\n  PacemakerResourceDown${key}: 5m`, [name, 'db']),
        ).toEqual({ [name]: 300, db: DEFAULT_SECONDS });
    },
  );

  test('a delay of 0 fires at once, and never does not fire', async () => {
    const getStatus = async (delay: string) => {
      const text = `checks:\n  PacemakerResourceDown: ${delay}`;
      const state = await configure(buildStopped('web'), text);
      const alerts = new AlertTracker().update(evaluateChecks(state));
      expect(renderPage(state)).toContain('web is not running on any online node');
      return [alerts[0]?.state, buildNagiosCheckResult({ ...state, alerts }).status];
    };
    expect(await getStatus('0')).toEqual(['firing', 2]);
    expect(await getStatus('1m')).toEqual(['pending', 0]);
    expect(await getStatus('never')).toEqual([undefined, 0]);
  });

  test.each(PROMETHEUS_ONLY_ALERTS)(
    '%s is refused, with a pointer to Alertmanager',
    async (id) => {
      for (const key of [id, `${id} node1`])
        await expect(readOverrides(`checks:\n  ${key}: never`)).rejects.toThrow(
          /Alertmanager/,
        );
    },
  );

  test.each([
    ['pacemakerresourcedown: 5m', /:2: .* Write PacemakerResourceDown$/],
    ['web is down: 5m', /:2: .* unknown check. Use the ID/],
    ['PacemakerResourceGone: 5m', /:2: .* unknown check/],
    [
      'PacemakerResourceDown: 5',
      /:2: .* write a duration such as 20m, or never, not "5"/,
    ],
    ['PacemakerResourceDown: [5m, 1h]', /:2: .* write a duration/],
  ])('%j is refused', async (line, message) => {
    await expect(readOverrides(`checks:\n  ${line}`)).rejects.toThrow(message);
  });

  test('every check ID with any subject is parsed into exactly those two', async () => {
    const ids = constantFrom(
      ...allChecks.filter(({ labels }) => labels.length > 0).map(({ id }) => id),
    );
    const subjects = stringMatching(/^[\w/][\w.:/@ -]{0,20}\w$/);
    await assert(
      property(ids, subjects, boolean(), async (checkId, subject, isNested) => {
        const checks = isNested
          ? { [checkId]: { [subject]: '1m' } }
          : { [`${checkId} ${subject}`]: '1m' };
        expect(await readOverrides(stringify({ checks }))).toMatchObject([
          { selector: { checkId, subject }, forSeconds: 60 },
        ]);
      }),
      RUNS,
    );
  });

  test('a name for a check that concerns the whole cluster is refused', async () => {
    await expect(
      readOverrides('checks:\n  PacemakerFencingDisabled node1: never'),
    ).rejects.toThrow(/without a name/);
  });

  test('any key either yields an override or is refused, and is never ignored', async () => {
    const endings = constantFrom('', ' is down', 'CorosyncDown', ' and ', '.');
    await assert(
      property(endings, string({ unit: 'binary' }), endings, async (...parts) => {
        const text = stringify({ checks: { [parts.join('')]: 'never' } });
        const result = await readOverrides(text).catch((error) => error);
        if (!(result instanceof ConfigError)) expect(result.length).toBeGreaterThan(0);
      }),
      RUNS,
    );
  });

  test('the examples in config/exporter.yml and the documentation are valid', async () => {
    const sample = readFileSync('config/exporter.yml', 'utf8')
      .replace(/^#(?=\w+:$| {2}\S)/gm, '')
      .replace(/^ {2}config\.file:.*/m, '');
    expect(await readOverrides(sample)).toHaveLength(3);
    const document = readFileSync('docs/configuration.md', 'utf8');
    const examples = document.match(/^checks:\n( .*\n)+/gm) ?? [];
    expect(examples).toHaveLength(1);
    for (const text of examples) expect(await readOverrides(text)).not.toEqual([]);
  });
});

describe('an override that matches nothing', () => {
  const CHECK_ID = 'CorosyncExporterUnusedOverride';
  const buildStandby = () =>
    buildCluster({
      pacemaker: buildPacemaker(
        [buildResource('web', ['node1']), buildResource('db', ['node2'])],
        {
          nodes: [
            buildPacemakerNode(1),
            buildPacemakerNode(2),
            buildPacemakerNode(3, { standby: true }),
          ],
        },
      ),
    });

  test.each([
    'PacemakerUnattended Node3',
    'PacemakerUnattended node3.example.com',
    'PacemakerUnattended node3 is in standby',
  ])('%j is shown by doctor and on the page', async (key) => {
    const state = await configure(buildStandby(), `checks:\n  ${key}: never`);
    expect(diagnoseCluster(state)).toContainEqual(
      expect.objectContaining({
        level: 'note',
        text: `${CHECK_ID}: The setting "${key}" matches nothing`,
      }),
    );
    expect(renderPage(state)).toContain(`>${CHECK_ID}</a>`);
  });

  test.each([
    'PacemakerUnattended',
    'PacemakerUnattended node2',
    'PacemakerResourceDown web',
    'CorosyncLinkDown 1',
  ])('%j is not reported, even while its check passes', async (key) => {
    const state = await configure(buildStandby(), `checks:\n  ${key}: never`);
    expect(listProblems(state).map(({ check }) => check.id)).not.toContain(CHECK_ID);
  });

  test('is logged once, however often the cluster is read', async () => {
    const state = await configure(
      buildStandby(),
      'checks:\n  PacemakerUnattended Node3: 1h',
    );
    const warn = vi.spyOn(log, 'warn').mockReturnValue();
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const read = vi.fn(async () => state);
    logUnmatchedCheckOverrides({ read });
    await vi.advanceTimersByTimeAsync(3_600_000);
    expect(read.mock.calls.length).toBeGreaterThan(1);
    expect(warn.mock.calls.map(([, fields]) => fields)).toMatchObject([
      { check: CHECK_ID, setting: 'PacemakerUnattended Node3' },
    ]);
  });
});
