import { statSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { Express } from 'express';
import type { TlsConfig } from '../config/tls-config.ts';
import { log } from '../util/log.ts';

/**
 * In milliseconds. Every half a minute, Node looks for connections that took longer,
 * and closes them.
 */
const limits = { headersTimeout: 5_000, requestTimeout: 5_000, maxHeaderSize: 16_384 };
const MAX_CONNECTIONS = 256;
/**
 * More connections than this do not wait for their first request. The others are for
 * scrapes.
 */
const MAX_IDLE = 128;
/**
 * Prometheus comes back on the same connection, which saves more than half of the CPU
 * time with TLS. Few people scrape less than once a minute.
 */
const KEPT = 75_000;
/**
 * Ends connections of clients that do not read what they asked for. The exporter wakes
 * up every 16 seconds anyway, and a shorter limit would wake it once more for each
 * scrape.
 */
const SILENCE = 20_000;

/** An HTTP or HTTPS server for the app. */
export function createWebServer(app: Express, tls: TlsConfig | undefined): Server {
  const server = tls === undefined ? createServer(limits) : createSecureServer(tls);
  server.maxConnections = MAX_CONNECTIONS;
  server.timeout = SILENCE;
  server.keepAliveTimeout = KEPT;
  answer(server, app);
  return server;
}

function answer(server: Server, app: Express): void {
  // By address, because with TLS a request has another socket than its connection.
  const idle = new Map<string, Socket>();
  const client = ({ remoteAddress, remotePort }: Socket) =>
    `${remoteAddress} ${remotePort}`;
  server.on('request', (request, response) => {
    const { socket } = request;
    const key = client(socket);
    // A client that sends many requests at once would fill the memory.
    if (!idle.delete(key)) return void socket.destroy();
    response.on('finish', () => idle.set(key, socket));
    app(request, response);
  });
  server.on('connection', (socket: Socket) => {
    const key = client(socket);
    idle.set(key, socket);
    socket.on('close', () => idle.delete(key));
    const [oldest] = idle;
    if (idle.size <= MAX_IDLE || oldest === undefined) return;
    idle.delete(oldest[0]);
    oldest[1].destroy();
  });
}

function createSecureServer({
  files,
  requireClientCertificate,
  load,
}: TlsConfig): Server {
  const stamp = () => files.map(modified).join();
  let loaded = stamp();
  const server = createTlsServer({
    ...limits,
    handshakeTimeout: 5_000,
    ...load(),
    requestCert: requireClientCertificate,
  });
  // Before the handshake: new connections get the new certificate.
  server.prependListener('connection', () => {
    const now = stamp();
    if (now === loaded) return;
    loaded = now;
    try {
      server.setSecureContext(load());
      log.info('Certificate loaded again');
    } catch (error) {
      log.warn('The new certificate cannot be used; the old one stays', {
        error: (error as Error).message,
      });
    }
  });
  return server;
}

/** Undefined if the file cannot be reached. */
function modified(file: string): number | undefined {
  try {
    // Also changes when somebody corrects the permissions.
    return statSync(file).ctimeMs;
  } catch {
    return undefined;
  }
}
