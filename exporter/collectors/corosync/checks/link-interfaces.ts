import { CheckList } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import { formatList } from '../../../util/text.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { COROSYNC_UNAVAILABLE_INHIBITORS } from '../../inhibitors.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The check of the network interfaces that the links use. */
export const linkInterfaceChecks = new CheckList<CorosyncCheckInputs>();

/** Fails when the local node has several links, but all use the same network interfaces. */
export const CorosyncLinksShareInterface = linkInterfaceChecks.defineVariants(
  {
    id: 'CorosyncLinksShareInterface',
    severity: 'warning',
    forSeconds: 15 * MINUTE_SECONDS,
    labels: ['node'],
    impact:
      'The links are not redundant: one failed network card, cable or switch port disconnects {node}.',
    inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
    rebootRefusal: { kind: 'none', because: 'A reboot needs only one working link.' },
    needs: ['linkInterfaces', 'localNodeName'],
    *find({ linkInterfaces, localNodeName: node }, { single, bond }) {
      const ports = linkInterfaces[0]?.ports ?? [];
      if (linkInterfaces.length < 2 || ports.length === 0) return;
      if (linkInterfaces.some((each) => each.ports.join(' ') !== ports.join(' ')))
        return;
      const links = formatList(linkInterfaces.map(({ link }) => `${link}`));
      yield createProblem(
        ports.length === 1 ? single : bond,
        { node },
        {
          cause: `links ${links} run over ${formatList(ports)}`,
          command: 'corosync-cfgtool -s; ip -brief address',
        },
      );
    },
  },
  {
    single: {
      summary: 'All links of {node} use one interface',
    },
    // A bond survives the failure of one port, so this never fires by default.
    bond: {
      pendingSeverity: 'info',
      forSeconds: Infinity,
      summary: 'All links of {node} use one bond',
      impact: 'Congestion or a fault of the bond affects all links of {node} at once.',
    },
  },
);
