import { randomBytes } from 'node:crypto';
import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Exporter } from '../../test/lab/exporter.ts';
import type { Lab } from '../../test/lab/lab.ts';
import { lowerInterfaceMtu } from '../../test/lab/link-faults.ts';
import { pollUntil } from '../../test/lab/processes.ts';
import { readCmapNumber } from '../../test/lab/traffic.ts';
import { table } from '../report.ts';
import { startScraping } from '../scraping.ts';
import {
  findLargestMessageBytes,
  flapLastNode,
  recordCpgMessages,
  startExporters,
  waitForRings,
  withCluster,
} from './cluster.ts';
import { formatHistoryAgreement, waitForSameHistory } from './history.ts';
import { countDataDatagrams } from './knet-sniffer.ts';
import type { Part } from './part.ts';

const MTU_BYTES = 1280;
const GUEST_COUNT = 2_000;
const REPORT_TIMEOUT_MS = 120_000;

/** The data MTU that knet finds for `MTU_BYTES` over IPv4, with AES-256 and SHA-512. */
const KNET_MTU_BYTES = 1141;
/** The headers of totemsrp (45), totempg (10), Totem's group (5) and CPG (184). */
const COROSYNC_HEADER_BYTES = 244;

export const datagramPart: Part = {
  name: 'datagram',
  title: 'Datagram size',
  runsInBackground: false,
  measure: ({ release }) =>
    withCluster({ name: 'datagram', nodes: 3 }, async (lab) => {
      const authkey = randomBytes(256);
      await restartWithEncryptionAndSmallMtu(lab, authkey);
      publishBlockedGuests(lab.node(1).runDir);
      const messages = await recordCpgMessages(lab);
      const datagrams = await countDataDatagrams(lab, authkey);
      const exporters = await startExporters(lab, release);
      startScraping(lab);
      const flap = await flapLastNode(lab);
      const [history, guestCount] = await Promise.all([
        waitForSameHistory(exporters, [flap]),
        waitForBlockedGuests(exporters[2] as Exporter),
      ]);
      return [
        `Three nodes with AES-256, SHA-512 and an interface MTU of ${MTU_BYTES}. The exporter of node1 reports ${GUEST_COUNT} Proxmox VE guests that cannot fail over, and node3 is disconnected once. The switch decrypts the header of each datagram, to see whether knet has fragmented a frame.`,
        `knet reports a data MTU of ${KNET_MTU_BYTES} bytes. By Corosync's source, its headers take ${COROSYNC_HEADER_BYTES} of them, which leaves ${KNET_MTU_BYTES - COROSYNC_HEADER_BYTES} for a CPG message. IPv6 takes 16 more, and resending during a membership change 45. With knet, Totem splits no frame below 64 KB, but it packs messages that wait for the same token into one frame.`,
        table(
          ['measurement', 'result'],
          [
            ["exporters' messages", messages.length],
            ['largest message (bytes)', findLargestMessageBytes(messages)],
            ['datagrams with Totem frames', datagrams.count],
            ['of these, fragments', datagrams.fragmentCount],
            ['largest datagram, with its IP header (bytes)', datagrams.largestBytes],
            ['guests of node1 that node3 knows of', guestCount],
            ['same history after', formatHistoryAgreement(history)],
          ],
        ),
      ];
    }),
};

async function restartWithEncryptionAndSmallMtu(
  lab: Lab,
  authkey: Buffer,
): Promise<void> {
  await Promise.all(lab.nodes.map((node) => node.kill()));
  for (const node of lab.nodes) {
    writeFileSync(join(dirname(node.configFile), 'authkey'), authkey, { mode: 0o400 });
    node.configure((text) =>
      text
        .replace('  secauth: off\n', '')
        .replace('crypto_cipher: none', 'crypto_cipher: aes256')
        .replace('crypto_hash: none', 'crypto_hash: sha512'),
    );
    await lowerInterfaceMtu(lab, { nodeid: node.nodeid, link: 0 }, MTU_BYTES);
  }
  await Promise.all(lab.nodes.map((node) => node.start()));
  await waitForRings(lab, () => lab.nodes.length);
  // Until knet has measured the path MTU, it fragments at about 400 bytes.
  for (const { nodeid } of lab.nodes)
    for (const peer of lab.nodes.filter((node) => node.nodeid !== nodeid)) {
      const key = `stats.knet.node${peer.nodeid}.link0.mtu`;
      const isMeasured = async (): Promise<boolean> =>
        (await readCmapNumber(lab, nodeid, key)) === KNET_MTU_BYTES;
      if (!(await pollUntil(isMeasured, 120_000, 500)))
        throw new Error(`${key} on node${nodeid} is not ${KNET_MTU_BYTES}`);
    }
}

/** Writes the output of proxmox-status with guests that cannot fail over, as HA is disarmed. */
function publishBlockedGuests(runDirectory: string): void {
  const timestamp = Math.floor(Date.now() / 1000);
  const names = ['node1', 'node2', 'node3'];
  const guests = Array.from({ length: GUEST_COUNT }, (_, index) => [
    `vm:${10_000 + index}`,
    { node: 'node1', state: 'started', running: 1 },
  ]);
  const files: Readonly<Record<string, object>> = {
    '.members': {
      cluster: { quorate: 1 },
      nodelist: Object.fromEntries(names.map((name, i) => [name, { id: i + 1 }])),
    },
    'ha/manager_status': {
      master_node: 'node1',
      timestamp,
      node_status: Object.fromEntries(names.map((name) => [name, 'online'])),
      service_status: Object.fromEntries(guests),
      disarm: { state: 'disarmed' },
    },
    ...Object.fromEntries(
      names.map((name) => [
        `nodes/${name}/lrm_status`,
        { state: 'active', mode: 'active', timestamp },
      ]),
    ),
  };
  const sections = Object.entries(files).map(
    ([name, content]) => `==> ${name}\n${JSON.stringify(content)}\n`,
  );
  const file = join(runDirectory, 'corosync-exporter/proxmox');
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(
    file,
    `${timestamp}\n${sections.join('')}==> ha/resources.cfg\n\n==> ${timestamp}`,
  );
  // No helper rewrites the file, so it must not expire during the measurement.
  utimesSync(file, 0, timestamp + 3_600);
}

/** Waits for the large report of node1, and returns the number of guests that have arrived. */
async function waitForBlockedGuests(receiver: Exporter): Promise<number> {
  let count = 0;
  const isComplete = async (): Promise<boolean> => {
    const { views } = JSON.parse((await receiver.scrape('/api/v1/state')).body);
    count = views[1]?.notReady?.length ?? 0;
    return count === GUEST_COUNT;
  };
  await pollUntil(isComplete, REPORT_TIMEOUT_MS, 3_000);
  return count;
}
