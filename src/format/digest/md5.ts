import { createHash, type Hash } from 'node:crypto';
import { BLOCK_BYTES, Md5Lanes, type Sequence } from './md5-lanes.js';

const PIECE_BYTES = 1024 * 1024;

const lanes = Md5Lanes.create();

/**
 * An MD5 digest (RFC 1321). Each of its steps has to wait for the one before, which leaves most of a core idle. So bytes
 * wait here until those of other digests can be taken together with them; where there are none, Node's own digest takes
 * them.
 */
export class Md5 {
  #alone: Hash | null = lanes ? null : createHash('md5');
  #sequence = newSequence();
  #length = 0;

  update(bytes: Uint8Array): void {
    this.#length += bytes.length;
    for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
      this.#append(bytes.subarray(at, at + PIECE_BYTES));
    }
  }

  /** Another digest, of what this one has seen so far. */
  copy(): Md5 {
    this.#settle();
    const copy = new Md5();
    copy.#alone = this.#alone?.copy() ?? null;
    const { state, begun, waiting, rest } = this.#sequence;
    copy.#sequence = { ...newSequence(state, rest), begun, waiting };
    copy.#length = this.#length;
    return copy;
  }

  /** Ends the digest. @returns its 32 hexadecimal digits. */
  digest(): string {
    this.#settle();
    if (!this.#sequence.begun) this.#goAlone();
    if (this.#alone) return this.#alone.digest('hex');
    const { waiting, state } = this.#sequence;
    const end = Buffer.alloc((waiting < 56 ? BLOCK_BYTES : 2 * BLOCK_BYTES) - waiting);
    end.writeUInt8(0x80);
    end.writeBigUInt64LE(BigInt(this.#length) * 8n, end.length - 8);
    this.#append(end);
    this.#settle();
    return state.toString('hex');
  }

  #append(bytes: Uint8Array): void {
    while (!this.#alone && lanes?.append(this.#sequence, bytes) === false) this.#advance();
    this.#alone?.update(bytes);
  }

  /** Leaves less than a block waiting, and in no lane. */
  #settle(): void {
    while (!this.#alone && this.#sequence.waiting >= BLOCK_BYTES) this.#advance();
    lanes?.leave(this.#sequence);
  }

  #advance(): void {
    if (lanes?.advance(this.#sequence) === false) this.#goAlone();
  }

  #goAlone(): void {
    this.#alone ??= ownDigest();
    if (this.#alone) {
      if (lanes) this.#alone.update(lanes.takeBack(this.#sequence));
    } else this.#sequence.begun = true; // From here on its lane takes it, with others or without.
  }
}

let isRefused = false;

/** Node's own digest; `null` on a host under FIPS rules, where OpenSSL refuses MD5. */
function ownDigest(): Hash | null {
  if (isRefused) return null;
  try {
    return createHash('md5');
  } catch (error) {
    if (!lanes) throw error;
    isRefused = true;
    return null;
  }
}

/** @param state words A to D; by default those that RFC 1321, 3.3, starts with. */
function newSequence(
  state: Uint8Array = Buffer.from('0123456789abcdeffedcba9876543210', 'hex'),
  rest: Uint8Array = Buffer.alloc(BLOCK_BYTES),
): Sequence {
  return {
    state: Buffer.from(state),
    begun: false,
    lane: null,
    waiting: 0,
    rest: Buffer.from(rest),
  };
}
