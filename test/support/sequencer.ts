import { resolve } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Small files that run for minutes. */
const LONG_FILES = [
  resolve('test/life-cycle/sequence.system.test.ts'),
  resolve('test/databases/sequence.system.test.ts'),
];

const isLong = ({ moduleId }: TestSpecification): boolean =>
  LONG_FILES.includes(moduleId);

/**
 * Starts the long files first in their group. On a fresh clone, Vitest knows no durations and
 * starts the smallest files last, so the other workers would idle until these have finished.
 */
export class LongFilesFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    return [...sorted.filter(isLong), ...sorted.filter((file) => !isLong(file))];
  }
}
