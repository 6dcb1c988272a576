// Measures what the exporters add to Corosync's network, on real clusters.
//
//   npm run bench -- network [FLAG...] [PART...]
//
// Parts: loss, loss-pacemaker, idle. The default is all of them.
// idle runs in the background, and the others in the given order.
//
//   --release 2.0.0    Measures an earlier release.
//   --runs 3           The number of runs of loss and loss-pacemaker.
//   --loss-seconds 300 The duration of the packet loss.
//   --idle-minutes 60  The duration of idle.
import { parseArgs } from 'node:util';
import { buildRelease, isRelease } from '../test/lab/releases.ts';
import { idlePart } from './network/idle.ts';
import { lossPart, pacemakerLossPart } from './network/loss.ts';
import type { Part, PartOptions } from './network/part.ts';
import { describeOrigin, runPart } from './report.ts';

const PARTS = [lossPart, pacemakerLossPart, idlePart];

const { values, positionals } = parseArgs({
  options: {
    release: { type: 'string', default: 'current' },
    runs: { type: 'string', default: '3' },
    'loss-seconds': { type: 'string', default: '300' },
    'idle-minutes': { type: 'string', default: '60' },
  },
  allowPositionals: true,
});
if (!isRelease(values.release)) throw new Error(`Unknown release: ${values.release}`);
const options: PartOptions = {
  release: values.release,
  runs: parsePositiveNumber('runs'),
  lossSeconds: parsePositiveNumber('loss-seconds'),
  idleMinutes: parsePositiveNumber('idle-minutes'),
};
const selected = positionals.length > 0 ? positionals.map(findPart) : PARTS;
const run = (part: Part) => runPart(part.title, () => part.measure(options));

console.log(describeOrigin());
buildRelease(options.release);
const background = selected.filter((part) => part.runsInBackground).map(run);
for (const part of selected) if (!part.runsInBackground) await run(part);
await Promise.all(background);

function parsePositiveNumber(flag: 'runs' | 'loss-seconds' | 'idle-minutes'): number {
  const value = Number(values[flag]);
  if (!(value > 0)) throw new Error(`--${flag} must be a positive number`);
  return value;
}

function findPart(name: string): Part {
  const part = PARTS.find((each) => each.name === name);
  if (part !== undefined) return part;
  const names = PARTS.map((each) => each.name).join(', ');
  throw new Error(`Unknown part: ${name}. The parts are ${names}.`);
}
