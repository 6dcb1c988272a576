import { assert, property, string } from 'fast-check';
import { expect, test } from 'vitest';
import { buildNagiosCheckResult } from '../../exporter/cli/check/check.ts';
import { diagnoseCluster } from '../../exporter/cli/doctor/findings.ts';
import { NEXT_STEP } from '../../exporter/formats/next-step.ts';
import { serializeStatusV1 } from '../../exporter/http/api/status-v1.ts';
import { renderPage } from '../../exporter/http/status-page/page.ts';
import { formatNextStep, SHOW_VOTES } from '../../exporter/model/next-step.ts';
import { listProblems } from '../support/evaluate.ts';
import {
  buildCluster,
  buildPacemaker,
  buildPacemakerNode,
  buildResource,
} from '../support/states.ts';

/** Builds the view of node 1, in which web waits for a node to join. Pacemaker has its own names. */
function buildFailureOn(node: string) {
  const web = buildResource('web', [], {
    cause: { kind: 'offline', nodes: [node], pendingNodes: [node] },
  });
  const nodes = [1, 2, 10].map((id) => buildPacemakerNode(id, { name: `pcmk${id}` }));
  const state = buildCluster({ pacemaker: buildPacemaker([web], { nodes }) });
  const alerts = listProblems(state).map((problem) => ({
    ...problem,
    state: 'firing' as const,
    activeSeconds: 600,
    isHeld: false,
  }));
  return { ...state, alerts };
}

function listOutputs(node: string): string[] {
  const state = buildFailureOn(node);
  return [
    JSON.stringify(serializeStatusV1(state)),
    renderPage(state),
    buildNagiosCheckResult(state).output,
    buildNagiosCheckResult(state, undefined, true).output,
    JSON.stringify(diagnoseCluster(state)),
  ];
}

test('status, the page, check and doctor do not suggest ssh to their own node', () => {
  for (const output of listOutputs('pcmk1')) {
    expect(output).toContain('systemctl status pacemaker');
    expect(output).not.toContain('ssh pcmk1 ');
  }
});

test('they keep ssh to another node, even if its name starts like the local one', () => {
  for (const output of listOutputs('pcmk10'))
    expect(output).toContain('ssh pcmk10 systemctl status pacemaker');
});

test('an alert keeps ssh, because its notification is read elsewhere', () => {
  expect(buildFailureOn('pcmk1').alerts.map(({ command }) => command)).toContainEqual(
    expect.stringMatching(/^ssh pcmk1 systemctl/),
  );
});

test("a peer's next step keeps its text, whatever it contains", async () => {
  await assert(
    property(string(), string(), (host, command) => {
      for (const text of [formatNextStep({ host, command }), formatNextStep(command)])
        expect(NEXT_STEP.encode(NEXT_STEP.decode(text))).toBe(text);
    }),
    { seed: 1 },
  );
});

test("a peer's next step regains its host, and whether it shows the votes", () => {
  for (const step of [{ host: 'node1', command: 'uptime   # why' }, SHOW_VOTES])
    expect(NEXT_STEP.decode(NEXT_STEP.encode(step))).toEqual(step);
});
