import { EventEmitter } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import os from 'node:os';
import { dirname, join } from 'node:path';
import { Duplex } from 'node:stream';
import timers from 'node:timers/promises';
import { vi } from 'vitest';

/** When every scenario starts. The stored helper output contains this time. */
export const START_MS = Date.UTC(2026, 11, 26, 10);
const UPTIME_AT_START_SECONDS = 86_400;

/**
 * Prefixes of the paths that resolve to the temporary directory instead of the real file system.
 * The first ones also cover the exporter's own directories.
 */
const REDIRECTED_PATHS = [
  '/run/corosync',
  '/var/lib/corosync',
  '/run/systemd/units',
  '/etc/corosync',
  '/etc/default/corosync',
  '/etc/sysconfig/corosync',
  '/etc/systemd/system/corosync.service',
  '/etc/kernel',
  '/etc/drbd.d',
  '/var/lib/linstor.d',
  '/proc/drbd',
  '/proc/pressure',
  '/proc/stat',
  '/proc/uptime',
  '/proc/self/mountinfo',
  '/proc/self/net',
  '/proc/sys/kernel/random/boot_id',
  '/sys/class/net',
  '/sys/kernel/dlm',
  '/sys/module/drbd',
  '/lib/modules',
];

/** The functions of `node:fs` that are redirected, without the suffix `Sync`. */
const FILE_FUNCTIONS =
  'access appendFile chmod copyFile exists lstat mkdir open readdir readFile rename rm stat statfs unlink utimes writeFile';

export interface HttpResponse {
  readonly status: number;
  readonly body: string;
}

type AnyFunction = (...args: unknown[]) => unknown;
const asFunctions = (owner: object) => owner as Record<string, AnyFunction>;

/**
 * The operating system under an exporter: a fake clock, a host name, a private file tree
 * and a loopback port. It replaces functions of Node.js, so only one can exist at a time.
 */
export class FakeMachine {
  readonly #root = fs.mkdtempSync(join(os.tmpdir(), 'corosync-exporter-golden-'));
  readonly #restore: (() => void)[] = [];
  #server: http.Server | undefined;

  constructor(hostname: string, bootId: string, startMs: number) {
    this.#fakeClock(startMs);
    this.#redirectFiles();
    this.#redirectSockets();
    this.#replace(os, 'hostname', () => hostname);
    this.#replace(os, 'release', () => '6.12.0');
    // The exporter shortens its deadlines by the CPU time that it has needed.
    this.#replace(process, 'cpuUsage', () => ({ user: 0, system: 0 }));
    this.#replace(process.stderr, 'write', () => true);
    syncBuiltinESMExports();
    this.write('/proc/sys/kernel/random/boot_id', `${bootId}-0000-4000-8000-0\n`);
    const bootedAt = startMs / 1000 - UPTIME_AT_START_SECONDS;
    // The exporter takes a regular file for a container's, and its date for the boot time.
    fs.utimesSync('/proc/sys/kernel/random/boot_id', bootedAt, bootedAt);
    this.write('/proc/stat', `btime ${bootedAt}\n`);
    this.write('/proc/self/mountinfo', '1 0 8:1 / / rw - ext4 /dev/sda1 rw\n');
    // No Ceph daemon listens.
    this.write(
      '/proc/self/net/unix',
      'Num RefCount Protocol Flags Type St Inode Path\n',
    );
    this.write('/var/lib/corosync/ringid_1', '');
    fs.mkdirSync('/var/lib/corosync-exporter');
  }

