import * as fc from 'fast-check';
import type { RunningCmapSettings } from '../../../exporter/corosync/config.ts';
import {
  type CmapSettings,
  parseNodelist,
} from '../../../exporter/corosync/nodelist.ts';
import { getLinkAddress } from '../../lab/network.ts';

/** The settings of a cluster, by their cmap keys. Undefined means that a key is not set. */
export type Settings = Readonly<Record<string, string | number | undefined>>;

/** The values that every key can have. Corosync starts on node 1 of a lab with any of them. */
const CHOICES: Readonly<Record<string, readonly Settings[string][]>> = {
  'totem.version': [2],
  'totem.transport': [undefined, 'knet'],
  'totem.cluster_name': ['lab', '007', '7', 'a b # c', 'x:y}', 'zürich'],
  'totem.config_version': [undefined, 1, 2, '9007199254740993', '9007199254740992'],
  'totem.token': [undefined, 3000, 5000],
  'totem.join': [undefined, 50, 60],
  'totem.knet_compression_level': [undefined, -1, 1],
  'totem.link_mode': [undefined, 'passive', 'active'],
  'totem.interface.0.mcastport': [undefined, 5500, 5502],
  'totem.interface.1.mcastport': [undefined, 5600, 5602],
  'totem.interface.0.knet_link_priority': [undefined, 5, 10],
  'totem.interface.1.knet_link_priority': [undefined, 5, 10],
  'totem.interface.1.knet_ping_precision': [undefined, 1024],
  'quorum.provider': ['corosync_votequorum'],
  'quorum.wait_for_all': [undefined, 0, 1],
  'quorum.device.timeout': [undefined, 5000, 10_000],
  'quorum.device.heuristics.timeout': [undefined, 5000, '05000'],
  'quorum.device.heuristics.exec_ping-gw': [
    undefined,
    '/bin/ping -c 1 gw',
    '/bin/true',
  ],
  'quorum.device.heuristics.exec_a/b': [undefined, '/bin/sh -c "echo a: }"', ''],
  ...Object.fromEntries(
    [1, 2, 3].flatMap((id) =>
      Object.entries({
        nodeid: [id, 10 + id],
        name: [`node${id}`, `host${id}`],
        quorum_votes: [undefined, 1, 2],
        ring0_addr: [getLinkAddress(id, 0)],
        ring1_addr: [id, ...(id > 1 ? [10 + id] : [])].map((n) => getLinkAddress(n, 1)),
      }).map(([name, values]) => [`nodelist.node.${id - 1}.${name}`, values]),
    ),
  ),
};

/** Generates the settings of a cluster. */
export const settingsArbitrary: fc.Arbitrary<Settings> = fc.record(
  Object.fromEntries(
    Object.entries(CHOICES).map(([key, values]) => [key, fc.constantFrom(...values)]),
  ),
);

/** Generates a new value for one key. It can equal the old one. */
export const editArbitrary: fc.Arbitrary<Settings> = fc
  .constantFrom(...Object.entries(CHOICES))
  .chain(([key, values]) =>
    fc.constantFrom(...values).map((value) => ({ [key]: value })),
  );

/** Generates the random numbers that decide how a file is written. */
export const styleArbitrary: fc.Arbitrary<readonly number[]> = fc.noBias(
  fc.array(fc.nat(), { minLength: 211, maxLength: 211 }),
);

/** Text that has no effect on the keys under totem, quorum and nodelist. */
const IGNORED_SECTIONS = [
  '',
  'service {\nname: pacemaker\nver: 1\n}',
  'amf {\nmode: disabled\n}',
  'aisexec {\nuser: root\ngroup: root\n}',
  'old {\ntotem {\ntoken: 1\n}\nnode {\nnodeid: 9\n}\n}',
  'logging {\nlogger_subsys {\nsubsys: QUORUM\ndebug: off\n}\n}',
];
const COMMENTS = ['', '', '', '\n', '# token: 1\n', '\t# node {\n', '#}\n', ' \t\n'];

