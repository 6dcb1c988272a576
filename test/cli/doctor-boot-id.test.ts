import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkServiceBootId } from '../../exporter/cli/doctor/boot-id.ts';
import { tempDir } from '../support/temp-dir.ts';

function writeBootId(procDirectory: string, id: string) {
  const directory = join(tempDir, procDirectory, 'sys/kernel/random');
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'boot_id'), id);
}

test('doctor has a note only if the service sees another boot ID than the node', () => {
  writeBootId('.', 'container');
  writeBootId('1/root/proc', 'container');
  writeBootId('2/root/proc', 'host');
  expect(checkServiceBootId(1, tempDir)).toEqual([]);
  expect(checkServiceBootId(2, tempDir)).toMatchObject([{ level: 'note' }]);
});

test('a service that is not running causes no note about its boot ID', () => {
  expect(checkServiceBootId(0)).toEqual([]);
});
