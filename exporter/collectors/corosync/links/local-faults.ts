import type { KernelNetworkFiles } from '../../../corosync/client.ts';
import type { LinkAddress } from '../../../corosync/config.ts';
import type { LocalLinkFault } from '../../../model/link.ts';
import { sh } from '../../../util/shell.ts';
import { formatList } from '../../../util/text.ts';
import { SYSFS } from './link-interfaces.ts';
import { hasLocalAddress } from './local-addresses.ts';

/** The names that Proxmox VE and libvirt give to the bridge ports of guests. */
const GUEST_PORT = /^((tap|veth|fwpr)\d+[ip]|vnet)\d+$/;

/** Looks on the local node for the reason why a link, which uses `ports`, reaches no other node. */
export function findLocalLinkFault(
  files: KernelNetworkFiles,
  nodeName: string,
  { number: link, address }: LinkAddress,
  ports: readonly string[],
): LocalLinkFault | undefined {
  const [port] = ports;
  if (port !== undefined && isBridgeWithoutUplink(files, port))
    return {
      link,
      cause: `${nodeName} has no network port in the bridge ${port}`,
      command:
        'ip -brief link   # compare the names with the ports in the network configuration',
    };
  // One port is enough for a bond.
  if (port !== undefined && ports.every((name) => isDown(files, name)))
    return {
      link,
      cause: `${nodeName} has no carrier on ${formatList(ports)}`,
      command: sh`ip link show ${port}   # check that it is enabled, then its cable, and the switch or node at the other end`,
    };
  // Corosync starts without its address, and then merely appears to have no quorum.
  if (hasLocalAddress(files, address) !== false) return undefined;
  return {
    link,
    cause: `${nodeName} has no active interface with the address ${address} of link ${link}`,
    command: 'ip address',
  };
}

/** Such a bridge is not down: its state is `unknown`, or `up` while a guest runs. */
const isBridgeWithoutUplink = (files: KernelNetworkFiles, name: string): boolean =>
  files.listDirectory(`${SYSFS}/${name}`).includes('bridge') &&
  files.listDirectory(`${SYSFS}/${name}/brif`).every((port) => GUEST_PORT.test(port));

const isDown = (files: KernelNetworkFiles, name: string): boolean =>
  /^(lowerlayer)?down/.test(files.readFile(`${SYSFS}/${name}/operstate`));
