/* Typed access to decoded terms. The `as` functions throw `RaftFormatError` for another type. */
import { MAX_U64 } from '../../basics/bigints.js';
import { RaftFormatError, decodeTerm, type Term } from './term.js';

export type MaybeTerm = Term | undefined;

/** Returns no elements for a term that is not a tuple. */
export function elementsOf(term: MaybeTerm): readonly Term[] {
  return typeof term === 'object' && term !== null && 'tuple' in term ? term.tuple : [];
}

export function pairsOf(term: MaybeTerm): readonly (readonly [Term, Term])[] | null {
  return typeof term === 'object' && term !== null && 'pairs' in term ? term.pairs : null;
}

export function textOf(term: MaybeTerm): string | null {
  return typeof term === 'object' && term !== null && 'text' in term ? term.text : null;
}

export function unsignedOf(term: MaybeTerm): bigint | null {
  return typeof term === 'bigint' && term >= 0n && term <= MAX_U64 ? term : null;
}

/** Looks up an atom key in a map. */
export function fieldOf(term: MaybeTerm, name: string): MaybeTerm {
  return pairsOf(term)?.find(([key]) => key === name)?.[1];
}

/** When the leader appended an encoded log entry, in epoch milliseconds; `null` if unreadable. */
export function entryTime(bytes: Buffer): bigint | null {
  try {
    return unsignedOf(fieldOf(elementsOf(decodeTerm(bytes))[1], 'ts'));
  } catch (error) {
    if (error instanceof RaftFormatError) return null;
    throw error;
  }
}

export const asPairs = (term: MaybeTerm) => required(pairsOf(term), 'a map');
export const asText = (term: MaybeTerm) => required(textOf(term), 'a binary');
export const asUnsigned = (term: MaybeTerm) => required(unsignedOf(term), 'an unsigned integer');
export const asList = (term: MaybeTerm) => required(Array.isArray(term) ? term : null, 'a list');

/** The node of a `{name, node}` pair, or a bare node name. */
export function nodeOf(term: MaybeTerm): string | null {
  const node = elementsOf(term)[1] ?? term;
  return typeof node === 'string' ? node : null;
}

export const asNode = (term: MaybeTerm): string => required(nodeOf(term), 'a node name');

function required<T>(value: T | null, type: string): T {
  if (value === null) throw new RaftFormatError(`expected ${type}, found another type of term`);
  return value;
}

/** A string that is equal for equal terms, for use as a map key. */
export function keyOf(term: MaybeTerm): string {
  if (typeof term === 'string') return `'${term}'`;
  if (typeof term !== 'object' || term === null) return String(term);
  if (Array.isArray(term)) return `[${term.map(keyOf).join()}]`;
  if ('text' in term) return JSON.stringify(term.text);
  return ['{', ...('tuple' in term ? term.tuple : term.pairs.flat()).map(keyOf), '}'].join();
}
