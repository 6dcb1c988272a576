import { type CmapSettings, NODELIST_ENTRY_KEYS } from '../../../corosync/nodelist.ts';
import { addSection } from '../../../corosync/setting-keys.ts';

/**
 * The length of the longest corosync.conf line that Corosync accepts. It reads a line into
 * 512 bytes, which include the line break and a NUL.
 */
const MAX_LINE_BYTES = 510;
const MAX_KEY_LENGTH = 254;
/** The names that cmap accepts. */
const VALID_KEY = /^[\w./:-]{3,}$/;
/**
 * Matches an integer value in corosync.conf. Corosync reads integers in base 10 only, so
 * `010` is ten.
 */
const DECIMAL_INTEGER = /^[+-]?\d+$/;

const INTERFACE = 'totem.interface';
const NODE = 'nodelist.node';

/** The keys that cmap stores as numbers, without the index of their interface or node. */
const INTEGER_KEYS: ReadonlySet<string> = new Set([
  ...addSection(
    'totem',
    `version config_version nodeid threads netmtu token token_coefficient
    token_retransmit token_warning token_retransmits_before_loss_const hold join
    send_join consensus merge downcheck fail_recv_const seqno_unchanged_const
    heartbeat_failures_allowed max_network_delay window_size max_messages
    miss_count_const knet_pmtud_interval knet_mtu knet_compression_threshold
    knet_compression_level`,
  ),
  ...addSection(
    INTERFACE,
    `linknumber mcastport ttl knet_link_priority knet_ping_interval knet_ping_timeout
    knet_ping_precision knet_pong_count`,
  ),
  ...addSection(
    'quorum',
    `expected_votes votes two_node wait_for_all auto_tie_breaker last_man_standing
    last_man_standing_window allow_downscale expected_votes_tracking leaving_timeout`,
  ),
  ...addSection('quorum.device', 'timeout sync_timeout votes master_wins'),
  ...addSection(NODE, 'nodeid quorum_votes'),
]);

/** The keys of an `interface` section that cmap stores under the number of the link. */
const COROSYNC_2_LINK_KEYS: ReadonlySet<string> = new Set(
  addSection(INTERFACE, 'bindnetaddr mcastaddr broadcast mcastport ttl'),
);
const LINK_KEYS: ReadonlySet<string> = new Set([
  ...COROSYNC_2_LINK_KEYS,
  ...addSection(
    INTERFACE,
    `knet_link_priority knet_ping_interval knet_ping_timeout knet_ping_precision
    knet_pong_count knet_transport`,
  ),
]);

/**
 * Parses corosync.conf into the keys that Corosync would put into cmap, in linear time.
 * Returns undefined if Corosync would reject the syntax. Corosync 2 tolerates stray text.
 */
export function parseCorosyncConf(
  text: string,
  isCorosync2: boolean,
): CmapSettings | undefined {
  const parser = new ConfigParser(isCorosync2);
  const isValid = text.split('\n').every((line) => parser.readLine(line));
  return isValid ? parser.finish() : undefined;
}

/** The values of one `node` section that Corosync uses, by key. */
export type NodeEntry = ReadonlyMap<string, string>;

/** Lists the `node` sections of the nodelist. */
export function listNodeEntries(settings: CmapSettings): NodeEntry[] {
  const nodes: NodeEntry[] = [];
  for (;;) {
    const node = new Map<string, string>();
    for (const name of NODELIST_ENTRY_KEYS) {
      const value = settings.get(`nodelist.node.${nodes.length}.${name}`);
      if (value !== undefined) node.set(name, value);
    }
    if (node.size === 0) return nodes;
    nodes.push(node);
  }
}

/**
 * An `interface` section of corosync.conf while it is being parsed. Its values are held here
 * until the section closes, because their cmap keys contain the link number, which can come
 * last.
 */
interface InterfaceSection {
  number: string;
  readonly values: Map<string, string>;
  readonly members: string[];
}

const createInterface = (): InterfaceSection => ({
  number: '0',
  values: new Map(),
  members: [],
});

/**
 * Parses one corosync.conf into cmap keys, line by line. Its boolean methods return false for
 * a syntax error.
 */
class ConfigParser {
  readonly #isCorosync2: boolean;
  readonly #settings = new Map<string, string>();
  /** The full paths of the open sections, outermost first. */
  readonly #sections: string[] = [];
  #interface = createInterface();
  #nodePosition = 0;

