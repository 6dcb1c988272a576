import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import type { Lab } from '../lab/lab.ts';
import { tempDir } from '../support/temp-dir.ts';

/**
 * Compiles a program in a project that has installed the built package, and returns the path
 * of the result. It throws if the program or the package's declarations have a type error.
 */
export function compileProgram(source: string, options: object): string {
  const project = mkdtempSync(join(tempDir, 'program'));
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(resolve('.'), join(project, 'node_modules/corosync-exporter'));
  symlinkSync(resolve('node_modules/@types'), join(project, 'node_modules/@types'));
  writeFileSync(join(project, 'program.mts'), source);
  const compilerOptions = { strict: true, module: 'nodenext', ...options };
  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  // The compiler prints its errors to standard output.
  execFileSync('node_modules/.bin/tsc', ['-p', project], { stdio: ['ignore', 2, 2] });
  return join(project, 'program.mjs');
}

/** Compiles the program under a heading of src/README.md, and reads its documented output. */
export function compileGuideProgram(heading: string): {
  file: string;
  lines: string[];
} {
  const section = readFileSync('src/README.md', 'utf8').split(`\n## ${heading}\n`)[1];
  const [, source = '', output = ''] =
    /^```ts\n(.*?)^```$.*?^```\n(.*?)\n```$/ms.exec(section ?? '') ?? [];
  const options = { target: 'es2022', types: ['node'], skipLibCheck: true };
  return { file: compileProgram(source, options), lines: output.split('\n') };
}

/** A program that runs on a node. */
export interface RunningProgram {
  /** What it has printed so far, to standard output and standard error. */
  readLines(): string[];
  /** Sends SIGTERM, and resolves to the exit status. */
  stop(): Promise<number | null>;
}

/** Starts a program with a Node.js executable. */
export function startProgram(
  lab: Lab,
  nodeid: number,
  file: string,
  node = process.execPath,
): RunningProgram {
  const child = lab.spawn(nodeid, node, [file], { stdio: ['ignore', 'pipe', 'pipe'] });
  const closed = once(child, 'close');
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream?.on('data', (text) => (output += text));
  return {
    readLines: () => output.split('\n').slice(0, -1),
    stop: async () => {
      child.kill('SIGTERM');
      return (await closed)[0];
    },
  };
}
