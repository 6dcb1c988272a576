// Makes an exporter that is installed on this machine invisible to this process, and to the
// Node.js processes that it starts: its settings, its state, its sockets and its helpers' output.
// It is not for tests on a lab, whose nodes hide these directories with mounts.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';

const INSTALLED_PATH = /^\/(etc|run|var\/lib)\/corosync-exporter(\/|$)/;
const FILE_FUNCTION =
  /^(access|createReadStream|exists|lstat|open|readdir|readFile|stat|statfs|watch)(Sync)?$/;
const IS_HIDDEN = Symbol.for('hide-installation');

/** Makes a function that takes a path look below a directory that does not exist. */
function redirect(owner, name) {
  owner[name] = new Proxy(owner[name], {
    apply: (original, self, args) =>
      original.apply(
        self,
        typeof args[0] === 'string' && INSTALLED_PATH.test(args[0])
          ? args.with(0, `/nonexistent${args[0]}`)
          : args,
      ),
  });
}

// Vitest evaluates a setup file again for each test file of a worker.
if (!globalThis[IS_HIDDEN]) {
  globalThis[IS_HIDDEN] = true;
  for (const owner of [fs, fs.promises])
    for (const name of Object.keys(owner))
      if (FILE_FUNCTION.test(name)) redirect(owner, name);
  redirect(net, 'connect');
  syncBuiltinESMExports();

  const { NODE_OPTIONS = '' } = process.env;
  if (!NODE_OPTIONS.includes(import.meta.url)) {
    process.env.NODE_OPTIONS = `${NODE_OPTIONS} --import=${import.meta.url}`;
    // A test that needs a state directory sets its own.
    delete process.env.STATE_DIRECTORY;
  }
}
