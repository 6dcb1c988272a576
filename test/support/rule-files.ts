import { readdirSync } from 'node:fs';
import { join } from 'node:path';

const RELEASED = 'test/contracts/released-rules';

/** The alert rules that operators load into Prometheus. */
export const ruleFiles = ['config/alerts.yml'];

/** The rules and the Alertmanager configuration that a release has shipped. */
export const alertingFiles = {
  current: { rules: ruleFiles, alertmanager: 'config/alertmanager.yml' },
  '1.2.2': {
    rules: [`${RELEASED}/1.2.2/alerts.yml`],
    alertmanager: `${RELEASED}/1.2.2/alertmanager.yml`,
  },
  '1.2.0': {
    rules: [`${RELEASED}/1.2.0/alerts.yml`],
    alertmanager: `${RELEASED}/1.2.0/alertmanager.yml`,
  },
  '1.1.0': {
    rules: [`${RELEASED}/1.1.0/alerts.yml`],
    alertmanager: `${RELEASED}/1.1.0/alertmanager.yml`,
  },
  '1.0.2': {
    rules: [`${RELEASED}/1.0.2/alerts.yml`],
    alertmanager: `${RELEASED}/1.0.2/alertmanager.yml`,
  },
  '1.0.1': {
    rules: [`${RELEASED}/1.0.1/alerts.yml`],
    alertmanager: `${RELEASED}/1.0.1/alertmanager.yml`,
  },
  '1.0.0': {
    rules: [`${RELEASED}/1.0.0/alerts.yml`],
    alertmanager: `${RELEASED}/1.0.0/alertmanager.yml`,
  },
  '0.9.0': {
    rules: [`${RELEASED}/0.9.0/alerts.yml`],
    alertmanager: `${RELEASED}/0.9.0/alertmanager.yml`,
  },
  '0.8.0': {
    rules: [`${RELEASED}/0.8.0/alerts.yml`],
    alertmanager: `${RELEASED}/0.8.0/alertmanager.yml`,
  },
  '0.7.0': {
    rules: [`${RELEASED}/0.7.0/alerts.yml`],
    alertmanager: `${RELEASED}/0.7.0/alertmanager.yml`,
  },
  '0.6.0': {
    rules: ['config/legacy-alerts-0.6.0.yml'],
    alertmanager: `${RELEASED}/0.6.0/alertmanager.yml`,
  },
  '0.5.0': {
    rules: readdirSync(`${RELEASED}/0.5.0`)
      .filter((name) => name.startsWith('alerts'))
      .map((name) => join(RELEASED, '0.5.0', name)),
    alertmanager: `${RELEASED}/0.5.0/alertmanager.yml`,
  },
};
