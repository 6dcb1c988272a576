import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { formatRebootAnswer } from '../../exporter/cli/may-reboot/command.ts';
import type { CpgConnection } from '../../exporter/corosync/client.ts';
import { MAX_DATAGRAM_BYTES } from '../../exporter/formats/datagrams.ts';
import { REBOOT_LOCK_CPG_GROUP } from '../../exporter/model/peers.ts';
import {
  type InterruptedService,
  type RebootVerdict,
  SAFE,
} from '../../exporter/model/reboot.ts';
import { LockChannel } from '../../exporter/peers/lock-channel.ts';
import type { PeerTrafficCounter } from '../../exporter/peers/traffic-counter.ts';
import { buildRebootAnswer } from '../../exporter/reboot/answer.ts';
import { RebootLock } from '../../exporter/reboot/lock/reboot-lock.ts';
import { combineVerdicts } from '../../exporter/reboot/verdicts.ts';

const details = { code: 'Test', reason: 'No.', permanent: true, nextStep: 'Fix it.' };
const HARMFUL: RebootVerdict = { kind: 'harmful', ...details };
const UNKNOWN: RebootVerdict = {
  kind: 'unknown',
  ...details,
  unproven: ['whether db runs'],
};

/** Node 1 asks for the lock for node 2. Each exporter has the given verdict. */
async function askAboutPeer(
  verdicts: readonly RebootVerdict[],
  acceptsUnknown = false,
) {
  const datagrams: string[] = [];
  const exporters = verdicts.map((verdict, index) => {
    const tryMulticast = async (_: unknown, __: unknown, text: string) => {
      datagrams.push(text);
      const message = Buffer.from(text);
      for (const { channel, lock } of exporters) {
        const event = channel.reassemble({
          kind: 'deliver',
          group: REBOOT_LOCK_CPG_GROUP,
          pid: 1,
          nodeid: index + 1,
          message,
        });
        if (event) setImmediate(() => lock.handle(event));
      }
      return true;
    };
    const channel = new LockChannel({ tryMulticast } as unknown as PeerTrafficCounter);
    const lock: RebootLock = new RebootLock({
      send: (text) => channel.send({} as CpgConnection, text),
      receive: () => {},
      resolveNode: (id) => ({ id, name: `node${id}` }),
      isOffline: () => false,
      getPeerReport: () => ({ quorate: true, boot: 'a' }),
      judge: async () => verdict,
    });
    return { channel, lock };
  });
  const received: RebootVerdict[] = [];
  const refusal = await exporters[0]?.lock.acquire(
    2,
    verdicts.map((_, i) => i + 1),
    {
      acceptsUnknown,
      onVerdict: (verdict) => received.push(verdict),
    },
  );
  const answer = buildRebootAnswer('node2', combineVerdicts(received), acceptsUnknown);
  expect(answer.yes).toBe(refusal === undefined);
  return { answer, datagrams };
}

test('the approval of a peer lists all of its services, in messages that each fit into a datagram', async () => {
  const services = Array.from(
    { length: 500 },
    (_, i): InterruptedService => ({
      name: `db-${createHash('sha256').update(`${i}`).digest('hex').slice(0, 8)}`,
      effect: i % 2 ? 'moves' : 'restarts',
      node: 'node3',
    }),
  );
  const { answer, datagrams } = await askAboutPeer([
    SAFE,
    { kind: 'safe', services },
    SAFE,
  ]);
  expect(answer.services).toEqual(services);
  const text = formatRebootAnswer(answer);
  expect(services.filter(({ name }) => !text.includes(name))).toEqual([]);
  expect(Math.max(...datagrams.map((each) => each.length))).toBeLessThanOrEqual(
    MAX_DATAGRAM_BYTES,
  );
  expect(datagrams.length).toBeLessThan(20);
});

test('no text from a peer can start a line with ha-manager', async () => {
  const text = 'x\nha-manager a\u2028ha-manager b';
  const services = [
    { name: text, effect: 'down', node: text, stopCommand: 'ha-manager c' },
  ] as const;
  const verdict = {
    ...UNKNOWN,
    unproven: [text],
    services,
    assumptions: [text],
    notRejoining: [text],
    notChecked: [text],
  };
  const { answer } = await askAboutPeer([SAFE, verdict], true);
  expect(answer).toMatchObject({ yes: true, notRejoining: [text] });
  expect(`${answer.reason}\n${formatRebootAnswer(answer)}`).not.toMatch(/^ha-manager/m);
  expect(buildRebootAnswer('ha-manager1', SAFE).reason).not.toMatch(/^ha-manager/);
});

test("a peer's unknown verdict refuses, unless the operator accepts it", async () => {
  const { unproven } = UNKNOWN;
  expect((await askAboutPeer([SAFE, UNKNOWN])).answer).toMatchObject({
    yes: false,
    ...details,
    unproven,
  });
  expect((await askAboutPeer([SAFE, UNKNOWN], true)).answer).toMatchObject({
    yes: true,
    verdict: 'unknown',
    unproven,
  });
});

test('--accept-unknown overrides neither a harm nor a simulation that is still running', async () => {
  expect((await askAboutPeer([UNKNOWN, UNKNOWN, HARMFUL], true)).answer).toMatchObject({
    yes: false,
    verdict: 'harmful',
  });
  const progress = 'Pacemaker is simulating';
  expect(
    (await askAboutPeer([UNKNOWN, { ...UNKNOWN, progress }], true)).answer,
  ).toMatchObject({ yes: false, progress });
});

test("the steps for a reboot by hand wait for every exporter, and yield to a peer's refusal", async () => {
  const steps = { ...HARMFUL, code: 'Votes', procedure: ['Reboot it.'] };
  const ask = async (peer: RebootVerdict, acceptsUnknown = false) => {
    const { answer } = await askAboutPeer([steps, steps, peer], acceptsUnknown);
    return [answer.verdict, answer.code, answer.procedure];
  };
  const withheld = combineVerdicts([steps, UNKNOWN]);
  expect(await ask(steps)).toEqual(['harmful', 'Votes', steps.procedure]);
  expect(await ask(HARMFUL, true)).toEqual(['harmful', 'Test', undefined]);
  expect(await ask(withheld)).toEqual(['harmful', 'Test', undefined]);
  expect(await ask(withheld, true)).toEqual(['harmful', 'Votes', steps.procedure]);
});
