// Measures large inputs on a simulated Corosync: npm run bench -- scale [PREFIX...]
import { describeOrigin } from './report.ts';
import { runScaleBenchmark } from './scale/run.ts';

console.log(describeOrigin());
await runScaleBenchmark(process.argv.slice(2));
