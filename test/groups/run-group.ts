import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { formatSoakTag, type Group } from './groups.ts';

const run = (command: string, args: readonly string[]): boolean =>
  spawnSync(command, args, { stdio: 'inherit' }).status === 0;

/** Lists the test files in which a tag occurs. Vitest would load every file to find them. */
export function listTaggedFiles(tag: string): string[] {
  const pattern = new RegExp(`${RegExp.escape(tag)}(?![\\w-])`);
  return globSync('test/**/*.test.ts', {
    exclude: ['**/node_modules', 'test/groups'],
  }).filter((file) => pattern.test(readFileSync(file, 'utf8')));
}

function runTaggedTests(group: Group, args: readonly string[]): boolean {
  const tag = formatSoakTag(group);
  const files = listTaggedFiles(tag);
  if (files.length === 0) return group.script !== undefined;
  const selected = files.filter(
    (file) => args.length === 0 || args.some((part) => file.includes(part)),
  );
  if (selected.length === 0) {
    console.error(`The files of this group are:\n${files.join('\n')}`);
    return false;
  }
  const workers = group.isTimed ? ['--maxWorkers=1'] : [];
  return run('npx', ['vitest', 'run', `--tagsFilter=${tag}`, ...workers, ...selected]);
}

/**
 * Installs the packages of a group, builds the project, and runs the group's tagged tests and its
 * script. Returns whether all of that succeeded. Arguments go to the script, which then runs
 * alone. Without a script, they select test files by a part of their path.
 */
export function runGroup(group: Group, args: readonly string[]): boolean {
  const { script, packages = [], isRootless = false } = group;
  const isRoot = process.getuid?.() === 0;
  if (!isRoot && !isRootless) {
    console.error(`Run ${group.name} as root, on Debian or Ubuntu.`);
    return false;
  }
  if (isRoot && !run('bash', ['test/setup', ...packages])) return false;
  if (!run('npm', ['run', '--silent', 'build'])) return false;
  if (script === undefined) return runTaggedTests(group, args);
  const haveTestsPassed = args.length > 0 || runTaggedTests(group, []);
  return run('bash', ['-c', `${script} "$@"`, group.name, ...args]) && haveTestsPassed;
}
