// These declarations let a program compile whose `lib` predates what the connections use.
/// <reference lib="es2018.asyncgenerator" preserve="true" />
declare global {
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
  interface AbortSignal {}
}

export { Cmap } from './cmap.ts';
export { Cpg, type CpgOptions } from './cpg.ts';
export { CorosyncError, CsError, type CsErrorName, csErrorName } from './cs-error.ts';
export { FlowControl } from './flow-control.ts';
export { checkLibraries, LibraryError } from './library.ts';
export { Quorum } from './quorum.ts';
export * from './types.ts';
export { Votequorum } from './votequorum.ts';
