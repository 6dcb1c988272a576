import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseAst } from 'vitest/node';
import {
  EXPORTER_DETECTED_OBSTACLE_KINDS,
  explainObstacleWithNextStep,
  SIMULATED_OBSTACLE_KINDS,
} from '../../exporter/collectors/pacemaker/causes.ts';

// These tests read the source, because no single cluster has every problem.

// biome-ignore lint/suspicious/noExplicitAny: each kind of syntax node has other fields
type Syntax = any;

/** Stands for a value that is only known at run time. */
const UNKNOWN = '…';

/** Returns the text of a string expression. A call such as wrapCommandInSsh() ends in the command. */
function flatten(node: Syntax): string {
  if (node?.type === 'Literal' && typeof node.value === 'string') return node.value;
  if (node?.type === 'TaggedTemplateExpression') return flatten(node.quasi);
  if (node?.type === 'CallExpression') return flatten(node.arguments.at(-1));
  if (node?.type !== 'TemplateLiteral') return UNKNOWN;
  return node.quasis
    .map(
      ({ value, tail }: Syntax, i: number) =>
        value.raw + (tail ? '' : flatten(node.expressions[i])),
    )
    .join('');
}

/** Lists the outermost string expressions in a syntax tree. */
function listStrings(node: Syntax): string[] {
  if (typeof node !== 'object' || node === null) return [];
  if (node.type === 'Literal' || node.type === 'TemplateLiteral')
    return [flatten(node)];
  return Object.values(node).flatMap(listStrings);
}

/** The top-level declarations of the source files that can suggest commands. */
const declarations = [
  'corosync',
  'collectors',
  'reboot',
  'status',
  'health',
  'history',
  'model',
  'peers',
]
  .flatMap((name) =>
    readdirSync(join('exporter', name), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts'))
      .map((file) => join('exporter', name, file)),
  )
  .flatMap((file) => {
    const source = readFileSync(file, 'utf8');
    return parseAst(source, { lang: 'ts' }).body.map((node: Syntax) => ({
      file,
      source: source.slice(node.start, node.end),
      strings: listStrings(node),
    }));
  });

const STARTS_WITH_TOOL =
  /^(ssh|timeout \d+|systemctl|journalctl|crm_\w+|crmadmin|cibadmin|stonith_admin|attrd_updater|corosync-(cfgtool|cmapctl|quorumtool|qdevice-tool)|drbd(adm|setup)|ha-manager|pve(cm|sr|sm|sh)|qm|pct|rm|mv|cp|modprobe|dkms|dlm_tool) /;

/** The commands that change nothing that is running. */
const HARMLESS = [
  /^(ssh \w+ )?(journalctl|ping) /,
  /^(crm_mon|crm_simulate|crm_verify) /,
  /^(systemctl|drbdadm|drbdsetup|ha-manager|pvecm|pvesr|pvesm|dkms|dlm_tool) (status|cat|ls|config|nodes|--failed)\b/,
  /^corosync-(cfgtool -[ns]|cmapctl (-m stats|-g|[a-z])|qdevice-tool -s|quorumtool -s)/,
  /^stonith_admin --(list|history)/,
  /^(crm_resource --(constraints|why)|crm_ticket --info|cibadmin --query) /,
  /^crm_attribute .* --query$/,
  /^crm_resource --resource \S+ --get-parameter /,
  // Suggested only if the votes that are present are enough afterwards.
  /^corosync-quorumtool -e /,
  // The node is no longer in corosync.conf.
  /^crm_node --force --remove /,
  / --set-parameter interleave --parameter-value true$/,
];

const isHarmless = (command: string): boolean =>
  HARMLESS.some((pattern) => pattern.test(command));

test('code that suggests a command with side effects also adds a comment to it', () => {
  const uncommented = declarations
    // The next test covers this file, which assembles its commands in several steps.
    .filter(({ file }) => !file.endsWith('pacemaker/causes.ts'))
    // These files list numbered steps, which state their risks in prose.
    .filter(({ file }) => !/reboot[/-]procedure\.ts$/.test(file))
    // These DRBD functions add the comment, or return only a part of a command or comment.
    .filter(
      ({ source }) =>
        !/formatCommandToRunOnNode\(|function (formatReconnect|suggestDataRecovery)/.test(
          source,
        ),
    )
    .filter(({ strings }) => !strings.some((text) => text.includes('   # ')))
    .flatMap(({ strings }) => strings)
    .map((text) => text.replace(/^((ssh (-- )?…|timeout \d+) )+/, ''))
    .filter((text) => STARTS_WITH_TOOL.test(text));
  expect(uncommented.length).toBeGreaterThan(20);
  expect(uncommented.filter((text) => !isHarmless(text))).toEqual([]);
});

test('the command for each Pacemaker cause is harmless, or has a comment', () => {
  const uncommented = [...SIMULATED_OBSTACLE_KINDS, ...EXPORTER_DETECTED_OBSTACLE_KINDS]
    .map(
      (kind) =>
        explainObstacleWithNextStep({ kind, name: 'a', detail: 'b', nodes: ['c'] })
          .command,
    )
    .filter((command) => !command.includes('   # '));
  expect(uncommented.filter((command) => !isHarmless(command))).toEqual([]);
});

test('no suggested command contains a pipe, which check could not print', () => {
  const strings = declarations.flatMap((declaration) => declaration.strings);
  expect(strings.filter((text) => text.includes(' | '))).toEqual([]);
});

test('every suggested ping has a count, so that it ends by itself', () => {
  const pings = declarations
    .flatMap(({ strings }) => strings)
    .filter((text) => text.startsWith('ping '));
  expect(pings.length).toBeGreaterThan(3);
  expect(pings.filter((text) => !text.includes(' -c '))).toEqual([]);
});
