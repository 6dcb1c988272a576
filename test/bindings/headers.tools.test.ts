import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  CmapMap,
  CmapTrack,
  CpgIterationType,
  CpgReason,
  CsError,
  DispatchMode,
  TrackFlags,
  VotequorumFlag,
  VotequorumNodeState,
} from '../../src/index.ts';
import { structs } from '../../src/structs.ts';
import { tempDir } from '../support/temp-dir.ts';

const header = (name: string): string =>
  readFileSync(`/usr/include/corosync/${name}`, 'utf8');
const numbers = (matches: Iterable<RegExpMatchArray>): Record<string, number> =>
  Object.fromEntries([...matches].map(([, name, value]) => [name, Number(value)]));

test.each([
  ['CsError', CsError, 'corotypes.h', 'cs_error_t'],
  ['DispatchMode', DispatchMode, 'corotypes.h', 'cs_dispatch_flags_t'],
  ['CpgReason', CpgReason, 'cpg.h', 'cpg_reason_t'],
  ['CpgIterationType', CpgIterationType, 'cpg.h', 'cpg_iteration_type_t'],
  ['CmapMap', { CMAP_MAP_DEFAULT: 0, ...CmapMap }, 'cmap.h', 'cmap_map_t'],
])("%s has every value of corosync's enum", (_, ours, file, type) => {
  const body =
    new RegExp(`typedef enum \\{([^}]*)\\} ${type};`).exec(header(file))?.[1] ?? '';
  expect(ours).toEqual(numbers(body.matchAll(/(\w+)\s*=\s*(\d+)/g)));
});

test.each([
  ['TrackFlags', TrackFlags, 'corotypes.h', 'CS_TRACK_'],
  ['CmapTrack', CmapTrack, 'cmap.h', 'CMAP_TRACK_'],
  ['VotequorumFlag', VotequorumFlag, 'votequorum.h', 'VOTEQUORUM_INFO_'],
  ['VotequorumNodeState', VotequorumNodeState, 'votequorum.h', 'VOTEQUORUM_NODESTATE_'],
])("%s has every one of corosync's constants", (_, ours, file, prefix) => {
  const defines = header(file).matchAll(
    new RegExp(`^#define\\s+(${prefix}\\w+)\\s+(0x[0-9a-f]+|\\d+)\\s*$`, 'gm'),
  );
  expect(ours).toEqual(numbers(defines));
});

const inC = (struct: string, member: string) =>
  struct === 'votequorum_info'
    ? member
        .replace('nodeid', 'node_id')
        .replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
    : member;

test('koffi lays out every struct as the C compiler does', () => {
  const typedefs = [
    'quorum_callbacks_t',
    'quorum_model_v1_data_t',
    'cpg_callbacks_t',
    'cpg_model_v1_data_t',
  ];
  const ours = Object.fromEntries(
    Object.entries(structs()).map(([name, { size, members = {} }]) => {
      return [name, [size, ...Object.values(members).map(({ offset }) => offset)]];
    }),
  );
  const lines = Object.entries(structs()).map(([name, { members = {} }]) => {
    const type = typedefs.includes(name) ? name : `struct ${name}`;
    const values = [
      `sizeof(${type})`,
      ...Object.keys(members).map(
        (member) => `offsetof(${type}, ${inC(name, member)})`,
      ),
    ];
    return `printf("%s\\"${name}\\":[${values.map(() => '%zu').join()}]", first, ${values.join()}); first = ",";`;
  });
  const includes = [
    '<stddef.h>',
    '<stdio.h>',
    '<sys/uio.h>',
    ...['quorum', 'cpg', 'cmap', 'votequorum'].map((name) => `<corosync/${name}.h>`),
  ];
  const program = join(tempDir, 'structs');
  const source = `${includes.map((name) => `#include ${name}`).join('\n')}\nint main(void) { const char *first = ""; printf("{"); ${lines.join('\n')} printf("}"); }`;
  writeFileSync(`${program}.c`, source);
  execFileSync('cc', ['-o', program, `${program}.c`]);
  expect(ours).toEqual(JSON.parse(execFileSync(program, { encoding: 'utf8' })));
});
