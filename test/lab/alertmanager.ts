import { copyFileSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { stringify } from 'yaml';
import {
  type AlertmanagerConfig,
  type Receiver,
  readShippedConfig,
} from './alertmanager-configs.ts';
import type { Lab } from './lab.ts';
import { collectOutput, pollUntil } from './processes.ts';
import {
  type Alert,
  formatAlertName,
  type Labels,
  matchesAlertName,
} from './prometheus.ts';

/** An alert in a notification. */
export interface DeliveredAlert extends Alert {
  readonly status: 'firing' | 'resolved';
  readonly fingerprint: string;
  readonly startsAt: string;
  readonly endsAt: string;
}

/** What Alertmanager has sent to one receiver about one group, as a webhook gets it. */
export interface Notification {
  readonly receiver: string;
  readonly groupKey: string;
  readonly alerts: readonly DeliveredAlert[];
  readonly receivedAtMs: number;
}

/** A message that the mock of a chat, a mail server or a pager has received. */
export interface ReceivedMessage {
  readonly service: 'slack' | 'telegram' | 'mail' | 'pagerduty' | 'opsgenie';
  readonly receivedAtMs: number;
  /**
   * Slack's attachment, Telegram's request, the `subject`, `plain` and `html` of a mail, or the
   * `action`, `key` and `title` of a pager's event.
   */
  readonly fields: Readonly<Record<string, string>>;
}

/** An incident of a pager. Only its start wakes the operator, who then acknowledges it. */
export interface Incident {
  readonly key: string;
  readonly title: string;
  readonly openedAtMs: number;
  resolvedAtMs?: number;
}

/** The number of Alertmanagers in each lab. The first has the port of config/prometheus.yml. */
const counts = new WeakMap<Lab, number>();

/** Directs a receiver at the mocks, and adds a webhook that records its notifications. */
function redirectReceiver(
  receiver: Receiver,
  httpPort: number,
  smtpPort: number,
): Receiver {
  const url = `http://127.0.0.1:${httpPort}`;
  const redirect = (key: string, settings: object) => ({
    [key]: (receiver[key] as object[] | undefined)?.map((each) => ({
      ...each,
      ...settings,
    })),
  });
  return {
    name: receiver.name,
    webhook_configs: [{ url: `${url}/webhook` }],
    ...redirect('slack_configs', { api_url: `${url}/slack` }),
    ...redirect('telegram_configs', { api_url: `${url}/telegram` }),
    ...redirect('pagerduty_configs', { url: `${url}/pagerduty` }),
    ...redirect('opsgenie_configs', { api_url: `${url}/opsgenie/` }),
    ...redirect('email_configs', {
      smarthost: `127.0.0.1:${smtpPort}`,
      require_tls: false,
    }),
  };
}

/**
 * A real Alertmanager in a lab, with the current templates. Its receivers are mocks that record
 * what they get, and answer after `replySeconds`.
 */
export class Alertmanager {
  readonly address: string;
  /** The notifications to all receivers so far, in the order of their arrival. */
  readonly notifications: Notification[] = [];
  readonly #messages: ReceivedMessage[] = [];
  readonly #lab: Lab;

  constructor(
    lab: Lab,
    config: AlertmanagerConfig = readShippedConfig(),
    replySeconds = 0,
  ) {
    const index = counts.get(lab) ?? 0;
    counts.set(lab, index + 1);
    const [httpPort, smtpPort] = [9200 + index, 9300 + index];
    this.address = `127.0.0.1:${9093 + index}`;
    this.#lab = lab;

    const mocks = lab.spawnOutside(
      'python3',
      ['test/lab/receivers.py', `${httpPort}`, `${smtpPort}`, `${replySeconds}`],
      { stdio: ['ignore', 'pipe', 'inherit'] },
    );
    createInterface(mocks.stdout as Readable).on('line', (line) => {
      const { service, fields } = JSON.parse(line);
      const receivedAtMs = Date.now();
      if (service === 'webhook') this.notifications.push({ ...fields, receivedAtMs });
      else this.#messages.push({ service, fields, receivedAtMs });
    });

    const directory = mkdtempSync(join(lab.directory, 'alertmanager-'));
    const receivers = config.receivers.map((receiver) =>
      redirectReceiver(receiver, httpPort, smtpPort),
    );
    writeFileSync(
      join(directory, 'alertmanager.yml'),
      stringify({ ...config, receivers }),
    );
    copyFileSync('config/corosync.tmpl', join(directory, 'corosync.tmpl'));
    const flags = [
      `--config.file=${directory}/alertmanager.yml`,
      `--storage.path=${directory}/data`,
      `--web.listen-address=${this.address}`,
      '--cluster.listen-address=',
      '--log.level=error',
    ];
    lab.spawnOutside('prometheus-alertmanager', flags, {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
  }

  /** Sends alerts, as Prometheus does. */
  sendAlerts(alerts: readonly object[]): Promise<void> {
    return this.#post('alerts', alerts);
  }

  /** Silences the alerts with these labels for an hour. */
  silence(labels: Labels): Promise<void> {
    return this.#post('silences', {
      matchers: Object.entries(labels).map(([name, value]) => ({
        name,
        value,
        isRegex: false,
      })),
      startsAt: new Date(),
      endsAt: new Date(Date.now() + 3_600_000),
      createdBy: 'operator',
      comment: 'known',
    });
  }

  /** Lists the messages to one service, in the order of their arrival. */
  listMessages(service: ReceivedMessage['service']): readonly ReceivedMessage[] {
    return this.#messages.filter((message) => message.service === service);
  }

  /** Lists a pager's incidents. An event with the key of an open incident opens no other. */
  listIncidents(pager: 'pagerduty' | 'opsgenie' = 'pagerduty'): readonly Incident[] {
    const incidents: Incident[] = [];
    for (const { fields, receivedAtMs } of this.listMessages(pager)) {
      const { action, key = '', title = '' } = fields;
      const open = incidents.find((each) => each.key === key && !each.resolvedAtMs);
      if (action === 'trigger' && !open)
        incidents.push({ key, title, openedAtMs: receivedAtMs });
      if (action === 'resolve' && open) open.resolvedAtMs = receivedAtMs;
    }
    return incidents;
  }

  /** Finds the first delivery of a firing alert with this name, or name and subject. */
  findDelivery(name: string): (DeliveredAlert & { receivedAtMs: number }) | undefined {
    return this.notifications
      .flatMap(({ alerts, receivedAtMs }) =>
        alerts.map((alert) => ({ ...alert, receivedAtMs })),
      )
      .find(
        (alert) =>
          alert.status === 'firing' && matchesAlertName(formatAlertName(alert), name),
      );
  }

  /** Repeats the request until Alertmanager has started. */
  async #post(path: string, body: object): Promise<void> {
    const url = `http://${this.address}/api/v2/${path}`;
    const args = ['-sf', '--json', JSON.stringify(body), url];
    const isAccepted = async (): Promise<boolean> =>
      (await collectOutput(this.#lab.spawnOutside('curl', args))).code === 0;
    if (!(await pollUntil(isAccepted, 120_000, 500)))
      throw new Error(`Alertmanager does not accept the request to ${url}`);
  }
}
