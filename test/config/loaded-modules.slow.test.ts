import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { readConfig } from '../../exporter/config/config.ts';
import { tempDir } from '../support/temp-dir.ts';

const loaded = vi.hoisted((): string[] => []);
vi.mock('../../exporter/config/yaml.ts', (original) => {
  loaded.push('parser');
  return original();
});
vi.mock('../../exporter/health/catalog.ts', (original) => {
  loaded.push('checks');
  return original();
});

test('a command loads the YAML parser only for a setting, and the checks only for an override', async () => {
  await readConfig({}, 'config/exporter.yml');
  expect(loaded).toEqual([]);
  const file = join(tempDir, 'exporter.yml');
  writeFileSync(file, '# comment\n  metrics-only: true\n');
  expect((await readConfig({}, file))['metrics-only']).toBe(true);
  expect(loaded).toEqual(['parser']);
  writeFileSync(file, 'checks:\n  CorosyncLinkDown: 1m\n');
  expect((await readConfig({}, file)).overrides).toHaveLength(1);
  expect(loaded).toEqual(['parser', 'checks']);
});
