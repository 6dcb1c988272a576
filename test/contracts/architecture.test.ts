import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';

const files = ['src', 'exporter'].flatMap((directory) =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => join(directory, name)),
);

/** Lists the files and packages that a file imports. */
function listImports(file: string): string[] {
  const text = readFileSync(file, 'utf8');
  const found = text.matchAll(/^(?:import|export)\b[^;]*?from '([^']+)'/gm);
  const loaded = text.matchAll(/import\('([^']+)'/g);
  return Array.from([...found, ...loaded], ([, target = '']) =>
    target.startsWith('.') ? join(dirname(file), target) : target,
  );
}

/** Lists the flags of Node.js in the shebang line. */
const listNodeFlags = (): string[] =>
  /node (.*)/.exec(readFileSync('exporter/main.ts', 'utf8'))?.[1]?.split(' ') ?? [];

/**
 * The directories of `exporter/`, lowest layer first. A directory may import from lower
 * layers only, so directories in the same layer do not import each other.
 */
const layers = [
  ['util'],
  ['model'],
  ['corosync', 'formats'],
  ['collectors', 'peers', 'history'],
  ['health'],
  ['config', 'reboot'],
  ['status', 'monitor'],
  ['metrics', 'demo'],
  ['http'],
  ['cli'],
];

const getDirectory = (path: string) => /^exporter\/([^/]+)\//.exec(path)?.[1];
const getCollector = (path: string) =>
  /^exporter\/collectors\/([^/]+)\//.exec(path)?.[1];
const getLayer = (directory = '') =>
  layers.findIndex((layer) => layer.includes(directory));

function mayImport(file: string, target: string): boolean {
  if (file.startsWith('src/')) return target.startsWith('src/');
  if (file === 'exporter/main.ts' || target.startsWith('src/')) return true;
  const [from, to] = [getCollector(file), getCollector(target)];
  if (from && to) return from === to;
  const [directory, other] = [getDirectory(file), getDirectory(target)];
  return (
    directory === other ||
    (other !== undefined && getLayer(other) < getLayer(directory))
  );
}

test('imports point to lower layers, and collectors do not import each other', () => {
  const directories = new Set(files.flatMap((file) => getDirectory(file) ?? []));
  expect([...directories].sort()).toEqual(layers.flat().sort());
  const violations = files.flatMap((file) =>
    listImports(file)
      .filter((target) => target.endsWith('.ts') && !mayImport(file, target))
      .map((target) => `${file} imports ${target}`),
  );
  expect(violations).toEqual([]);
});

/** The directories of `exporter/history`, lowest layer first. Its own files come last. */
const historyLayers = [
  'clocks',
  'storing',
  'explaining',
  'incidents',
  'recording',
  undefined,
];

test('the directories of the history form no circle', () => {
  const isInHistory = (path: string) => path.startsWith('exporter/history/');
  const getRank = (path: string) =>
    historyLayers.indexOf(/^exporter\/history\/([^/]+)\//.exec(path)?.[1]);
  const violations = files.filter(isInHistory).flatMap((file) =>
    listImports(file)
      .filter((target) => isInHistory(target) && getRank(target) > getRank(file))
      .map((target) => `${file} imports ${target}`),
  );
  expect(violations).toEqual([]);
});

test('health/ and reboot/ know no component, apart from texts and comments', () => {
  const violations = files
    .filter((file) => /^exporter\/(health|reboot)\//.test(file))
    .filter((file) => {
      const code = readFileSync(file, 'utf8').replace(
        /\/\*.*?\*\/|\/\/[^\n]*|'[^'\n]*'|"[^"\n]*"|`[^`]*`/gs,
        '',
      );
      return /pacemaker|proxmox|drbd/i.test([code, ...listImports(file)].join());
    });
  expect(violations).toEqual([]);
});

test('no file imports itself through others, not even for a type', () => {
  const imports = new Map(files.map((file) => [file, listImports(file)]));
  const findReachable = (file: string, seen = new Set<string>()): Set<string> => {
    for (const next of imports.get(file) ?? []) {
      if (!seen.has(next)) findReachable(next, seen.add(next));
    }
    return seen;
  };
  expect(files.filter((file) => findReachable(file).has(file))).toEqual([]);
});

test('the core declares no check and no metric', () => {
  const violations = files
    .filter((file) => file.startsWith('exporter/corosync/'))
    .filter((file) =>
      listImports(file).some((target) =>
        /model\/(check|problem|metric)\b/.test(target),
      ),
    );
  expect(violations).toEqual([]);
});

test('only the client library loads native code, and it needs nothing but koffi and Node.js', () => {
  for (const file of files) {
    const packages = listImports(file).filter(
      (target) =>
        !/^(src|exporter|node:)/.test(target) && !builtinModules.includes(target),
    );
    if (file.startsWith('src/'))
      expect(new Set([...packages, 'koffi']), file).toEqual(new Set(['koffi']));
    else expect(packages, file).not.toContain('koffi');
  }
});

test('the exporter and its helpers track no prefix of cmap, and list no keys', () => {
  const helpers = readdirSync('helpers', { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.py'))
    .map((name) => join('helpers', name));
  const findAll = (paths: string[], pattern: RegExp) =>
    paths.flatMap((path) =>
      (readFileSync(path, 'utf8').match(pattern) ?? []).map((use) => `${path}: ${use}`),
    );
  const sources = files.filter((file) => file.startsWith('exporter/'));
  const flag = 'CmapTrack\\.CMAP_TRACK_(ADD|MODIFY)';
  const otherTracker = `\\.track\\((?!\\w+, ${flag}( \\| ${flag})*\\)).*`;
  expect([
    ...findAll(sources, new RegExp(otherTracker, 'g')),
    ...findAll(sources, /(?<!Object)\.keys\((?!\)).*/g),
    // An argument of its own is executed. In a longer text, the name is a next step.
    ...findAll([...sources, ...helpers], /['"/]corosync-cmapctl['"](?!, '-g',).*/g),
    // These tools list the nodelist.
    ...findAll([...sources, ...helpers], /['"/]corosync-(quorum|cfg)tool['"].*/g),
    ...findAll(helpers, /['"]corosync-\w+ .*|libcmap.*/g),
  ]).toEqual([]);
});

test('no import statement loads node:http, whose exports include a WebSocket client', () => {
  const importsHttp = (file: string): boolean =>
    /^import (?!type )[^;]*'node:http'/m.test(readFileSync(file, 'utf8'));
  expect(files.filter(importsHttp)).toEqual([]);
});

test("the V8 flags of the shebang line keep the code cache of Node.js' own modules valid", () => {
  const readCacheTag = (flags: readonly string[]): string =>
    execFileSync(process.execPath, [...flags, '--print', 'v8.cachedDataVersionTag()'], {
      encoding: 'utf8',
    });
  expect(readCacheTag(listNodeFlags())).toBe(readCacheTag([]));
});

test('the shebang line fits the 127-character limit of old kernels', () => {
  const [line = ''] = readFileSync('exporter/main.ts', 'utf8').split('\n');
  expect(line.length).toBeLessThanOrEqual(127);
});

test('the V8 flags do not fix the random seed, which also seeds hash tables', () => {
  const random = () =>
    execFileSync(process.execPath, [...listNodeFlags(), '--print', 'Math.random()'], {
      encoding: 'utf8',
    });
  expect(random()).not.toBe(random());
});
