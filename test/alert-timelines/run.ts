// npm run test:timelines -- [SEED] [COUNT] [RULE_FILE]
// Tests the quorum alerts on random timelines. It needs Prometheus, but no cluster.
import { testTimelines } from './evaluate.ts';

const [seedText, countText = '2000', ruleFile = 'config/alerts.yml'] =
  process.argv.slice(2);
const seed = Number(seedText ?? Date.now() % 1_000_000);
const count = Number(countText);
if (!Number.isInteger(seed) || !Number.isInteger(count) || count < 1) {
  console.error('Arguments: [SEED] [COUNT] [RULE_FILE]');
  process.exit(2);
}

const failures = await testTimelines(ruleFile, seed, count);
for (const failure of failures) console.log(JSON.stringify(failure));
const frequent = failures.filter(({ timeline }) => timeline.scrapeInterval <= 30);
console.log(
  `Seed ${seed}: ${failures.length} of ${count} timelines have a violation, ${frequent.length} of them with scrapes every 15 or 30 s`,
);
// One scrape a minute cannot show everything.
process.exitCode = frequent.length === 0 && failures.length < count / 100 ? 0 : 1;
