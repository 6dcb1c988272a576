// Gives an exporter the simulated clock and uptime of its node. It is preloaded with
// --import, and polls the node's file `clock-offset`, which is in milliseconds.
import { readFileSync, statSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { dirname, join } from 'node:path';

const nodeDirectory = dirname(process.env.STATE_DIRECTORY);
const realNow = Date.now;
let offsetMs = 0;

function readOffset() {
  offsetMs = Number(readFileSync(join(nodeDirectory, 'clock-offset'), 'utf8'));
}

readOffset();
setInterval(readOffset, 500).unref();
Date.now = () => realNow() + offsetMs;
os.uptime = () => (realNow() - statSync(join(nodeDirectory, 'boot')).mtimeMs) / 1000;
syncBuiltinESMExports();
