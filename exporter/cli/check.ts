import { getLocalNodeName } from '../collectors/corosync/config.ts';
import { listProblems } from '../health/evaluate.ts';
import { groupIntoMessages, type ProblemMessage } from '../health/messages.ts';
import { selectOwnedProblems } from '../health/ownership.ts';
import { blocksReboot, describeUnknownNode } from '../health/reboot-blockers.ts';
import {
  describeResourceManagers,
  findNodeAliases,
} from '../health/resource-managers.ts';
import type { ClusterState } from '../health/state.ts';
import { needsAction, type Problem } from '../model/problem.ts';

/**
 * What a plugin says to Icinga, Nagios, Checkmk or Zabbix. See
 * https://www.monitoring-plugins.org/doc/guidelines.html
 */
export interface CheckOutput {
  readonly status: number;
  readonly output: string;
}

const states = {
  info: [0, 'OK'],
  warning: [1, 'WARNING'],
  critical: [2, 'CRITICAL'],
  unknown: [3, 'UNKNOWN'],
} as const;

/**
 * Reports what somebody has to hear of, or all that is wrong `now`. With a node, only what
 * concerns it.
 */
export function runCheck(state: ClusterState, node?: string, now = false): CheckOutput {
  const names = findNodeAliases(state, describeResourceManagers(state), node);
  // While Corosync is stopped, nobody knows the names.
  if (state.up && node !== undefined && names.length === 0) {
    const known = state.configuration?.nodes.map(({ name }) => name);
    return resultOf('unknown', describeUnknownNode(known, node), []);
  }
  const findAll = () => listProblems(state).filter(needsAction);
  const problems = now
    ? findAll()
    : state.alerts.filter((alert) => alert.state === 'firing');
  const concerns = (problem: Problem) =>
    blocksReboot(names, problem) ||
    names.some((name) => Object.values(problem.labels).includes(name));
  const messages = groupIntoMessages(
    node === undefined
      ? selectOwnedProblems(state, problems)
      : problems.filter(concerns),
  );
  const [worst] = messages;
  if (worst) return resultOf(worst.severity, titleOf(messages), messages);
  if (node !== undefined) return resultOf('info', `${node} has no problems`, []);
  const others = titleOf(groupIntoMessages(findAll()));
  const title =
    others === ''
      ? `${getLocalNodeName(state)} sees no problems`
      : `${getLocalNodeName(state)} has nothing to report. Too new, or reported by another node: ${others}`;
  return resultOf('info', title, []);
}

const titleOf = (messages: readonly ProblemMessage[]): string =>
  messages.map(({ title }) => title).join(', ');

/** One line, and then one for each problem. */
function resultOf(
  severity: ProblemMessage['severity'],
  title: string,
  messages: readonly ProblemMessage[],
): CheckOutput {
  const [status, word] = states[severity];
  const count = (each: ProblemMessage['severity']) =>
    messages.filter((message) => message.severity === each).length;
  const data = `critical=${count('critical')};;0 warning=${count('warning')};0`;
  const lines = messages.map(({ text, command }) =>
    toLine(command ? `${text} Next step: ${command}` : text),
  );
  return {
    status,
    output: [`${toLine(`${word} - ${title}`)} | ${data}`, ...lines].join('\n'),
  };
}

/** After a vertical bar, monitoring systems expect numbers. */
const toLine = (text: string): string => text.replace(/[|\p{C}]/gu, ' ');
