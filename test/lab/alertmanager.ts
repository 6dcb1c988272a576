import { copyFileSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { parse, stringify } from 'yaml';
import { alertingFiles } from '../support/rule-files.ts';
import type { Lab } from './lab.ts';
import { type Alert, formatAlertName, matchesAlertName } from './prometheus.ts';
import type { Release } from './releases.ts';

/** An alert in a notification that the webhook has received. */
export interface DeliveredAlert extends Alert {
  readonly status: 'firing' | 'resolved';
  /** When the notification arrived, in milliseconds since the epoch. */
  readonly receivedAtMs: number;
}

/** A message that a mock of Slack, Telegram or a mail server has received. */
export interface ReceivedMessage {
  readonly receiver: 'slack' | 'telegram' | 'mail';
  readonly receivedAtMs: number;
  /** Slack's attachment, Telegram's request, or the `subject`, `plain` and `html` of a mail. */
  readonly fields: Readonly<Record<string, string>>;
}

const readsAsAllClear = ({ fields }: ReceivedMessage): boolean =>
  fields.status === 'resolved' || /^\[RESOLVED/.test(fields.text ?? '');

const HTTP_PORT = 9099;
const SMTP_PORT = 9025;

/** Returns the example receivers in the comments of alertmanager.yml, directed at the mocks. */
function createMockReceivers(configText: string): object {
  const [examples = ''] = /( {4}# slack_configs:\n)( {4}#.*\n)+/.exec(configText) ?? [];
  const receivers = parse(examples.replaceAll('    # ', '')) ?? {};
  const url = `http://127.0.0.1:${HTTP_PORT}`;
  const redirect = (name: string, settings: object) =>
    receivers[name] && { [name]: [{ ...receivers[name][0], ...settings }] };
  return {
    webhook_configs: [{ url: `${url}/webhook` }],
    ...redirect('slack_configs', { api_url: `${url}/slack` }),
    ...redirect('telegram_configs', { api_url: `${url}/telegram` }),
    ...redirect('email_configs', {
      smarthost: `127.0.0.1:${SMTP_PORT}`,
      require_tls: false,
    }),
  };
}

/**
 * A real Alertmanager for a lab's Prometheus, with the configuration that a release ships.
 * Its receivers are mocks that record the notifications. With the current configuration, a message
 * that reads as an all-clear fails the test, unless `allowAllClear` has been called.
 */
export class Alertmanager {
  /** The alerts of all notifications to the webhook so far, in the order of their arrival. */
  readonly delivered: DeliveredAlert[] = [];
  /** What the other receivers have got. Releases before 0.8.0 have none. */
  readonly messages: ReceivedMessage[] = [];
  #allowsAllClear: boolean;

  constructor(lab: Lab, release: Release = 'current') {
    this.#allowsAllClear = release !== 'current';
    const mocks = lab.spawnOutside(
      'python3',
      ['test/lab/receivers.py', `${HTTP_PORT}`, `${SMTP_PORT}`],
      { stdio: ['ignore', 'pipe', 'inherit'] },
    );
    createInterface(mocks.stdout as Readable).on('line', (line) => {
      const message = { ...JSON.parse(line), receivedAtMs: Date.now() };
      if (!this.#allowsAllClear && readsAsAllClear(message))
        lab.reportFailure(`An all-clear was sent while the fault lasted: ${line}`);
      if (message.receiver !== 'webhook') this.messages.push(message);
      else
        for (const alert of message.fields.alerts)
          this.delivered.push({ ...alert, receivedAtMs: message.receivedAtMs });
    });

    const directory = mkdtempSync(join(lab.directory, 'alertmanager-'));
    const configText = readFileSync(alertingFiles[release].alertmanager, 'utf8');
    const config = parse(configText);
    Object.assign(config.receivers[0], createMockReceivers(configText));
    writeFileSync(join(directory, 'alertmanager.yml'), stringify(config));
    copyFileSync('config/corosync.tmpl', join(directory, 'corosync.tmpl'));
    const flags = [
      `--config.file=${directory}/alertmanager.yml`,
      `--storage.path=${directory}/data`,
      '--web.listen-address=127.0.0.1:9093',
      '--cluster.listen-address=',
    ];
    lab.spawnOutside('prometheus-alertmanager', flags, { stdio: 'ignore' });
  }

  /** Declares that the fault is being repaired. */
  allowAllClear(): void {
    this.#allowsAllClear = true;
  }

  /** Lists the messages of one receiver, in the order of their arrival. */
  listMessages(receiver: ReceivedMessage['receiver']): readonly ReceivedMessage[] {
    return this.messages.filter((message) => message.receiver === receiver);
  }

  /** Finds the first delivery of a firing alert with this name, or name and subject. */
  findDelivery(name: string): DeliveredAlert | undefined {
    return this.delivered.find(
      (alert) =>
        alert.status === 'firing' && matchesAlertName(formatAlertName(alert), name),
    );
  }
}
