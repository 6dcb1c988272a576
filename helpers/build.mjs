// Builds each helper as one executable file: node helpers/build.mjs [DIRECTORY]
//
// The result is plain Python source, so that an administrator can read a privileged
// program before installing it. The build needs only Node.js, because the container
// build and `npm install` from Git can run on machines without Python.
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const SOURCE_DIRECTORY = dirname(fileURLToPath(import.meta.url));

/** The main module of each helper, by the helper's installed name. */
const ENTRY_POINTS = {
  'pacemaker-status': 'pacemaker_status/__main__.py',
  'proxmox-status': 'proxmox_status.py',
  'drbd-status': 'drbd_status.py',
};

const LAUNCHER = `#!/bin/sh
"exec" "$(command -v python3 || echo /usr/libexec/platform-python)" "-IS" "$0" "$@"
# sh runs the line above, and Python reads it as a string. RHEL 8 may have Python 3.6 only as platform-python.
#
# Generated from the directory helpers/ of corosync-exporter, whose README.md describes this program.
`;

/** Runs the modules of a helper that has several. */
const MODULE_RUNNER = `def run_module(line, source):
    """Runs the source that begins in this line of the file.

    Python keeps much of the memory in which it has compiled a program, so each module is compiled on its own.
    """
    exec(compile('\\n' * (line - 1) + source, __file__, 'exec'), globals())
`;

/** Matches `from .module import a, b`, with or without parentheses. */
const RELATIVE_IMPORT = /^from \.(\w+) import (\([^)]*\)|.*)\n/gm;
/** Matches the name of a top-level function, class or variable. */
const DEFINITION = /^(?:(?:def|class) (\w+)|(\w+)(?::[^=\n]+)? = )/gm;

/**
 * Reads a module and the modules that it imports, dependencies first. Returns their source
 * by path, without the relative imports.
 */
function collectModules(path, modules = new Map(), importers = []) {
  if (importers.includes(path))
    throw new Error(`Import cycle: ${[...importers, path].join(' -> ')}`);
  if (modules.has(path)) return modules;
  const source = readFileSync(join(SOURCE_DIRECTORY, path), 'utf8');
  for (const [, name, imported] of source.matchAll(RELATIVE_IMPORT)) {
    if (/\bas\b/.test(imported))
      throw new Error(`${path}: a relative import cannot use "as"`);
    collectModules(join(dirname(path), `${name}.py`), modules, [...importers, path]);
  }
  const body = source.replace(RELATIVE_IMPORT, '');
  if (/^\s*from \./m.test(body))
    throw new Error(`${path}: use "from .module import name" at the top level`);
  return modules.set(path, body);
}

/** The joined modules share one namespace, where a second definition would win silently. */
function assertUniqueNames(modules) {
  const definedBy = new Map();
  for (const [path, source] of modules) {
    for (const [, functionOrClass, variable] of source.matchAll(DEFINITION)) {
      const name = functionOrClass ?? variable;
      if (definedBy.has(name))
        throw new Error(`${path}: ${definedBy.get(name)} already defines ${name}`);
      definedBy.set(name, path);
    }
  }
}

/** Returns the text of the executable file. A traceback names the lines of that file. */
function joinModules(modules) {
  let text = modules.size > 1 ? `${LAUNCHER}\n\n${MODULE_RUNNER}` : LAUNCHER;
  for (const [path, source] of modules) {
    text += `\n\n# ==> ${path}\n`;
    if (modules.size === 1) return text + source;
    if (source.includes("'''")) throw new Error(`${path}: use """ instead of '''`);
    text += `run_module(${text.split('\n').length}, r'''\n${source}''')\n`;
  }
  return text;
}

const outputDirectory = process.argv[2] ?? 'dist/helpers';
mkdirSync(outputDirectory, { recursive: true });
for (const [name, entryPoint] of Object.entries(ENTRY_POINTS)) {
  const modules = collectModules(entryPoint);
  assertUniqueNames(modules);
  const file = join(outputDirectory, name);
  writeFileSync(file, joinModules(modules));
  chmodSync(file, 0o755);
}
