import { readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, resolve } from 'node:path';
import timers from 'node:timers/promises';
import { afterAll, vi, type WorkerGlobalState } from 'vitest';

// Runs before each unit test file. The files share worker processes, so that the modules of
// the product are evaluated once per worker. This keeps one file from affecting the next.

const TEST_DIRECTORY = resolve('test');

// Vitest has no public way to reset only some modules, or to forget all module mocks.
const { __vitest_worker__: worker, __vitest_mocker__: mocker } =
  globalThis as unknown as {
    __vitest_worker__: WorkerGlobalState;
    __vitest_mocker__: { reset(): void };
  };

const listModules = (...directories: string[]) =>
  [...worker.evaluatedModules.idToModuleMap.values()].filter(({ id }) =>
    directories.some((directory) => id.startsWith(`${resolve(directory)}/`)),
  );

/** Makes the next import of each of these modules evaluate it again. */
function unloadModules(modules: readonly object[]): void {
  for (const module of modules)
    Object.assign(module, { promise: undefined, exports: undefined, evaluated: false });
}

/** Whether a test file, or a test module that it imports, replaces any module. */
function mocksModules(path: string, visited = new Set<string>()): boolean {
  if (!path.startsWith(TEST_DIRECTORY) || visited.has(path)) return false;
  visited.add(path);
  const source = readFileSync(path, 'utf8');
  // After such a mock of node:fs, file streams hang in later test files of the worker.
  if (/\bvi\.mock\('node:[^']*', \{ spy: true/.test(source))
    throw new Error(
      `${path}: mock single functions of a Node.js module, with a factory`,
    );
  if (/\bvi\.(mock|doMock|resetModules)\(/.test(source)) return true;
  return [...source.matchAll(/^(?:import|\}).* '(\.[^']*\.ts)';$/gm)].some(
    ([, imported = '']) => mocksModules(resolve(dirname(path), imported), visited),
  );
}

/** Gives this file its own instances of the product's modules, which see its mocks. */
function isolateProductModules(): void {
  const listProductModules = () =>
    listModules('src', 'exporter', 'scripts', 'dashboards');
  const shared = listProductModules().map((module) => {
    const { promise, exports, evaluated } = module;
    return { module, state: { promise, exports, evaluated } };
  });
  unloadModules(listProductModules());
  afterAll(() => {
    mocker.reset();
    for (const [id, module] of worker.evaluatedModules.idToModuleMap)
      if (id.startsWith('mock:')) worker.evaluatedModules.invalidateModule(module);
    unloadModules(listProductModules());
    for (const { module, state } of shared) Object.assign(module, state);
  });
}

// Test modules have state, and register hooks when they are imported.
unloadModules(listModules('test'));
if (mocksModules(worker.filepath ?? '')) isolateProductModules();

const realSleep = timers.setTimeout;
afterAll(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
  timers.setTimeout = realSleep;
  syncBuiltinESMExports();
  process.exitCode = undefined;
});
