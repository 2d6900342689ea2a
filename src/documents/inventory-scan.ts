/*
 * Splits a large JSON array into elements for `JSON.parse`, as `topic-texts.ts` does. `@streamparser/json` is slower,
 * rounds integers above 2^53, and omits the file positions that `compare` needs.
 */
import { createHash } from 'node:crypto';
import { ByteList } from '../json/byte-list.js';
import {
  CLOSE_BRACE,
  CLOSE_BRACKET,
  COLON,
  COMMA,
  endOfString,
  OPEN_BRACE,
  OPEN_BRACKET,
  QUOTE,
} from '../json/json-bytes.js';

/** The byte range of one copy's JSON within an inventory. */
export interface TextSpan {
  readonly position: number;
  readonly bytes: number;
}

/** One copy, as emitted by the scanner. */
export interface CopyText {
  /** Index of the node in the document; `number` is the index of the copy within that node. */
  readonly node: number;
  readonly number: number;
  readonly place: TextSpan;
  /** The copy's JSON without whitespace. Valid only during the callback. */
  readonly text: Uint8Array;
}

const SPACE = 0x20;
const DIGESTED_BYTES = 64 * 1024;
/** Nesting depth of a copy: document, `nodes` array, node, `copies` array. */
const COPY_DEPTH = 4;

/**
 * A streaming scanner for inventories of any size. Emits each copy, retains the rest of the
 * document, and computes a checksum. The checksum ignores whitespace between values, which other
 * tools may change in transit.
 */
export class InventoryScan {
  readonly #onCopy: (copy: CopyText) => void;
  readonly #hash = createHash('sha256');
  /** Minified bytes that are not hashed yet, including all of the current copy. */
  readonly #minified = new ByteList();
  /** The document without its copies. */
  readonly #rest = new ByteList();
  #position = 0;
  #depth = 0;
  #documents = 0;
  /** Where to resume an unterminated string in the next chunk; -1 outside a string. */
  #stringAt = -1;
  /** Whether the scanner is inside the `nodes` and `copies` arrays. */
  #inNodes = false;
  #inCopies = false;
  #node = -1;
  #number = 0;
  /** Start of the current copy in the file and in the minified buffer; -1 outside a copy. */
  #copyAt = -1;
  #copyPackedAt = -1;
  #beforeLastKey: string | null = null;

  constructor(onCopy: (copy: CopyText) => void = () => undefined) {
    this.#onCopy = onCopy;
  }

  push(text: Uint8Array): void {
    /** Start of the bytes not yet buffered. */
    let from = 0;
    const keepTo = (end: number): void => {
      const bytes = text.subarray(from, end);
      this.#minified.append(bytes);
      if (this.#copyAt < 0) this.#rest.append(bytes);
      from = end;
    };
    for (let at = this.#skipString(text, this.#stringAt); at < text.length; at++) {
      const byte = text[at] ?? SPACE;
      if (byte <= SPACE) {
        keepTo(at);
        from = at + 1;
      } else if (byte === QUOTE) {
        at = this.#skipString(text, at + 1) - 1;
      } else if (byte === COLON) {
        if (this.#depth === 1 || this.#depth === 3) {
          keepTo(at);
          this.#readKey();
        }
      } else if (byte === COMMA) {
        if (this.#depth === 1) {
          keepTo(at);
          this.#beforeLastKey = this.digest();
        } else if (this.#depth === COPY_DEPTH && this.#inCopies) {
          keepTo(at);
          // Commas between copies are hashed but, like the copies, omitted from `rest`.
          this.#minified.append(text.subarray(at, at + 1));
          from = at + 1;
        }
      } else if (byte === OPEN_BRACE || byte === OPEN_BRACKET) {
        if (byte === OPEN_BRACE && (this.#depth === 2 || this.#depth === COPY_DEPTH)) {
          keepTo(at);
          this.#open(this.#position + at);
        }
        if (this.#depth++ === 0) this.#documents++;
      } else if (byte === CLOSE_BRACE || byte === CLOSE_BRACKET) {
        this.#depth--;
        if (this.#depth === COPY_DEPTH && this.#copyAt >= 0) {
          keepTo(at + 1);
          this.#endCopy(this.#position + at + 1);
        }
      }
    }
    keepTo(text.length);
    this.#position += text.length;
  }

  /** Whether every string, array and object has been closed. */
  get isComplete(): boolean {
    return this.#position > 0 && this.#depth === 0 && this.#stringAt < 0;
  }

  /** Number of top-level JSON values. A valid inventory has one. */
  get documents(): number {
    return this.#documents;
  }

  /** Size of the document without its copies, plus the copy in progress. */
  get heldBytes(): number {
    return this.#rest.length + (this.#copyAt < 0 ? 0 : this.#position - this.#copyAt);
  }

  /** The document without its copies, in UTF-8. */
  get rest(): Uint8Array {
    return this.#rest.bytes;
  }

  /** Hexadecimal SHA-256 of the input so far. */
  digest(): string {
    this.#digestPacked();
    return this.#hash.copy().digest('hex');
  }

  /** SHA-256 of the input before the last top-level key; `null` with fewer than two keys. */
  get digestBeforeLastKey(): string | null {
    return this.#beforeLastKey;
  }

  /** Returns the position after the string that contains `from`. */
  #skipString(text: Uint8Array, from: number): number {
    if (from < 0) return 0;
    const end = endOfString(text, from);
    this.#stringAt = end < text.length ? -1 : end - text.length;
    return end + 1;
  }

  #readKey(): void {
    if (this.#depth === 1) this.#inNodes = this.#rest.endsWith('"nodes"');
    else this.#inCopies = this.#inNodes && this.#rest.endsWith('"copies"');
  }

  /** Handles the opening brace of a node or copy. */
  #open(position: number): void {
    if (this.#depth === 2 && this.#inNodes) {
      this.#node++;
      this.#number = 0;
    } else if (this.#depth === COPY_DEPTH && this.#inCopies && this.#rest.endsWith('[')) {
      if (this.#minified.length >= DIGESTED_BYTES) this.#digestPacked();
      this.#copyAt = position;
      this.#copyPackedAt = this.#minified.length;
    }
  }

  #endCopy(end: number): void {
    const place = { position: this.#copyAt, bytes: end - this.#copyAt };
    this.#copyAt = -1;
    const text = this.#minified.bytes.subarray(this.#copyPackedAt);
    this.#onCopy({ node: this.#node, number: this.#number++, place, text });
  }

  #digestPacked(): void {
    this.#hash.update(this.#minified.bytes);
    this.#minified.clear();
  }
}
