import type { Term, TermReader } from './term.js';

const SLOTS = 1 << 14;

interface Entry<T> {
  readonly bytes: Uint8Array;
  readonly value: T;
}

/** Decodes a recurring term, such as a topic name, only once. Memory is bounded. */
export class TermCache<T> {
  readonly #slots = new Array<Entry<T> | null>(SLOTS).fill(null);
  readonly #convert: (term: Term) => T;
  #latest: Entry<T> | null = null;

  constructor(convert: (term: Term) => T) {
    this.#convert = convert;
  }

  /** Moves past the next term and returns its converted value. */
  read(reader: TermReader): T {
    if (!this.#latest || !reader.skipEncoded(this.#latest.bytes)) this.#latest = this.#find(reader);
    return this.#latest.value;
  }

  #find(reader: TermReader): Entry<T> {
    const { bytes, position: start } = reader;
    reader.skip();
    const end = reader.position;
    let hash = 0;
    for (let at = start; at < end; at++) hash = (Math.imul(hash, 31) + (bytes[at] as number)) | 0;
    const slot = hash & (SLOTS - 1);
    const cached = this.#slots[slot];
    reader.rewind(start);
    if (cached && reader.skipEncoded(cached.bytes)) return cached;
    const value = this.#convert(reader.read());
    return (this.#slots[slot] = { bytes: new Uint8Array(bytes.subarray(start, end)), value });
  }
}
