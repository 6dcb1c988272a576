import { once } from 'node:events';
import type { AddressInfo, Server } from 'node:net';
import type { ListenAddress } from '../../config/settings.ts';
import {
  describeTlsAndAuthentication,
  type WebConfig,
} from '../../config/web-config.ts';
import { log } from '../../util/log.ts';
import { version } from '../../util/version.ts';

const FIRST_UNPRIVILEGED_PORT = 1024;

/** What the log says about a web server, apart from its address. */
export interface ListenContext {
  readonly web: WebConfig;
  readonly settingsFile: string | undefined;
  readonly isDemo: boolean;
}

/** Opens an address, and logs the result. Returns whether the server is listening. */
export async function listenAndLog(
  server: Server,
  address: ListenAddress,
  { web, settingsFile = 'none', isDemo }: ListenContext,
): Promise<boolean> {
  const formatUrl = (host: string, port: number): string =>
    `${web.tls ? 'https' : 'http'}://${formatAddress({ host, port })}/`;
  try {
    await once(server.listen(address), 'listening');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    log.error(explainListenError(code, address), {
      url: formatUrl(address.host ?? '::', address.port),
      error: code,
      address: formatAddress(address),
      config_file: settingsFile,
    });
    return false;
  }
  const { address: host, port } = server.address() as AddressInfo;
  log.info('Listening', {
    // The demo's URL is for a browser, which may refuse the address of all interfaces.
    url: formatUrl(address.host ?? (isDemo ? 'localhost' : host), port),
    access: describeTlsAndAuthentication(web),
    address: formatAddress({ host, port }),
    version,
    config_file: settingsFile,
  });
  return true;
}

const formatAddress = ({ host = '', port }: ListenAddress): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`;

function explainListenError(code: string | undefined, { port }: ListenAddress): string {
  switch (code) {
    case 'EADDRINUSE':
      return 'Cannot listen. Stop the program that uses the port, or change web.listen-address';
    case 'EADDRNOTAVAIL':
      return 'Cannot listen. This machine does not have this address. Compare web.listen-address with the output of ip address';
    case 'EACCES':
      return port < FIRST_UNPRIVILEGED_PORT
        ? 'Cannot listen. A port below 1024 needs privileges. Use a higher port in web.listen-address'
        : 'Cannot listen. Permission was denied. Check the security policy, such as SELinux, or change web.listen-address';
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return 'Cannot listen. The host name does not resolve. Check the name, or write an IP address in web.listen-address';
    case 'EAFNOSUPPORT':
      return 'Cannot listen. The address family is not available. If IPv6 is disabled, write an IPv4 address in web.listen-address';
    case 'EINVAL':
    case 'ENODEV':
      return 'Cannot listen. The kernel refuses the address in web.listen-address. A link-local address needs an existing interface, as in [fe80::1%eth0]:15405';
    default:
      return 'Cannot listen';
  }
}
