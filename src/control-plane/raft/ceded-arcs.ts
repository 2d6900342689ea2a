/* A reshard moves an arc of the hash ring to a new group. The old group then refuses new topics in that arc. */
import { keyPosition } from '../../format/digest/key-position.js';
import { elementsOf, unsignedOf, type MaybeTerm } from '../../format/raft/term-access.js';

/** The positions above `from`, up to and including `to`. The arc wraps around if `from` is the greater. */
export interface Arc {
  readonly from: number;
  readonly to: number;
  readonly ringSize: number;
}

const MAX_RING_BITS = 32;

/** Decodes `{from, to, ring size}`. Returns `null` for an arc that the server refuses. */
export function arcOf(term: MaybeTerm): Arc | null {
  const [from = null, to = null, ringSize = null, ...rest] = elementsOf(term).map(unsignedOf);
  if (from === null || to === null || ringSize === null || rest.length > 0) return null;

  const isOnRing = from < ringSize && to < ringSize && ringSize <= 2 ** MAX_RING_BITS;
  if (!isOnRing || from === to) return null;
  return { from: Number(from), to: Number(to), ringSize: Number(ringSize) };
}

/** A string that is equal for equal arcs. */
export function arcKey({ from, to, ringSize }: Arc): string {
  return `${from}-${to}/${ringSize}`;
}

export function arcContains({ from, to, ringSize }: Arc, topic: string): boolean {
  const position = keyPosition(Buffer.from(topic), MAX_RING_BITS) % ringSize;
  return from < to ? position > from && position <= to : position > from || position <= to;
}
