import type { ByteSource } from '../scan/byte-source.js';
import type { BitFlip } from './heal-bits.js';

type Flip = Pick<BitFlip, 'position' | 'bit'>;

const BLOCK_BYTES = 65_536;

/** Wraps a source and corrects the given bits on every read. */
export class HealedSource implements ByteSource {
  readonly size: number;
  readonly #source: ByteSource;
  /** Keyed by block number. */
  readonly #flips: ReadonlyMap<number, Flip[]>;

  constructor(source: ByteSource, flips: readonly Flip[]) {
    this.size = source.size;
    this.#source = source;
    this.#flips = Map.groupBy(flips, ({ position }) => blockAt(position));
  }

  readInto(target: Uint8Array, position: number): void {
    this.#source.readInto(target, position);
    const last = blockAt(position + target.length - 1);
    for (let block = blockAt(position); block <= last; block++) {
      for (const flip of this.#flips.get(block) ?? []) {
        const byte = target[flip.position - position];
        if (byte !== undefined) target[flip.position - position] = byte ^ (1 << flip.bit);
      }
    }
  }
}

function blockAt(position: number): number {
  return Math.floor(position / BLOCK_BYTES);
}