/** Writes settings as a corosync.conf, in one of the many ways that mean the same. */
export function formatConfig(settings: Settings, style: readonly number[]): string {
  let position = 0;
  const next = () => style[position++ % style.length] ?? 0;
  const pick = <T>(values: readonly T[]) => values[next() % values.length] as T;
  const shuffle = (parts: readonly string[]) =>
    parts
      .map((part) => ({ part, rank: next() }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ part }) => part);
  const blank = () => pick(['', ' ', '\t', '  ']);
  const line = (text: string) => `${pick(COMMENTS)}${blank()}${text}${blank()}`;
  const section = (name: string, parts: readonly string[]) =>
    [line(`${name}${pick([' ', '', ': '])}{`), ...parts, line('}')].join('\n');
  const item = (name: string, value: string | number) => {
    const isNumber = typeof value === 'number' && value >= 0;
    const write = (text: string) => line(`${name}${blank()}:${blank()}${text}`);
    const text = write(`${isNumber ? pick(['', '', '0', '+']) : ''}${value}`);
    // Of two lines with the same key, the last one counts.
    return isNumber && next() % 4 === 0 ? `${write('1')}\n${text}` : text;
  };
  const items = (prefix: string) =>
    Object.entries(settings).flatMap(([key, value]) => {
      const name = key.slice(prefix.length + 1);
      if (value === undefined || key !== `${prefix}.${name}` || name.includes('.'))
        return [];
      // Unlike `quorum.device.timeout`, this key is stored as a string.
      const isString = prefix.endsWith('heuristics');
      return [item(name, isString ? String(value) : value)];
    });
  const link = (number: number) => {
    const omitsNumber = number === 0 && pick([true, false]);
    const parts = omitsNumber ? [] : [item('linknumber', number)];
    return section(
      'interface',
      shuffle([...parts, ...items(`totem.interface.${number}`)]),
    );
  };
  const node = (index: number) =>
    section(
      'node',
      shuffle([...items(`nodelist.node.${index}`), pick(['', 'rack: 7'])]),
    );
  const totem = shuffle([...items('totem'), link(0), link(1)]);
  const split = next() % totem.length;
  const heuristics = section('heuristics', items('quorum.device.heuristics'));
  const device = section('device', shuffle([...items('quorum.device'), heuristics]));
  const text = shuffle([
    section('totem', totem.slice(0, split)),
    section('totem', totem.slice(split)),
    section('quorum', shuffle([...items('quorum'), device])),
    section('nodelist', [0, 1, 2].map(node)),
    pick(IGNORED_SECTIONS),
  ]).join('\n');
  return `${text}${pick(['', '\n'])}`.replaceAll('\n', pick(['\n', '\r\n']));
}

/** Converts generated settings to what the exporter reads from cmap. */
export const toCmap = (settings: Settings): CmapSettings =>
  new Map(
    Object.entries(settings).flatMap(([key, value]) =>
      value === undefined ? [] : [[key, String(value)]],
    ),
  );

/** Describes a Corosync 3 that has started with these settings, and has never reloaded. */
export const describeRunning = (settings: CmapSettings): RunningCmapSettings => ({
  settings,
  value: {
    transport: settings.get('totem.transport') ?? 'knet',
    nodes: parseNodelist(settings),
  },
  isCorosync2: false,
  wasReloaded: false,
});

/** Selects the keys that both corosync.conf and cmap have for generated settings. */
export const selectFileKeys = (settings: CmapSettings | undefined): Settings =>
  Object.fromEntries(
    [...(settings ?? [])].filter(
      ([key]) =>
        /^(totem|quorum|nodelist\.node)\./.test(key) &&
        !/\.(bindnetaddr|rack)$/.test(key),
    ),
  );

/** Lists the last parts of the keys that differ, in alphabetical order. */
export function listDifferences(before: Settings, after: Settings): readonly string[] {
  const changed = Object.keys({ ...before, ...after }).filter(
    (key) => before[key] !== after[key],
  );
  return [...new Set(changed.map((key) => key.replace(/.*\./, '')))].sort();
}
