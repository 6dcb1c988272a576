import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { tempDir } from '../support/temp-dir.ts';

let lab: Lab;
beforeAll(async () => (lab = await Lab.up({ nodes: 3 })));
afterAll(() => lab?.down());

test('quorum, membership and votes are exported with the libraries of Corosync 2', async () => {
  copyWithoutSymbol('libquorum.so.5', 'quorum_model_initialize');
  copyWithoutSymbol('libcmap.so.4', 'cmap_initialize_map');
  const exporter = new Exporter(lab, 1, {
    env: { ...process.env, LD_LIBRARY_PATH: tempDir },
  });
  const { value, body } = await exporter.scrapeUntil(
    ({ value }) => value('corosync_membership_members') === 3,
  );
  expect(value('corosync_quorum_quorate')).toBe(1);
  expect(value('corosync_votequorum_total_votes')).toBe(3);
  expect(body).not.toMatch(/^corosync_(link|totem)_/m);

  await lab.node(3).kill();
  const gone = await exporter.scrapeUntil(
    ({ value }) => value('corosync_membership_members') === 2,
  );
  expect(
    gone.value('corosync_membership_node_leaves_total{node_id="3",node="node3"}'),
  ).toBe(1);
});

/** Copies an installed library to the temporary directory, with one function hidden. */
function copyWithoutSymbol(soname: string, name: string): void {
  const cache = execFileSync('ldconfig', ['-p'], { encoding: 'utf8' });
  const library = readFileSync(
    String(new RegExp(`${soname} .*=> (.*)`).exec(cache)?.[1]),
  );
  // elf(5): the symbol becomes hidden (STV_HIDDEN), so that only the library itself can
  // still use it.
  const number = (offset: number) => Number(library.readBigUInt64LE(offset));
  const section = (index: number) => number(0x28) + index * library.readUInt16LE(0x3a);
  const sections = Array.from({ length: library.readUInt16LE(0x3c) }, (_, index) =>
    section(index),
  );
  const table = Number(
    sections.find((header) => library.readUInt32LE(header + 4) === 11),
  );
  const strings = number(section(library.readUInt32LE(table + 0x28)) + 0x18);
  const begin = number(table + 0x18);
  for (let symbol = begin; symbol < begin + number(table + 0x20); symbol += 24) {
    const at = strings + library.readUInt32LE(symbol);
    if (library.toString('latin1', at, library.indexOf(0, at)) === name)
      library.writeUInt8(2, symbol + 5);
  }
  writeFileSync(join(tempDir, soname), library);
}
