import { KEY_LENGTH_AT } from './frame.js';

/**
 * Validates the field lengths of a streamed payload, so that even a gigabyte record needs bounded
 * memory. Push the chunks in order, then read `parses`.
 */
export class PayloadParser {
  readonly #length: number;
  /** Position in the payload of the next byte that `push` receives. */
  #at = 0;
  /** Position in the payload where the next 4-byte length or count field starts. */
  #fieldAt = KEY_LENGTH_AT;
  #field = 0;
  #fieldBytes = 0;
  /** Length fields still to read: first for the key and value, then for the headers. */
  #lengthsLeft = 2;
  #countSeen = false;
  #failed = false;

  /** @param length the payload's length in bytes, at least 29. */
  constructor(length: number) {
    this.#length = length;
  }

  push(piece: Uint8Array): void {
    while (!this.#finished) {
      const byte = piece[this.#fieldAt + this.#fieldBytes - this.#at];
      if (byte === undefined) break;
      this.#field = this.#field * 256 + byte;
      this.#fieldBytes++;
      if (this.#fieldBytes === 4) this.#takeField();
    }
    this.#at += piece.length;
  }

  /** Whether every field fits in the payload. Valid once the entire payload has been pushed. */
  get parses(): boolean {
    return !this.#failed && this.#countSeen && this.#lengthsLeft === 0;
  }

  get #finished(): boolean {
    return this.#failed || (this.#countSeen && this.#lengthsLeft === 0);
  }

  #takeField(): void {
    const value = this.#field;
    this.#field = 0;
    this.#fieldBytes = 0;
    this.#fieldAt += 4;
    if (this.#lengthsLeft > 0) {
      this.#lengthsLeft--;
      this.#fieldAt += value;
      if (this.#fieldAt > this.#length) this.#failed = true;
    } else {
      this.#countSeen = true;
      this.#lengthsLeft = value * 2;
    }
  }
}

/** Whether every field of an in-memory payload fits within it. */
export function payloadParses(payload: Uint8Array): boolean {
  const parser = new PayloadParser(payload.length);
  parser.push(payload);
  return parser.parses;
}
