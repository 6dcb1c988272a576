import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pollUntil } from '../lab/processes.ts';
import { findFreePort } from '../support/free-port.ts';

/** The Unix time at which the samples and queries begin. It is midnight, so every step begins there. */
export const START = 1_700_006_400;
const STALENESS_MARKER = 0x7ff0000000000002n;

/** A value, and its time since the beginning. */
export type Sample = readonly [timeMs: number, value: number | 'stale'];

export type Labels = Readonly<Record<string, string>>;

/** The times at which a query is evaluated, in seconds since the beginning. */
export interface Steps {
  readonly start: number;
  readonly end: number;
  readonly step: number;
}

/** One series in the result of an expression, and the seconds at which it exists. */
export interface Result {
  readonly labels: Labels;
  readonly times: ReadonlySet<number>;
  /** The value at each of those seconds. */
  readonly values: ReadonlyMap<number, number>;
}

/** A private Prometheus or VictoriaMetrics that stores samples and evaluates expressions. */
export interface QueryServer {
  readonly url: string;
  readonly pid: number;
  write(
    series: readonly { labels: Labels; samples: readonly Sample[] }[],
  ): Promise<void>;
  /** Evaluates an expression, by default every 15 seconds for 15 minutes. */
  query(expression: string, steps?: Steps): Promise<readonly Result[]>;
}

export interface QueryServerOptions {
  readonly program?: 'prometheus' | 'victoria-metrics';
  /** A directory that keeps the samples afterwards. */
  readonly dataDirectory?: string | undefined;
}

function encodeVarint(value: number): Buffer {
  const bytes: number[] = [];
  let rest = value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push((rest % 128) + 128);
  return Buffer.from([...bytes, rest]);
}

/** Encodes a length-delimited field of Protocol Buffers. */
function encodeField(tag: number, ...parts: readonly Buffer[]): Buffer {
  const bytes = Buffer.concat(parts);
  return Buffer.concat([Buffer.of(8 * tag + 2), encodeVarint(bytes.length), bytes]);
}

/** Encodes each sample as field 2 of 16 bytes: a double in field 1, and a varint of six bytes in field 2. */
function encodeSamples(samples: readonly Sample[]): Buffer {
  const bytes = Buffer.alloc(18 * samples.length);
  samples.forEach(([timeMs, value], index) => {
    const offset = 18 * index;
    bytes.writeUIntBE(0x121009, offset, 3);
    if (value === 'stale') bytes.writeBigUInt64LE(STALENESS_MARKER, offset + 3);
    else bytes.writeDoubleLE(value, offset + 3);
    bytes[offset + 11] = 16;
    let rest = 1000 * START + timeMs;
    for (let i = 12; i < 18; i += 1, rest = Math.floor(rest / 128))
      bytes[offset + i] = (rest & 127) + (i < 17 ? 128 : 0);
  });
  return bytes;
}

/** Encodes a request of the remote write protocol, in Snappy's format but without compression. */
const encodeWriteRequest = (series: Parameters<QueryServer['write']>[0]): Buffer => {
  const body = Buffer.concat(
    series.map(({ labels, samples }) =>
      encodeField(
        1,
        ...Object.keys(labels)
          .sort()
          .map((name) =>
            encodeField(
              1,
              encodeField(1, Buffer.from(name)),
              encodeField(2, Buffer.from(`${labels[name]}`)),
            ),
          ),
        encodeSamples(samples),
      ),
    ),
  );
  const literalHeader = Buffer.of(252, 0, 0, 0, 0);
  literalHeader.writeUInt32LE(body.length - 1, 1);
  return Buffer.concat([encodeVarint(body.length), literalHeader, body]);
};

/** Runs a task with a server of its own on the loopback interface. */
export async function withQueryServer<T>(
  task: (server: QueryServer) => Promise<T>,
  { program = 'prometheus', dataDirectory = 'data' }: QueryServerOptions = {},
): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), 'query-server-'));
  const address = `127.0.0.1:${await findFreePort()}`;
  writeFileSync(join(directory, 'prometheus.yml'), '{}');
  const flags = {
    prometheus: [
      `--web.listen-address=${address}`,
      `--storage.tsdb.path=${dataDirectory}`,
      '--config.file=prometheus.yml',
      '--web.enable-remote-write-receiver',
    ],
    'victoria-metrics': [
      `-httpListenAddr=${address}`,
      `-storageDataPath=${dataDirectory}`,
      '-retentionPeriod=30y',
      // The cache assumes that no samples are added to the past.
      '-search.disableCache',
    ],
  };
  const child = spawn(program, flags[program], { cwd: directory, stdio: 'ignore' });
  const exited = once(child, 'exit');
  const post = async (
    path: string,
    body: Buffer | URLSearchParams,
  ): Promise<string> => {
    const encoding = Buffer.isBuffer(body) && {
      'content-encoding': 'snappy',
      'content-type': 'application/x-protobuf',
    };
    // Compressing the response would cost more than most queries.
    const headers = { connection: 'close', 'accept-encoding': 'identity', ...encoding };
    const response = await fetch(`http://${address}/api/v1/${path}`, {
      method: 'POST',
      body,
      headers,
    });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    return response.text();
  };
  try {
    const isReady = () =>
      fetch(`http://${address}/-/ready`).then(
        ({ ok }) => ok,
        () => false,
      );
    if (!(await pollUntil(isReady, 60_000, 100)))
      throw new Error(`${program} did not start`);
    return await task({
      url: `http://${address}`,
      pid: Number(child.pid),
      async write(series) {
        await post('write', encodeWriteRequest(series));
        if (program === 'victoria-metrics')
          await fetch(`http://${address}/internal/force_flush`);
      },
      async query(query, { start, end, step } = { start: 0, end: 900, step: 15 }) {
        const range = {
          query,
          start: `${START + start}`,
          end: `${START + end}`,
          step: `${step}`,
        };
        const result: { metric: Labels; values: [number, string][] }[] = JSON.parse(
          await post('query_range', new URLSearchParams(range)),
        ).data.result;
        return result.map(({ metric, values }) => ({
          labels: metric,
          times: new Set(values.map(([time]) => time - START)),
          values: new Map(values.map(([time, value]) => [time - START, Number(value)])),
        }));
      },
    });
  } finally {
    child.kill('SIGKILL');
    await exited;
    rmSync(directory, { recursive: true, force: true });
  }
}