  constructor(isCorosync2: boolean) {
    this.#isCorosync2 = isCorosync2;
  }

  readLine(rawLine: string): boolean {
    const isLenient = this.#isCorosync2;
    if (!isLenient && Buffer.byteLength(rawLine) > MAX_LINE_BYTES) return false;
    // New releases also accept an indentation with the no-break space of Latin-1, which is
    // not valid in UTF-8.
    const line = trimBlanks(rawLine.replace(/^[ \t\uFFFD]+|\r$/g, ''));
    if (line === '' || line.startsWith('#')) return true;
    // The order matters: a value can contain `}`, but not `{`.
    const brace = line.indexOf('{');
    if (brace >= 0) {
      const name = trimBlanks(line.slice(0, brace), ' \t:');
      const isWellFormed = name !== '' && brace === line.length - 1;
      return (isWellFormed || isLenient) && this.#openSection(name);
    }
    const colon = line.indexOf(':');
    if (colon >= 0) {
      const name = trimBlanks(line.slice(0, colon));
      return this.#readValue(name, trimBlanks(line.slice(colon + 1)));
    }
    if (line === '}' || (isLenient && line.includes('}'))) return this.#closeSection();
    return isLenient;
  }

  /** Returns the settings, or undefined if a section is still open. */
  finish(): CmapSettings | undefined {
    return this.#sections.length === 0 ? this.#settings : undefined;
  }

  #getPath(name: string): string {
    const section = this.#sections.at(-1);
    return section === undefined ? name : `${section}.${name}`;
  }

  #openSection(name: string): boolean {
    const path = this.#getPath(name);
    this.#sections.push(path);
    if (path === INTERFACE) this.#interface = createInterface();
    // A second nodelist overwrites the entries of the first.
    if (path === 'nodelist') this.#nodePosition = 0;
    return path.length <= MAX_KEY_LENGTH;
  }

  #closeSection(): boolean {
    const path = this.#sections.pop();
    if (path === NODE) this.#nodePosition += 1;
    if (path === INTERFACE) this.#storeInterface();
    return path !== undefined;
  }

  #storeInterface(): void {
    const { number, values, members } = this.#interface;
    const prefix = `${INTERFACE}.${number}`;
    for (const [name, value] of values) this.#settings.set(`${prefix}.${name}`, value);
    for (const [index, address] of members.reverse().entries())
      this.#settings.set(`${prefix}.member.${index}`, address);
  }

  #readValue(name: string, text: string): boolean {
    const path = this.#getPath(name);
    const isInteger = INTEGER_KEYS.has(path) && DECIMAL_INTEGER.test(text);
    const isValid =
      path.length <= MAX_KEY_LENGTH &&
      VALID_KEY.test(path) &&
      isInteger === INTEGER_KEYS.has(path);
    if (!isValid && !this.#isCorosync2) return false;
    this.#storeValue(name, path, isInteger ? normalizeInteger(text) : text);
    return true;
  }

  #storeValue(name: string, path: string, value: string): void {
    const [numberKey, linkKeys] = this.#isCorosync2
      ? ['ringnumber', COROSYNC_2_LINK_KEYS]
      : ['linknumber', LINK_KEYS];
    const section = this.#sections.at(-1);
    if (section === INTERFACE && name === numberKey)
      this.#interface.number = String(Number(value));
    else if (section === INTERFACE && linkKeys.has(path))
      this.#interface.values.set(name, value);
    else if (section === `${INTERFACE}.member`) this.#interface.members.push(value);
    else if (section === NODE)
      this.#settings.set(`${NODE}.${this.#nodePosition}.${name}`, value);
    else this.#settings.set(path, value);
  }
}

/**
 * Removes the plus sign and leading zeros from a decimal integer. The result stays a string,
 * because `config_version` can be too large for a JavaScript number.
 */
function normalizeInteger(text: string): string {
  const digits = text.replace(/^[+-]?0*/, '');
  if (digits === '') return '0';
  return text.startsWith('-') ? `-${digits}` : digits;
}

/** Removes spaces and tabs at both ends. Unlike `trim()`, it keeps other white space. */
function trimBlanks(text: string, trailing = ' \t'): string {
  let end = text.length;
  while (end > 0 && trailing.includes(text.charAt(end - 1))) end -= 1;
  return text.slice(0, end).replace(/^[ \t]+/, '');
}
