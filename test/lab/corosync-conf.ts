import { getLinkAddress } from './network.ts';

/** Generates the corosync.conf of a node whose state and log are in `directory`. */
export function generateCorosyncConf(
  nodes: number,
  links: number,
  directory: string,
): string {
  const formatNode = (_: unknown, index: number) => `  node {
    nodeid: ${index + 1}
    name: node${index + 1}
${Array.from({ length: links }, (_, link) => `    ring${link}_addr: ${getLinkAddress(index + 1, link)}`).join('\n')}
  }`;
  return `totem {
  version: 2
  cluster_name: lab
  transport: knet
  secauth: off
  crypto_cipher: none
  crypto_hash: none
}
system {
  state_dir: ${directory}/state
}
logging {
  to_stderr: no
  to_syslog: no
  to_logfile: yes
  logfile: ${directory}/corosync.log
  timestamp: hires
}
quorum {
  provider: corosync_votequorum
}
nodelist {
${Array.from({ length: nodes }, formatNode).join('\n')}
}
`;
}

/** Returns an edit of corosync.conf that selects a transport. Only knet supports several links. */
export const useTransport =
  (transport: 'knet' | 'udp' | 'udpu') =>
  (text: string): string =>
    text.replace('transport: knet', `transport: ${transport}`);

/** Adds `two_node` to the text of a corosync.conf. */
export const enableTwoNode = (text: string): string =>
  text.replace('corosync_votequorum', '$&\n  two_node: 1');

/** The timeouts that Azure and AWS prescribe for SAP clusters, in seconds. */
export const CLOUD_TIMEOUTS = { tokenSeconds: 30, consensusSeconds: 36 } as const;

/** Adds those timeouts to the text of a corosync.conf. */
export const useCloudTimeouts = (text: string): string =>
  text.replace(
    'version: 2',
    `$&
  token: ${1000 * CLOUD_TIMEOUTS.tokenSeconds}
  consensus: ${1000 * CLOUD_TIMEOUTS.consensusSeconds}
  token_retransmits_before_loss_const: 10`,
  );
