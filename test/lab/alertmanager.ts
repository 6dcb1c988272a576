import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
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

const WEBHOOK_PORT = 9099;

/** A webhook receiver that prints each notification as one line of JSON. */
const WEBHOOK_SCRIPT = `
  require('node:http').createServer(async (request, response) => {
    const { alerts } = await require('node:stream/consumers').json(request);
    console.log(JSON.stringify(alerts.map((alert) => ({ ...alert, receivedAtMs: Date.now() }))));
    response.end();
  }).listen(${WEBHOOK_PORT}, '127.0.0.1');`;

/**
 * A real Alertmanager for a lab's Prometheus, with the configuration that a release ships.
 * Its receiver is a webhook that records the notifications.
 */
export class Alertmanager {
  /** The alerts of all notifications so far, in the order of their arrival. */
  readonly delivered: DeliveredAlert[] = [];

  constructor(lab: Lab, release: Release = 'current') {
    const webhook = lab.spawnOutside(process.execPath, ['-e', WEBHOOK_SCRIPT], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    createInterface(webhook.stdout as Readable).on('line', (line) =>
      this.delivered.push(...JSON.parse(line)),
    );

    const directory = mkdtempSync(join(lab.directory, 'alertmanager-'));
    const config = parse(readFileSync(alertingFiles[release].alertmanager, 'utf8'));
    config.receivers[0].webhook_configs = [{ url: `http://127.0.0.1:${WEBHOOK_PORT}` }];
    writeFileSync(join(directory, 'alertmanager.yml'), stringify(config));
    const flags = [
      `--config.file=${directory}/alertmanager.yml`,
      `--storage.path=${directory}/data`,
      '--web.listen-address=127.0.0.1:9093',
      '--cluster.listen-address=',
    ];
    lab.spawnOutside('prometheus-alertmanager', flags, { stdio: 'ignore' });
  }

  /** Finds the first delivery of a firing alert with this name, or name and subject. */
  findDelivery(name: string): DeliveredAlert | undefined {
    return this.delivered.find(
      (alert) =>
        alert.status === 'firing' && matchesAlertName(formatAlertName(alert), name),
    );
  }
}
