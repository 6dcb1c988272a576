import { expect, test } from 'vitest';
import { pacemakerCollector } from '../../../exporter/collectors/pacemaker/collector.ts';
import { PacemakerStatusReader } from '../../../exporter/collectors/pacemaker/reading/reader.ts';
import { evaluateChecks } from '../../../exporter/health/evaluate.ts';
import { buildCluster } from '../../support/states.ts';

const ID = 'PacemakerNotRunning';

/** Returns the delay of the alert on a node whose Pacemaker is stopped, or why there is none. */
async function evaluateStopped(
  services: string | undefined,
  options = {},
  checks: Record<string, number> = {},
) {
  const files: Record<string, string | undefined> = {
    status: '',
    savedCib: services && `<saved-cib services="${services}" />\n`,
  };
  const reader = new PacemakerStatusReader((name) =>
    files[name] === undefined ? undefined : { text: files[name], ageMs: Infinity },
  );
  const cluster = buildCluster({ groups: [], ...options });
  const overrides = Object.entries(checks).map(([key, forSeconds]) => {
    const [checkId = '', subject] = key.split(' ');
    return { key, selector: { checkId, subject }, forSeconds };
  });
  const { problems, unknownChecks } = evaluateChecks({
    ...cluster,
    ...(await reader.report(cluster)).state,
    settings: { ...cluster.settings, overrides },
  });
  const problem = problems.find(({ check }) => check.id === ID);
  return problem?.forSeconds ?? (unknownChecks.has(ID) ? 'unknown' : 'quiet');
}

const controllers = (members: object) => ({
  groups: [{ name: 'crmd', members, pid: 0 }],
});

test.each([
  ['a boot', 120, 'wanted', {}],
  ['a stop everywhere', 120, 'wanted', controllers({ 1: 0, 2: 0 })],
  ['a damaged CIB', 120, 'unreadable', {}],
  ['no wanted service', 'quiet', 'none', {}],
  ['Pacemaker on another node', 'quiet', 'wanted', controllers({ 1: 0, 2: 1 })],
  ['no quorum', 'quiet', 'wanted', { absent: [2, 3] }],
  ['unreadable groups', 'unknown', 'wanted', { groups: undefined }],
  ['no result of the helper', 'unknown', undefined, {}],
  ['a value of a later helper', 'unknown', 'other', {}],
])('with %s, the result is %s', async (_, expected, services, options) => {
  expect(await evaluateStopped(services, options)).toBe(expected);
});

test.each([
  [{ PacemakerDown: Infinity }, Infinity],
  [{ 'PacemakerDown node1': Infinity }, Infinity],
  [{ 'PacemakerDown node3': Infinity }, 120],
  [{ PacemakerDown: 3600 }, 120],
  [{ PacemakerDown: Infinity, [ID]: 60 }, 60],
])('with the overrides %o on node1, the delay is %d', async (checks, expected) => {
  expect(await evaluateStopped('wanted', {}, checks)).toBe(expected);
});

test.each([
  ['PacemakerDown', true],
  ['CorosyncLinkDown', false],
])(
  'after a restart during %s, Pacemaker without its helper counts as down: %s',
  async (checkId, isDown) => {
    const reader = pacemakerCollector.createReader?.({
      failingBeforeRestart: new Set([checkId]),
    });
    const cluster = buildCluster({ groups: [] });
    const state = { ...cluster, ...(await reader?.report(cluster))?.state };
    expect(evaluateChecks(state).problems.map(({ check }) => check.id)).toEqual(
      isDown ? ['PacemakerDown'] : [],
    );
  },
);
