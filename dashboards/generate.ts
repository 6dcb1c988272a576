// npm run dashboards: writes the JSON files that operators import into Grafana.
import { writeFileSync } from 'node:fs';
import { clusterDashboard } from './cluster.ts';
import { overviewDashboard } from './clusters.ts';
import { servicesDashboard } from './services.ts';

for (const dashboard of [overviewDashboard, clusterDashboard, servicesDashboard]) {
  const file = new URL(`${dashboard.uid}.json`, import.meta.url);
  writeFileSync(file, `${JSON.stringify(dashboard, undefined, 2)}\n`);
}
