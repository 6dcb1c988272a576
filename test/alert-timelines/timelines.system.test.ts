import { expect, test } from 'vitest';
import { testTimelines } from './evaluate.ts';

test('with scrapes every 15 or 30 s, the quorum alerts are right on random timelines', async () => {
  const failures = await testTimelines('config/alerts.yml', 1, 100);
  expect(failures.filter(({ timeline }) => timeline.scrapeInterval <= 30)).toEqual([]);
  expect(failures.length).toBeLessThanOrEqual(1);
});

test('the timelines reveal the faults of the rules of 0.7.0', async () => {
  const rules = 'test/contracts/released-rules/0.7.0/alerts.yml';
  expect((await testTimelines(rules, 1, 100)).length).toBeGreaterThan(1);
});
