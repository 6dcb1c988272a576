import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseAst } from 'vitest/node';
import { parse as parseYaml } from 'yaml';

// A next step never stops, demotes, disconnects, fences or removes anything, discards data or
// lowers votes. Nor does it reload Corosync, start Pacemaker or end maintenance, which can lose
// quorum or fence a node after a mistake.
// These tests read the source, because no fixture reaches every branch.

/** The commands that a message may suggest. `…` is a value that is only known at run time. */
const ALLOWED_FORMS = [
  // Read
  '(cat|df|diff|findmnt|grep|journalctl|less|ls|modinfo|sha256sum|uptime|vmstat)( .*)?',
  '(corosync-exporter|crm_mon|crm_simulate|crm_verify|ping) .*',
  '(dkms|drbdadm|drbdsetup|ha-manager|pvecm|pvesm|pvesr|systemctl) status( .*)?',
  'systemctl (cat \\S+|--failed)',
  'ip (-\\w+ )*(address|link|(link|neighbour) show …)',
  'nft list ruleset|iptables-save',
  'corosync -t|corosync-(cfgtool -[ns]|quorumtool -s|qdevice-tool -sv?)',
  'corosync-cmapctl( -m stats| -g \\S+|( [a-z]\\S+)+)',
  'cibadmin --query .*|crm_attribute .* --query|crm_ticket --info --ticket …',
  'crm_resource (--(constraints|query-xml|why) --resource …|--resource … --get-parameter \\w+)',
  'stonith_admin --(list-registered|list …|history … --verbose)',
  'pvecm nodes|pvenode task list .*|dlm_tool (ls|status)|ceph osd (tree.*|pool ls detail)',
  // Start
  'systemctl (start corosync|enable --now …|restart( corosync-exporter\\S*)+)',
  'drbdadm resume-sync …|qm resume …',
  // Refresh, or clear a failure, a ban, a standby or a target role
  'crm_resource --(refresh|cleanup|clear)( --(resource|node) …)*',
  'stonith_admin --cleanup --history …|crm_standby --node … --delete',
  'crm_resource --resource … --meta --delete-parameter target-role',
  // Set an option that stops no service
  'crm_resource --resource … (--meta )?--set-parameter (interleave|pcmk_delay_max) --parameter-value.*',
].map((form) => new RegExp(`^(timeout \\d+ )?(${form})$`));

/** Matches a call of a program that can change a cluster, also inside a sentence or a comment. */
const CALL_IN_TEXT =
  /(?<![\w./=-])(?=((?:crm\w*|cibadmin|stonith_admin|attrd_updater|pcs|corosync-\w*(?:tool|ctl|-tool)|drbd(?:adm|setup|meta)|ha-manager|pve(?:cm|node|sh|sm|sr)|qm|pct|dlm_tool|ceph osd|systemctl|ip|ifdown|nft|iptables|p?kill|killall|rm|rmmod|mv|umount) [^ ].*?)(?: {3}#| &&|[;")]|[,.] |\.?$))/gm;

/** Names a possible cause, and is no suggestion. */
const MENTIONS = ['drbdadm suspend-io'];

/** The functions whose commands only `may-reboot` prints, as a procedure for that reboot. */
const REBOOT_PROCEDURES = ['formatStopGuestCommand', 'suggestFallback'];

// biome-ignore lint/suspicious/noExplicitAny: each kind of syntax node has other fields
type Syntax = any;

function listNodes(node: Syntax, found: Syntax[] = []): Syntax[] {
  if (typeof node !== 'object' || node === null) return found;
  if (REBOOT_PROCEDURES.includes(node.id?.name)) return found;
  found.push(node);
  for (const child of Object.values(node)) listNodes(child, found);
  return found;
}

/** Lists the texts that a string literal, or a choice between such literals, can have. */
function listTexts(node: Syntax): string[] {
  if (node?.type === 'ConditionalExpression')
    return [node.consequent, node.alternate].flatMap(listTexts);
  if (node?.type === 'LogicalExpression') return listTexts(node.right);
  if (node?.type === 'TemplateLiteral')
    return [node.quasis.map(({ value }: Syntax) => value.cooked).join('…')];
  return node?.type === 'Literal' && typeof node.value === 'string' ? [node.value] : [];
}

/** Returns the part of an expression that is a shell line, whichever program it calls. */
function findShellLine(node: Syntax): Syntax {
  if (node.tag?.name === 'sh') return node.quasi;
  if (node.callee?.name?.startsWith('wrapCommandInSsh')) return node.arguments.at(-1);
  if (/command$|^SHOW_|^fix$|^firstStep$/i.test((node.key ?? node.id)?.name ?? ''))
    return node.value ?? node.init?.body ?? node.init;
  return listTexts(node).some((text) => text.includes('   # ')) ? node : undefined;
}

const nodes = readdirSync('exporter', { recursive: true, encoding: 'utf8' })
  // `doctor` and the procedures of `may-reboot` answer an explicit question.
  .filter((file) => file.endsWith('.ts') && !/^cli\/|reboot[/-]procedure/.test(file))
  .flatMap((file) =>
    listNodes(parseAst(readFileSync(join('exporter', file), 'utf8'), { lang: 'ts' })),
  );

const annotations = ['config/alerts.yml']
  .flatMap((file) => parseYaml(readFileSync(file, 'utf8')).groups)
  .flatMap(({ rules }) => rules)
  .flatMap((rule): string[] => Object.values(rule.annotations ?? {}));
/** The texts of notifications, with each action of a template as a value. */
const notifications = [
  ...annotations,
  readFileSync('config/corosync.tmpl', 'utf8'),
].map((text) => text.replace(/\{\{.*?\}\}/gs, '…'));

const texts = [...nodes.flatMap(listTexts), ...notifications];

const listForbidden = (commands: readonly string[]): string[] =>
  [...new Set(commands)].filter(
    (command) => !ALLOWED_FORMS.some((form) => form.test(command)),
  );

test('every next step consists of allowed commands', () => {
  const nextSteps = notifications.flatMap(
    (text) => /Next step, on [^:]+: ([^…\n]+)/.exec(text)?.[1] ?? [],
  );
  const commands = [...nodes.map(findShellLine).flatMap(listTexts), ...nextSteps]
    .flatMap((line) => line.replace(/ {3}# .*/, '').split(/; | && /))
    // What starts with a value or a variable is checked where that is defined.
    .filter((command) => !/^(…*$|… '|\$)/.test(command));
  expect(commands.length).toBeGreaterThan(100);
  expect(listForbidden(commands)).toEqual([]);
});

test('no cause, comment or notification suggests another command', () => {
  const calls = texts.flatMap((text) =>
    Array.from(text.matchAll(CALL_IN_TEXT), ([, call = '']) => call),
  );
  expect(calls.length).toBeGreaterThan(100);
  expect(listForbidden(calls)).toEqual(MENTIONS);
});

test('no suggested command contains a pipe, which check could not print', () => {
  expect(texts.filter((text) => text.includes(' | '))).toEqual([]);
});

test('every suggested ping has a count, so that it ends by itself', () => {
  const pings = texts.filter((text) => text.startsWith('ping '));
  expect(pings.length).toBeGreaterThan(3);
  expect(pings.filter((text) => !text.includes(' -c '))).toEqual([]);
});
