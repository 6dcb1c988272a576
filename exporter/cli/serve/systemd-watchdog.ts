import { sendUnixDatagram } from '../../../src/libc.ts';
import { log } from '../../util/log.ts';

/**
 * How long the running exporter may hang before systemd kills it. Until then, Corosync queues
 * the exporter's messages in its own memory.
 */
const MAX_HANG_MS = 90_000;
const KEEP_ALIVES_PER_TIMEOUT = 3;

/**
 * Sends keep-alives to systemd, if the unit has `WatchdogSec=`; see sd_notify(3). That setting
 * is long enough for a start from a slow disk, and each keep-alive lowers it to `MAX_HANG_MS`.
 * A keep-alive needs only the event loop: no disk, no Corosync, and no thread of the pool,
 * which a frozen Corosync can fill.
 */
export function startWatchdogKeepAlives(environment = process.env): void {
  const { NOTIFY_SOCKET: path, WATCHDOG_USEC, WATCHDOG_PID } = environment;
  // A child such as systemctl would report its own exit status, which systemd logs as an error.
  delete environment.NOTIFY_SOCKET;
  const timeoutMs = Math.min(Number(WATCHDOG_USEC) / 1000, MAX_HANG_MS);
  // With another ID, the variables were inherited from another service.
  if (!path || !(timeoutMs > 0) || Number(WATCHDOG_PID) !== process.pid) return;
  const message = `WATCHDOG_USEC=${Math.round(timeoutMs * 1000)}\nWATCHDOG=1`;
  const send = (): void => {
    const error = sendUnixDatagram(path, message);
    if (error)
      log.warn("Cannot send a keep-alive to systemd's watchdog", { path, error });
  };
  send();
  setInterval(send, timeoutMs / KEEP_ALIVES_PER_TIMEOUT).unref();
}
