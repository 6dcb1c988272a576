import type {
  PacemakerSettingsReport,
  PacemakerStatusFileReader,
} from '../collectors/pacemaker/reading/helper-client.ts';
import { PacemakerStatusReader } from '../collectors/pacemaker/reading/reader.ts';

/** What pacemaker-status reports on a node that does not run sbd. */
export const WITHOUT_SBD: PacemakerSettingsReport = {
  sbdTimeouts: {
    isDiskless: true,
    watchdogSeconds: undefined,
    startDelaySeconds: undefined,
  },
};

/** The last start or stop of the group web on node1. */
export interface WebOperation {
  readonly task: 'start' | 'stop';
  readonly timeMs: number;
}

/**
 * Creates the Pacemaker reader of `--demo`. Five hours ago, mail failed to stop on node5, so
 * node2 fenced node5. While `isWebBanned` returns true, the group web is banned from all
 * nodes but its own.
 */
export const createDemoPacemakerReader = (
  members: () => readonly number[],
  isWebBanned?: () => boolean,
  getWebOperation?: () => WebOperation | undefined,
): PacemakerStatusReader =>
  new PacemakerStatusReader(
    simulatePacemakerStatusFiles(members, isWebBanned, getWebOperation),
    undefined,
    undefined,
    () => WITHOUT_SBD,
  );

/** Simulates the files of the pacemaker-status helper for the current Corosync members. */
export function simulatePacemakerStatusFiles(
  members: () => readonly number[],
  isWebBanned: () => boolean = () => true,
  getWebOperation: () => WebOperation | undefined = () => undefined,
): PacemakerStatusFileReader {
  const failureTimeMs = new Date(Date.now() - 5 * 3_600_000).setUTCMinutes(12, 7);
  return (name) => {
    const online = members();
    const isBanned = isWebBanned();
    const texts = {
      format: '<format number="1"/>',
      status: `<pacemaker-result>
<summary><cluster_options stonith-enabled="true" no-quorum-policy="stop" maintenance-mode="false"/></summary>
<nodes>${renderNodes(online)}</nodes><resources>${renderResources(online)}</resources>${renderHistory(failureTimeMs, getWebOperation())}<bans>${isBanned ? BANS_XML : ''}</bans>
</pacemaker-result>`,
      configuration: '',
      savedCib: '',
      reasons: DATABASE_XML + renderRebootProof(isBanned),
      losses: isBanned ? FAILOVER_BLOCKERS_XML : '',
    };
    return {
      text: `${texts[name]}<!-- ${online.join()} ${isBanned} -->`,
      ageMs: 0,
      sbd: [],
    };
  };
}

function renderRebootProof(isBanned: boolean): string {
  const findings = ['vip', 'nginx'].map((id) =>
    isBanned ? `<stops resource="${id}"/>` : `<moves resource="${id}" to="node2"/>`,
  );
  return `<proof node="node1" state="complete">${findings.join('')}</proof>`;
}

const renderNodes = (online: readonly number[]): string =>
  [1, 2, 3, 4, 5]
    .map(
      (id) =>
        `<node name="node${id}" id="${id}" type="member" online="${online.includes(id)}" is_dc="${id === online[0]}"/>`,
    )
    .join('');

function renderResources(online: readonly number[]): string {
  const resource = (id: string, agent: string, on: number, role = 'Started') => {
    const active = online.length > 2 && online.includes(on);
    return `<resource id="${id}" resource_agent="${agent}" role="${active ? role : 'Stopped'}" active="${active}" managed="true">
  <node name="node${on}" cached="true"/></resource>`;
  };
  return `
<group id="web">${resource('vip', 'ocf:heartbeat:IPaddr2', 1)}${resource('nginx', 'systemd:nginx', 1)}</group>
${resource('mail', 'systemd:postfix', 4)}
<clone id="db-clone" multi_state="true">
${resource('db', 'ocf:heartbeat:pgsqlms', 2, 'Promoted')}${resource('db', 'ocf:heartbeat:pgsqlms', 3, 'Unpromoted')}
</clone>
${resource('fence', 'stonith:fence_ipmilan', 4)}`;
}

function renderWebHistory({ task, timeMs }: WebOperation): string {
  const result = `rc="0" last-rc-change="${new Date(timeMs).toISOString()}" exec-time="100ms"`;
  const monitor =
    task === 'start'
      ? `<operation_history task="monitor" ${result} interval="10000ms"/>`
      : '';
  const histories = ['vip', 'nginx'].map(
    (id) =>
      `<resource_history id="${id}"><operation_history task="${task}" ${result}/>${monitor}</resource_history>`,
  );
  return `<node name="node1">${histories.join('')}</node>`;
}

function renderHistory(failureTimeMs: number, web: WebOperation | undefined): string {
  const at = (seconds: number) =>
    new Date(failureTimeMs + 1000 * seconds).toISOString();
  return `
<node_history>${web ? renderWebHistory(web) : ''}<node name="node4"><resource_history id="mail">
  <operation_history task="start" rc="0" last-rc-change="${at(27)}" exec-time="900ms"/>
  <operation_history task="monitor" rc="0" last-rc-change="${at(28)}" interval="10000ms"/></resource_history></node></node_history>
<failures><failure op_key="mail_stop_0" task="stop" node="node5" status="complete" exitstatus="error"
  exitreason="The queue is locked" last-rc-change="${at(0)}"/></failures>
<fence_history><fence_event action="reboot" target="node5" delegate="node2" status="success" completed="${at(24)}"/></fence_history>`;
}

const DATABASE_XML = '<database resource="db" attribute="master-db"/>';

const BANS_XML = [2, 3, 4, 5]
  .map(
    (id) =>
      `<ban id="cli-ban-vip-on-node${id}" resource="vip" node="node${id}" weight="-1000000"/>`,
  )
  .join('');

const FAILOVER_BLOCKERS_XML = ['vip', 'nginx']
  .map(
    (id) =>
      `<reason resource="${id}" kind="ban" name="vip" nodes="node2 node3 node4 node5" effects=""/>`,
  )
  .join('');
