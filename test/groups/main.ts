// npm run soak -- [NAME [ARGUMENT...] | all]
// npm run bench -- [NAME [ARGUMENT...]]
// Runs a group of long tests or a benchmark. Without a name, it lists them.
import { BENCHMARKS, type Group, SOAK_GROUPS } from './groups.ts';
import { runGroup } from './run-group.ts';

const [tier, name, ...args] = process.argv.slice(2);
const groups = tier === 'soak' ? SOAK_GROUPS : BENCHMARKS;
const nameWidth = Math.max(...groups.map((group) => group.name.length));

function formatRow({ name }: Group, minutes: number, text: string): string {
  return `${name.padEnd(nameWidth)} ${`${minutes}`.padStart(4)} min  ${text}`;
}

function listGroups(): string {
  return [
    `Usage: npm run ${tier} -- NAME [ARGUMENT...]`,
    ...(tier === 'soak' ? ['       npm run soak -- all'] : []),
    '',
    ...groups.map((group) => formatRow(group, group.minutes, group.subject)),
    '',
    'The durations are estimates for two cores.',
  ].join('\n');
}

/** Runs each group, also after a failure, and reports the results. Returns whether all passed. */
function runGroups(selected: readonly Group[]): boolean {
  const results = selected.map((group) => {
    console.log(`== ${group.name}: ${group.subject}`);
    const startedAtMs = performance.now();
    const hasPassed = runGroup(group, args);
    const minutes = Math.ceil((performance.now() - startedAtMs) / 60_000);
    return {
      hasPassed,
      row: formatRow(group, minutes, hasPassed ? 'passed' : 'FAILED'),
    };
  });
  console.log(`\n${results.map(({ row }) => row).join('\n')}`);
  return results.every(({ hasPassed }) => hasPassed);
}

const isAll = tier === 'soak' && name === 'all' && args.length === 0;
const selected = groups.filter((group) => isAll || group.name === name);
if (name === undefined) console.log(listGroups());
else if (selected.length > 0) process.exitCode = runGroups(selected) ? 0 : 1;
else {
  console.error(`Cannot run "${[name, ...args].join(' ')}".\n${listGroups()}`);
  process.exitCode = 2;
}