  /** Replaces a file atomically, and dates it by the fake clock. */
  write(path: string, text: string): void {
    const target = join(this.#root, path);
    fs.mkdirSync(dirname(target), { recursive: true });
    fs.writeFileSync(`${target}.tmp`, text);
    fs.utimesSync(`${target}.tmp`, Date.now() / 1000, Date.now() / 1000);
    fs.renameSync(`${target}.tmp`, target);
  }

  /** Returns the text of a file, or undefined if it does not exist. */
  read(path: string): string | undefined {
    const target = join(this.#root, path);
    return fs.existsSync(target) ? fs.readFileSync(target, 'utf8') : undefined;
  }

  /** Requests a page. The clock advances only while the exporter waits for a timer. */
  async get(path: string, method = 'GET'): Promise<HttpResponse> {
    const server = this.#server;
    if (!server) throw new Error('The exporter does not listen');
    const { port } = server.address() as net.AddressInfo;
    const received = new Promise<http.ServerResponse>((resolve) =>
      server.prependOnceListener('request', (_, response) => resolve(response)),
    );
    const result = new Promise<HttpResponse>((resolve, reject) => {
      const options = { host: '127.0.0.1', port, path, method, agent: false };
      const request = http.get(options, async (response) => {
        const body = Buffer.concat(await response.toArray()).toString();
        resolve({ status: response.statusCode ?? 0, body });
      });
      request.on('error', reject);
    });
    const response = await received;
    for (let turn = 0; !response.headersSent; turn += 1) {
      if (turn > 1_000) throw new Error(`No response to ${path}`);
      await vi.advanceTimersByTimeAsync(turn < 5 ? 0 : 20);
    }
    return result;
  }

  /** Restores Node.js and deletes the files. */
  dispose(): void {
    this.#server?.close();
    vi.clearAllTimers();
    vi.useRealTimers();
    for (const restore of this.#restore.reverse()) restore();
    syncBuiltinESMExports();
    fs.rmSync(this.#root, { recursive: true });
  }

  #replace(owner: object, name: string, replacement: (...args: never[]) => unknown) {
    const functions = asFunctions(owner);
    const original = functions[name] as AnyFunction;
    functions[name] = replacement as AnyFunction;
    this.#restore.push(() => {
      functions[name] = original;
    });
  }

  #fakeClock(startMs: number): void {
    vi.useFakeTimers({
      now: startMs,
      toFake: [
        'setTimeout',
        'clearTimeout',
        'setInterval',
        'clearInterval',
        'Date',
        'performance',
      ],
    });
    Object.defineProperty(performance, 'timeOrigin', { value: startMs });
    // Fake timers do not reach node:timers/promises.
    this.#replace(
      timers,
      'setTimeout',
      (delayMs: number, value: unknown) =>
        new Promise((resolve) => setTimeout(resolve, delayMs, value)),
    );
    this.#replace(
      os,
      'uptime',
      () => UPTIME_AT_START_SECONDS + performance.now() / 1000,
    );
  }

  #redirectFiles(): void {
    const isRedirected = (path: unknown): path is string =>
      typeof path === 'string' &&
      // Listing /proc would find the Corosync of a lab.
      (path === '/proc' || REDIRECTED_PATHS.some((each) => path.startsWith(each)));
    for (const name of FILE_FUNCTIONS.split(' ')) {
      const original = asFunctions(fs)[`${name}Sync`] as AnyFunction;
      const pathCount = name === 'rename' || name === 'copyFile' ? 2 : 1;
      const redirected: AnyFunction = (...args) =>
        original(
          ...args.map((arg, i) =>
            i < pathCount && isRedirected(arg) ? join(this.#root, arg) : arg,
          ),
        );
      this.#replace(fs, `${name}Sync`, redirected);
      const originalAsync = asFunctions(fs.promises)[name];
      if (!originalAsync) continue;
      // Real asynchronous I/O would finish at an arbitrary time of the fake clock.
      this.#replace(fs.promises, name, async (...args: unknown[]) => {
        if (!isRedirected(args[0])) return originalAsync(...args);
        if (name !== 'open') return redirected(...args);
        return createFileHandle(redirected(args[0], args[1] ?? 'r', args[2]) as number);
      });
    }
    // The exporter locks its state directory through a descriptor from this function.
    const open = fs.open as AnyFunction;
    this.#replace(fs, 'open', (path: string, ...args: unknown[]) => {
      if (!isRedirected(path)) return open(path, ...args);
      const callback = args.pop() as AnyFunction;
      const fd = asFunctions(fs).openSync?.(path, ...args) as number;
      this.#restore.push(() => fs.closeSync(fd));
      return callback(null, fd);
    });
    const { createReadStream } = fs;
    this.#replace(fs, 'createReadStream', (path: string, options?: BufferEncoding) =>
      createReadStream(isRedirected(path) ? join(this.#root, path) : path, options),
    );
    this.#replace(fs, 'watch', () => Object.assign(new EventEmitter(), { close() {} }));
  }

  #redirectSockets(): void {
    const listen = net.Server.prototype.listen as AnyFunction;
    const register = (server: http.Server) => {
      this.#server = server;
    };
    this.#replace(net.Server.prototype, 'listen', function (this: net.Server) {
      // No scenario uses the control socket.
      if (!(this instanceof http.Server)) return this;
      register(this);
      return listen.call(this, 0, '127.0.0.1');
    });
    // The exporter connects only to pacemaker-status, to request a refresh.
    this.#replace(net, 'connect', () => {
      const socket = new Duplex({
        read() {},
        write: (_data, _encoding, done) => done(),
      });
      socket.push('done');
      socket.push(null);
      process.nextTick(() => socket.emit('connect'));
      return Object.assign(socket, { setTimeout: () => socket });
    });
  }
}

/** A `FileHandle` whose methods finish at once. It does not flush to the disk. */
function createFileHandle(fd: number): object {
  const call = (name: string, ...args: unknown[]) =>
    asFunctions(fs)[`${name}Sync`]?.(fd, ...args);
  const forward =
    (name: string) =>
    async (...args: unknown[]) =>
      call(name, ...args);
  return {
    fd,
    readFile: forward('readFile'),
    writeFile: forward('writeFile'),
    appendFile: forward('appendFile'),
    stat: forward('fstat'),
    truncate: forward('ftruncate'),
    close: forward('close'),
    read: async (buffer: Buffer, ...args: unknown[]) => ({
      bytesRead: call('read', buffer, ...args),
      buffer,
    }),
    write: async (...args: unknown[]) => ({ bytesWritten: call('write', ...args) }),
    sync: async () => {},
    datasync: async () => {},
  };
}
