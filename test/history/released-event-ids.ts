import type { ClusterEvent } from '../../exporter/model/event.ts';

/** Events of every kind, with the IDs that version 0.6.0 computes for them. */
export const RELEASED_EVENT_IDS: readonly (readonly [
  id: string,
  event: ClusterEvent,
])[] = [
  ['Corosync answers 5 ', { time: 5, kind: 'up' }],
  ['Cannot connect to Corosync 5 ', { time: 5, kind: 'down', problem: 'stopped' }],
  ['Corosync refuses the exporter 5 ', { time: 5, kind: 'down', problem: 'refused' }],
  ['Corosync does not answer 5 ', { time: 5, kind: 'down', problem: 'frozen' }],
  [
    'The exporter cannot see Corosync 5 ',
    { time: 5, kind: 'down', problem: 'isolated' },
  ],
  [
    'The exporter cannot connect to Corosync 5 ',
    { time: 5, kind: 'down', problem: 'full' },
  ],
  [
    'Corosync on node2 did not answer 7 2',
    {
      time: 5,
      kind: 'down',
      problem: 'frozen',
      from: { id: 2, name: 'node2', time: 7 },
    },
  ],
  ['Quorum gained 5 ', { time: 5, kind: 'quorum', quorate: true }],
  ['Quorum lost 5 ', { time: 5, kind: 'quorum', quorate: false }],
  [
    'node2 lost quorum 7 2',
    {
      time: 5,
      kind: 'quorum',
      quorate: false,
      from: { id: 2, name: 'node2', time: 7 },
    },
  ],
  [
    'node1, node2, node3 and 2 others joined 5 ',
    {
      time: 5,
      kind: 'membership',
      joined: [
        { id: 1, name: 'node1' },
        { id: 2, name: 'node2' },
        { id: 3, name: 'node3' },
        { id: 4, name: 'node4' },
        { id: 5, name: 'node5' },
      ],
      left: [],
    },
  ],
  [
    'node3 was stopped 5 ',
    {
      time: 5,
      kind: 'membership',
      joined: [],
      left: [{ id: 3, name: 'node3' }],
      goodbye: 'corosync',
    },
  ],
  [
    'node3 left, node1 joined 5 ',
    {
      time: 5,
      kind: 'membership',
      joined: [{ id: 1, name: 'node1' }],
      left: [{ id: 3, name: 'node3' }],
    },
  ],
  [
    'node3 vanished 5 ',
    { time: 5, kind: 'loss', node: { id: 3, name: 'node3' }, resources: [] },
  ],
  [
    'node3 died 5 ',
    {
      time: 5,
      kind: 'loss',
      node: { id: 3, name: 'node3' },
      resources: [],
      died: true,
    },
  ],
  [
    'node3 was away 5 ',
    {
      time: 5,
      kind: 'loss',
      node: { id: 3, name: 'node3', boot: false },
      resources: [],
    },
  ],
  [
    'Links 0 and 1 to node1 and node3 down 5 ',
    {
      time: 5,
      kind: 'links',
      node: { id: 1, name: 'node1' },
      others: [{ id: 3, name: 'node3' }],
      numbers: [0, 1],
      connected: false,
    },
  ],
  [
    'Link 0 to node1 up 5 ',
    {
      time: 5,
      kind: 'links',
      node: { id: 1, name: 'node1' },
      others: [],
      numbers: [0],
      connected: true,
    },
  ],
  ['The quorum device votes 5 ', { time: 5, kind: 'device', votes: true }],
  [
    'The quorum device does not vote any more 5 ',
    { time: 5, kind: 'device', votes: false },
  ],
  ['Corosync waited 2.0 s for the CPU 5 ', { time: 5, kind: 'pause', seconds: 2 }],
  [
    'Corosync on node2 waited 2.0 s for the CPU 7 2',
    { time: 5, kind: 'pause', seconds: 2, from: { id: 2, name: 'node2', time: 7 } },
  ],
  [
    'web started on node1 5 ',
    { time: 5, kind: 'started', resource: 'web', node: 'node1' },
  ],
  [
    'web stopped on node1 5 ',
    { time: 5, kind: 'stopped', resource: 'web', node: 'node1' },
  ],
  [
    'web promoted on node1 5 ',
    { time: 5, kind: 'promoted', resource: 'web', node: 'node1' },
  ],
  [
    'web demoted on node1 5 ',
    { time: 5, kind: 'demoted', resource: 'web', node: 'node1' },
  ],
  [
    'web failed on node1 5 ',
    { time: 5, kind: 'failed', resource: 'web', node: 'node1', reason: 'error' },
  ],
  [
    'web ran on node1 and node2 at the same time 5 ',
    { time: 5, kind: 'duplicate', resource: 'web', node: 'node1', other: 'node2' },
  ],
  ['node1 fenced node3 5 ', { time: 5, kind: 'fenced', node: 'node3', by: 'node1' }],
  [
    'node1 could not fence node3 5 ',
    { time: 5, kind: 'fencingFailed', node: 'node3', by: 'node1' },
  ],
  [
    'A note 5 ',
    { time: 5, kind: 'note', node: 'node1', text: 'A note', importance: 2 },
  ],
];
