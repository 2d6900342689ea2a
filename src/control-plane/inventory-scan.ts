import { createHash } from 'node:crypto';
import { ByteList } from './byte-list.js';
import {
  CLOSE_BRACE,
  CLOSE_BRACKET,
  COLON,
  COMMA,
  endOfString,
  OPEN_BRACE,
  OPEN_BRACKET,
  QUOTE,
} from './json-bytes.js';

/** Where in an inventory's text the JSON of one copy stands. */
export interface TextPlace {
  readonly position: number;
  readonly bytes: number;
}

/** One copy as it passes. */
export interface CopyText {
  /** Numbers of its node in the document, and of the copy in the node's list. */
  readonly node: number;
  readonly number: number;
  readonly place: TextPlace;
  /** Its JSON, without the white space between values. Only good until the listener returns. */
  readonly text: Uint8Array;
}

const SPACE = 0x20;
const DIGESTED_BYTES = 64 * 1024;
/** Depth at which a copy stands: in a list, in a node, in the list of nodes, in the document. */
const COPY_DEPTH = 4;

/**
 * Goes through an inventory's text piece by piece, however large it is: hands on copy after copy, keeps what else is in
 * it, and digests it all without the white space between values, which tools on the way may change.
 */
export class InventoryScan {
  readonly #onCopy: (copy: CopyText) => void;
  readonly #hash = createHash('sha256');
  /** What is not yet digested, and the whole of a copy that has begun. */
  readonly #packed = new ByteList();
  /** The document without its copies. */
  readonly #rest = new ByteList();
  #position = 0;
  #depth = 0;
  #documents = 0;
  /** Where in the next piece to look for the end of a string that has begun; -1 outside of one. */
  #stringAt = -1;
  /** Inside of the lists that hold copies. */
  #inNodes = false;
  #inCopies = false;
  #node = -1;
  #number = 0;
  /** Where the copy that has begun stands in the file, and in `packed`; -1 outside of one. */
  #copyAt = -1;
  #copyPackedAt = -1;
  #beforeLastKey: string | null = null;

  constructor(onCopy: (copy: CopyText) => void = () => undefined) {
    this.#onCopy = onCopy;
  }

  push(text: Uint8Array): void {
    /** From where on the bytes are not yet kept. */
    let from = 0;
    const keepTo = (end: number): void => {
      const bytes = text.subarray(from, end);
      this.#packed.append(bytes);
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
          // What stands between copies is not kept, as they are not.
          this.#packed.append(text.subarray(at, at + 1));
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

  /** Whether everything that was opened was closed. */
  get isWhole(): boolean {
    return this.#position > 0 && this.#depth === 0 && this.#stringAt < 0;
  }

  /** Values that stand one behind the other: an inventory is one. */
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

  /** SHA-256, in hex, of what was pushed. */
  digest(): string {
    this.#digestPacked();
    return this.#hash.copy().digest('hex');
  }

  /** The same, in front of the document's last key; `null` if it has one key or none. */
  get digestBeforeLastKey(): string | null {
    return this.#beforeLastKey;
  }

  /** @returns where the text goes on behind a string, of which `from` is a position. */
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

  /** A node begins, or a copy. */
  #open(position: number): void {
    if (this.#depth === 2 && this.#inNodes) {
      this.#node++;
      this.#number = 0;
    } else if (this.#depth === COPY_DEPTH && this.#inCopies && this.#rest.endsWith('[')) {
      if (this.#packed.length >= DIGESTED_BYTES) this.#digestPacked();
      this.#copyAt = position;
      this.#copyPackedAt = this.#packed.length;
    }
  }

  #endCopy(end: number): void {
    const place = { position: this.#copyAt, bytes: end - this.#copyAt };
    this.#copyAt = -1;
    const text = this.#packed.bytes.subarray(this.#copyPackedAt);
    this.#onCopy({ node: this.#node, number: this.#number++, place, text });
  }

  #digestPacked(): void {
    this.#hash.update(this.#packed.bytes);
    this.#packed.clear();
  }
}
