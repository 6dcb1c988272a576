import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { createServer, type TLSSocket, type Server as TlsServer } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import type { ReloadingWebConfig } from '../config/reloading-web-config.ts';
import { requiresVerifiedClient, type TlsConfig } from '../config/tls-config.ts';
import { log } from '../util/log.ts';
import { memoizeLast } from '../util/memoize.ts';
import { findRefusalReason } from './client-certificate.ts';

const HANDSHAKE_TIMEOUT_MS = 5_000;
/** The shortest time between two log lines about refused clients with the same reason. */
const LOG_INTERVAL_MS = 60_000;

/**
 * Performs the handshakes of an HTTPS server, with the TLS settings that are in effect. Each
 * version of the settings has a TLS server of its own, because `setSecureContext()` cannot
 * change whether clients need a certificate. So no session is resumed across a change either.
 */
export class TlsHandshakes {
  /** The settings that each open connection was last found to meet. */
  readonly #admittedWith = new WeakMap<Socket, TlsConfig>();
  readonly #loggedAtMsByReason = new Map<string, number>();
  readonly #httpsServer: Server;

  /** Takes over the new connections of `httpsServer`, and hands back those that it admits. */
  constructor(httpsServer: Server, web: ReloadingWebConfig) {
    this.#httpsServer = httpsServer;
    const getTlsServer = memoizeLast((tls: TlsConfig) => this.#createTlsServer(tls));
    httpsServer.removeAllListeners('connection');
    httpsServer.on('connection', async (socket: Socket) => {
      // An error only means that the client has disconnected.
      socket.on('error', () => {});
      const { tls } = await web.refresh();
      if (!tls || !socket.readable) return void socket.destroy();
      getTlsServer(tls).emit('connection', socket);
    });
  }

  /** Whether an open connection may send another request. Otherwise, it must be closed. */
  isStillAdmitted(socket: Socket, tls: TlsConfig | undefined): boolean {
    const earlier = this.#admittedWith.get(socket);
    if (!earlier || !tls) return false;
    if (earlier === tls) return true;
    // Only a new handshake can verify the client against another CA, version or cipher suite.
    const { cert, key } = tls.options;
    return (
      isDeepStrictEqual({ ...earlier.options, cert, key }, tls.options) &&
      this.#admit(socket as TLSSocket, tls)
    );
  }

  #createTlsServer(tls: TlsConfig): TlsServer {
    const server = createServer({
      ...tls.options,
      ALPNProtocols: ['http/1.1'],
      handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
      requestCert: tls.clientPolicy !== undefined,
      rejectUnauthorized: requiresVerifiedClient(tls.clientPolicy),
    });
    server.on('secureConnection', (socket) => {
      if (this.#admit(socket, tls)) this.#httpsServer.emit('secureConnection', socket);
      else socket.destroy();
    });
    server.on('tlsClientError', ({ code }: NodeJS.ErrnoException, socket) => {
      // Node.js reports a certificate that it has refused as a disconnect.
      const reason = `${socket.authorizationError ?? code}`;
      // A port check disconnects without a handshake.
      if (reason !== 'ECONNRESET') this.#logRefusal(socket, reason);
      socket.destroy();
    });
    return server;
  }

  #admit(socket: TLSSocket, tls: TlsConfig): boolean {
    const reason = tls.clientPolicy && findRefusalReason(socket, tls.clientPolicy);
    if (reason) this.#logRefusal(socket, reason);
    else this.#admittedWith.set(socket, tls);
    return !reason;
  }

  /** `reason` must contain no text of the client, or the log and the map would have no bound. */
  #logRefusal({ remoteAddress }: Socket, reason: string): void {
    const nowMs = performance.now();
    if (nowMs - (this.#loggedAtMsByReason.get(reason) ?? -Infinity) < LOG_INTERVAL_MS)
      return;
    this.#loggedAtMsByReason.set(reason, nowMs);
    log.warn('Refused a TLS connection', { reason, client: remoteAddress });
  }
}
