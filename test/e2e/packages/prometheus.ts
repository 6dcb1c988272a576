import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { formatAlertName, type Labels } from '../../lab/prometheus.ts';
import type { Machine } from './machine.ts';

/** The scrape and evaluation interval. It is short, so that no passing state is missed. */
const INTERVAL = '2s';
const ALL_FIRED_ALERTS = 'last_over_time(ALERTS{alertstate="firing"}[1d])';

/** A firing alert. Alertmanager identifies it by all of its labels. */
export interface FiringAlert {
  readonly labels: Labels;
  /** When its condition became true. That changes if the alert resolves and fires again. */
  readonly activeAt: string;
}

/** Debian's Prometheus in a machine, with the configuration and the alert rules of one release. */
export class Prometheus {
  readonly #machine: Machine;
  readonly #address: string;

  /** Starts the server. `checkout` is the top directory of the release. */
  constructor(machine: Machine, port: number, checkout: string) {
    this.#machine = machine;
    this.#address = `127.0.0.1:${port}`;
    const directory = `/root/prometheus-${port}`;
    machine.sh(`mkdir ${directory}`);
    const read = (name: string) =>
      parse(readFileSync(join(checkout, 'config', name), 'utf8'));
    for (const name of readdirSync(join(checkout, 'config'))) {
      if (!name.startsWith('alerts')) continue;
      const rules = read(name);
      for (const group of rules.groups) group.interval = INTERVAL;
      machine.write(`${directory}/${name}`, stringify(rules));
    }
    const { rule_files, scrape_configs } = read('prometheus.yml');
    scrape_configs[0].scrape_interval = INTERVAL;
    for (const discovery of scrape_configs[0].http_sd_configs)
      discovery.refresh_interval = INTERVAL;
    const config = {
      global: { scrape_interval: INTERVAL },
      rule_files,
      scrape_configs,
    };
    machine.write(`${directory}/prometheus.yml`, stringify(config));
    machine.sh(
      `systemd-run --working-directory=${directory} prometheus --config.file=prometheus.yml --storage.tsdb.path=data --web.listen-address=${this.#address}`,
    );
  }

  /** Runs an instant query, and returns the labels of each series. */
  query(expression: string): Labels[] {
    const path = `query?query=${encodeURIComponent(expression)}`;
    return this.#get<{ result: { metric: Labels }[] }>(path).result.map(
      ({ metric }) => metric,
    );
  }

  /** Lists the alerts that are pending or firing now, by name and subject. */
  listAlerts(state: 'pending' | 'firing'): string[] {
    return this.#listAlertNames(`ALERTS{alertstate="${state}"}`);
  }

  /** Lists the alerts that have fired at any evaluation since the start of the server. */
  listAllFiredAlerts(): string[] {
    return this.#listAlertNames(ALL_FIRED_ALERTS);
  }

  /** Lists the alerts that are firing now, in the order of their labels. */
  listFiringAlerts(): FiringAlert[] {
    const getKey = ({ labels }: FiringAlert): string => JSON.stringify(labels);
    return this.#get<{ alerts: (FiringAlert & { state: string })[] }>('alerts')
      .alerts.filter(({ state }) => state === 'firing')
      .map(({ labels, activeAt }) => ({ labels, activeAt }))
      .sort((a, b) => getKey(a).localeCompare(getKey(b)));
  }

  /** Counts the alerts with different labels that have fired since the start of the server. */
  countAllFiredAlerts(): number {
    return this.query(ALL_FIRED_ALERTS).length;
  }

  /** Lists the series of the exporters' last scrapes, each as its name and its labels. */
  listSeries(): Labels[] {
    return this.query('{__name__=~"(corosync|pacemaker)_.+"}');
  }

  /** Lists the rules that failed at their last evaluation, or that have not been evaluated yet. */
  listUnhealthyRules(): string[] {
    return this.#get<{ groups: { rules: { name: string; health: string }[] }[] }>(
      'rules',
    )
      .groups.flatMap(({ rules }) => rules)
      .filter(({ health }) => health !== 'ok')
      .map(({ name }) => name);
  }

  /** Lists the rule groups in which any evaluation has failed since the start of the server. */
  listFailedGroups(): string[] {
    const metrics = this.#machine.sh(
      `curl --silent --fail http://${this.#address}/metrics`,
    );
    return (
      metrics.match(/^prometheus_rule_evaluation_failures_total.* [1-9]\d*$/gm) ?? []
    );
  }

  #listAlertNames(expression: string): string[] {
    const names = this.query(expression).map((labels) =>
      formatAlertName({ labels, annotations: {} }),
    );
    return [...new Set(names)].sort();
  }

  #get<Data>(path: string): Data {
    const url = `http://${this.#address}/api/v1/${path}`;
    return JSON.parse(
      this.#machine.sh(`curl --silent --show-error --fail --max-time 10 "${url}"`),
    ).data;
  }
}
