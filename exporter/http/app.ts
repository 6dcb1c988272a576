import express, {
  type ErrorRequestHandler,
  type Express,
  type Request,
  type RequestHandler,
} from 'express';
import type { WebConfig } from '../config/web-config.ts';
import {
  createExposition,
  type ExpositionChunks,
  METRICS_CONTENT_TYPE,
} from '../metrics/exposition.ts';
import type { ClusterMonitor } from '../monitor/cluster-monitor.ts';
import { log } from '../util/log.ts';
import { basicAuth } from './basic-auth.ts';
import { serializeStateV1 } from './legacy-state-v1.ts';
import { serviceDiscovery } from './service-discovery.ts';
import { contentSecurityPolicy, renderPage } from './status-page/page.ts';

/**
 * Everything that the exporter serves. `port` is the one that its neighbours listen on,
 * too.
 */
export async function createApp(
  cluster: ClusterMonitor,
  port: number,
  { tls, users, headers }: WebConfig,
): Promise<Express> {
  const app = express()
    .disable('x-powered-by')
    .disable('etag')
    .set('query parser', 'simple')
    .use(setHeaders(headers), refuseOtherMethods);
  if (users.size > 0) app.use(basicAuth(users));

  app.get('/metrics', sendMetrics(createExposition(cluster)));
  app.get('/', async (_, response) => {
    response.set('Content-Security-Policy', contentSecurityPolicy).type('html');
    response.send(renderPage(await cluster.read()));
  });
  app.get('/api/v1/state', async (_, response) => {
    response.json(serializeStateV1(await cluster.read()));
  });
  app.get('/api/v1/may-reboot', answerMayReboot(cluster));
  app.get('/http_sd', serviceDiscovery(cluster, port, tls !== undefined));
  app.get('/-/healthy', (_, response) => void response.send('Healthy\n'));
  app.get('/-/ready', async (_, response) => {
    const { up } = await cluster.read();
    response.status(up ? 200 : 503).send(up ? 'Ready\n' : 'Corosync does not answer\n');
  });
  // Express would wait for the body of the request first.
  app.use((_, response) => void response.status(404).send('Not found\n'));
  return app.use(reportError);
}

const setHeaders =
  (headers: WebConfig['headers']): RequestHandler =>
  (request, response, next) => {
    for (const [name, value] of headers) response.set(name, value);
    // Node would set a timer for it, and wake up later.
    response.set('Date', new Date().toUTCString());
    // Node knows whether the client wants to come back. Nobody reads a body.
    response.removeHeader('Connection');
    if (hasBody(request)) response.set('Connection', 'close');
    next();
  };

const hasBody = ({ headers }: Request): boolean =>
  'content-length' in headers || 'transfer-encoding' in headers;

const refuseOtherMethods: RequestHandler = ({ method }, response, next) => {
  if (method === 'GET' || method === 'HEAD') return next();
  response.set('Allow', 'GET, HEAD').status(405).send('Use GET\n');
};

const sendMetrics =
  (expose: () => Promise<ExpositionChunks>): RequestHandler =>
  async (_, response) => {
    const parts = await expose();
    const length = parts.reduce((sum, part) => sum + Buffer.byteLength(part), 0);
    response.set({ 'Content-Type': METRICS_CONTENT_TYPE, 'Content-Length': length });
    for (const part of parts) response.write(part);
    response.end();
  };

const answerMayReboot =
  (cluster: ClusterMonitor): RequestHandler =>
  async ({ query: { node } }, response) => {
    // Without a name, a typing error would be an answer about another node.
    if (typeof node !== 'string') {
      return void response.status(400).send('node is the name of a node\n');
    }
    const answer = await cluster.acquireRebootLock(node);
    response.status(answer.yes ? 200 : 503).json(answer);
  };

const reportError: ErrorRequestHandler = (error, { path }, response, _) => {
  log.error('A request failed', { path, error: error.stack });
  response.status(500).send('Internal error; see the log of the exporter\n');
};
