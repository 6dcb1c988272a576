import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pollUntil } from '../lab/processes.ts';
import { findFreePort } from '../support/free-port.ts';

/** The Unix time at which the samples and queries begin. */
const START = 1_700_000_040;
const QUERY_SECONDS = 900;
const STALENESS_MARKER = 0x7ff0000000000002n;

/** A value, and its time since the beginning. */
export type Sample = readonly [timeMs: number, value: number | 'stale'];

type Labels = Readonly<Record<string, string>>;

/** One series in the result of an expression, and the seconds at which it exists. */
export interface Result {
  readonly labels: Labels;
  readonly times: ReadonlySet<number>;
  /** The value at each of those seconds. */
  readonly values: ReadonlyMap<number, number>;
}

/** A private Prometheus that stores samples and evaluates expressions. */
export interface QueryServer {
  write(
    series: readonly { labels: Labels; samples: readonly Sample[] }[],
  ): Promise<void>;
  /** Evaluates an expression every 15 seconds. */
  query(expression: string): Promise<readonly Result[]>;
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

function encodeSample([timeMs, value]: Sample): Buffer {
  // Field 2 of 16 bytes: a double in field 1, and a varint of six bytes in field 2.
  const bytes = Buffer.allocUnsafe(18);
  bytes.set([18, 16, 9]);
  if (value === 'stale') bytes.writeBigUInt64LE(STALENESS_MARKER, 3);
  else bytes.writeDoubleLE(value, 3);
  bytes[11] = 16;
  encodeVarint(1000 * START + timeMs).copy(bytes, 12);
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
        ...samples.map(encodeSample),
      ),
    ),
  );
  const literalHeader = Buffer.of(252, 0, 0, 0, 0);
  literalHeader.writeUInt32LE(body.length - 1, 1);
  return Buffer.concat([encodeVarint(body.length), literalHeader, body]);
};

/** Runs a task with an empty Prometheus on the loopback interface. */
export async function withQueryServer<T>(
  task: (server: QueryServer) => Promise<T>,
): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), 'query-server-'));
  const address = `127.0.0.1:${await findFreePort()}`;
  writeFileSync(join(directory, 'prometheus.yml'), '{}');
  const flags = [
    `--web.listen-address=${address}`,
    '--web.enable-remote-write-receiver',
  ];
  const child = spawn(
    'prometheus',
    ['--config.file=prometheus.yml', '--storage.tsdb.path=data', ...flags],
    { cwd: directory, stdio: 'ignore' },
  );
  const exited = once(child, 'exit');
  const post = async (
    path: string,
    body: Buffer | URLSearchParams,
  ): Promise<string> => {
    const encoding = Buffer.isBuffer(body) && {
      'content-encoding': 'snappy',
      'content-type': 'application/x-protobuf',
    };
    const headers = { connection: 'close', ...encoding };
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
      throw new Error('Prometheus did not start');
    return await task({
      write: async (series) => void (await post('write', encodeWriteRequest(series))),
      async query(query) {
        const range = {
          query,
          start: `${START}`,
          end: `${START + QUERY_SECONDS}`,
          step: '15',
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
