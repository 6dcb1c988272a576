import type { Cmap, CmapMap, Cpg, Quorum, Votequorum } from '../../src/index.ts';

export type CommonMethods = 'dispatch' | 'endDispatch' | 'close' | 'fdGet';
export type QuorumConnection = Pick<
  Quorum,
  CommonMethods | 'provider' | 'trackstart' | 'getquorate'
>;
export type VotequorumConnection = Pick<Votequorum, CommonMethods | 'getinfo'>;
export type CpgConnection = Pick<
  Cpg,
  CommonMethods | 'join' | 'mcastJoined' | 'localGet' | 'iterate' | 'membershipGet'
>;
export type CmapConnection = Pick<Cmap, CommonMethods | 'get' | 'keys' | 'track'>;

/**
 * What the exporter uses of corosync. For --demo and quick tests there is a simulated
 * one.
 */
export interface CorosyncClient {
  quorum(): Promise<QuorumConnection>;
  votequorum(): Promise<VotequorumConnection>;
  cpg(): Promise<CpgConnection>;
  cmap(map: CmapMap): Promise<CmapConnection>;
  /**
   * Resolves to true when callbacks are due on one of these descriptors, or to false
   * when the time in milliseconds is over.
   */
  readable(descriptors: readonly number[], timeout: number): Promise<boolean>;
  /** Whether it can write to its folder; undefined if that is not known. */
  canWrite(folder: string): Promise<boolean | undefined>;
  /** The text of corosync.conf; undefined if the exporter does not see it. */
  readFile(): Promise<string | undefined>;
  /** Other files that are newer than what has read them. */
  unreadFiles(): Promise<readonly string[]>;
}
