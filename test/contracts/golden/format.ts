import { stringify } from 'yaml';
import type { Json, Output } from './output.ts';

/**
 * Formats the output of a scenario as the text of its golden file. Most series are equal in all
 * scenarios, so with a baseline, it lists only the metrics that differ from it.
 */
export function formatOutput(output: Output, baseline?: Output): string {
  const { api, responses, files, peerMessages, lockMessages } = output;
  const sections: Record<string, string> = {
    [baseline ? '/metrics, compared with the baseline' : '/metrics']: formatMetrics(
      output,
      baseline,
    ),
    '/api/v1/status': formatJson(api.status),
    '/api/v1/history': formatJson(api.history),
    '/api/v1/may-reboot': responses.length > 0 ? formatJson(responses) : '',
    ...Object.fromEntries(
      Object.entries(files).map(([name, text]) => [
        `state file ${name}`,
        omitReplacedRecords(text),
      ]),
    ),
    'messages to peers': peerMessages.join('\n'),
    'lock messages': lockMessages.join('\n'),
  };
  return Object.entries(sections)
    .filter(([, text]) => text !== '')
    .map(([title, text]) => `## ${title}\n${text.trim()}\n`)
    .join('\n');
}

/** The history file gets the record of the current ring again and again. The last one counts. */
function omitReplacedRecords(text: string): string {
  const linesByIdentity = new Map<string | number, string>();
  for (const [index, line] of text.split('\n').filter(Boolean).entries()) {
    const { stay } = JSON.parse(line);
    const identity = stay ? `${stay.ring} ${stay.by} ${stay.boot}` : index;
    linesByIdentity.delete(identity);
    linesByIdentity.set(identity, line);
  }
  return [...linesByIdentity.values()].join('\n');
}

const formatJson = (value: Json): string => stringify(value, { lineWidth: 0 });

function formatMetrics({ metrics }: Output, baseline?: Output): string {
  const base = baseline?.metrics ?? {};
  return Object.keys({ ...base, ...metrics })
    .filter((series) => metrics[series] !== base[series])
    .toSorted()
    .map((series) => `${series} ${metrics[series] ?? 'absent'}`)
    .join('\n');
}
