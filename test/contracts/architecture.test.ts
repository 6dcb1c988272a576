import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';

const files = ['src', 'exporter'].flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => join(folder, name)),
);

/** The files and packages that a file imports, and those whose values it needs. */
function importsOf(file: string): { all: string[]; values: string[] } {
  const text = readFileSync(file, 'utf8');
  const found = text.matchAll(/^(import type|import|export)\b[^;]*?from '([^']+)'/gm);
  const loaded = text.matchAll(/(import)\('([^']+)'/g);
  const targets = Array.from([...found, ...loaded], ([, kind, target = '']) => ({
    isType: kind === 'import type',
    target: target.startsWith('.') ? join(dirname(file), target) : target,
  }));
  return {
    all: targets.map(({ target }) => target),
    values: targets.filter(({ isType }) => !isType).map(({ target }) => target),
  };
}

/**
 * The directories of `exporter/`, lowest layer first. A directory may import from lower
 * layers only, so directories in the same layer do not import each other.
 */
const layers = [
  ['util'],
  ['model'],
  ['corosync-client'],
  ['collectors', 'peers', 'history'],
  ['health'],
  ['config', 'monitor'],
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
  if (from && to) return from === to || to === 'corosync';
  const [directory, other] = [getDirectory(file), getDirectory(target)];
  return (
    directory === other ||
    (other !== undefined && getLayer(other) < getLayer(directory))
  );
}

test('imports point to lower layers, and collectors share only the Corosync collector', () => {
  const directories = new Set(files.flatMap((file) => getDirectory(file) ?? []));
  expect([...directories].sort()).toEqual(layers.flat().sort());
  const violations = files.flatMap((file) =>
    importsOf(file)
      .all.filter((target) => target.endsWith('.ts') && !mayImport(file, target))
      .map((target) => `${file} imports ${target}`),
  );
  expect(violations).toEqual([]);
});

test('imports make no circle, but for types', () => {
  const uses = new Map(files.map((file) => [file, importsOf(file).values]));
  const reachable = (file: string, seen = new Set<string>()): Set<string> => {
    for (const next of uses.get(file) ?? []) {
      if (!seen.has(next)) reachable(next, seen.add(next));
    }
    return seen;
  };
  expect(files.filter((file) => reachable(file).has(file))).toEqual([]);
});

test('only the client library loads native code, and it needs nothing but koffi and Node.js', () => {
  for (const file of files) {
    const packages = importsOf(file).all.filter(
      (target) =>
        !/^(src|exporter|node:)/.test(target) && !builtinModules.includes(target),
    );
    if (file.startsWith('src/'))
      expect(new Set([...packages, 'koffi']), file).toEqual(new Set(['koffi']));
    else expect(packages, file).not.toContain('koffi');
  }
});

test('no function that changes the cluster is bound', () => {
  const harmless = [
    /^\$\{service\}_(finalize|dispatch|fd_get|context_[gs]et)$/,
    /^quorum_(initialize|model_initialize|getquorate|trackst(art|op))$/,
    /^votequorum_(initialize|getinfo)$/,
    /^cpg_(initialize|model_initialize|join|leave|mcast_joined|membership_get|local_get)$/,
    /^cpg_iteration_(initialize|next|finalize)$/,
    /^cmap_(initialize|initialize_map|get|iter_(init|next|finalize)|track_add)$/,
  ];
  const sources = files
    .filter((file) => file.startsWith('src/'))
    .map((file) => readFileSync(file, 'utf8'))
    .join();
  const bound = [
    ...sources.matchAll(/bind(?:<.*>)?\(\s*library,\s*['`]([\w${}]+)\(/g),
  ].map(([, name]) => String(name));
  expect(bound.length).toBeGreaterThan(25);
  expect(
    bound.filter((name) => !harmless.some((pattern) => pattern.test(name))),
  ).toEqual([]);
});

test('old kernels read the whole first line of the program, as the packages have it', () => {
  const [line = ''] = readFileSync('exporter/main.ts', 'utf8')
    .replace(' node ', ' /usr/bin/node ')
    .split('\n');
  expect(line.length).toBeLessThanOrEqual(127);
});

test('random numbers, and with them the seed of hash tables, differ after each start', () => {
  const [, flags = ''] =
    /node (.*)/.exec(readFileSync('exporter/main.ts', 'utf8')) ?? [];
  const random = () =>
    execFileSync(process.execPath, [...flags.split(' '), '--print', 'Math.random()'], {
      encoding: 'utf8',
    });
  expect(random()).not.toBe(random());
});
