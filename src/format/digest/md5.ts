import { createHash, type Hash } from 'node:crypto';
import { BLOCK_BYTES, Md5Lanes, type Sequence } from './md5-lanes.js';

const PIECE_BYTES = 1024 * 1024;

const lanes = Md5Lanes.create();

/**
 * An MD5 digest (RFC 1321). Each MD5 step depends on the previous one, which leaves most of a core
 * idle. This class therefore buffers input and hashes it in parallel with other active digests. If
 * there are too few, it falls back to Node's MD5.
 */
export class Md5 {
  #native: Hash | null = lanes ? null : createHash('md5');
  #sequence = newSequence();
  #length = 0;

  update(bytes: Uint8Array): void {
    this.#length += bytes.length;
    for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
      this.#append(bytes.subarray(at, at + PIECE_BYTES));
    }
  }

  /** Returns an independent digest with the same state. */
  copy(): Md5 {
    this.#flush();
    const copy = new Md5();
    copy.#native = this.#native?.copy() ?? null;
    const { state, started, pendingBytes, rest } = this.#sequence;
    copy.#sequence = { ...newSequence(state, rest), started, pendingBytes };
    copy.#length = this.#length;
    return copy;
  }

  /** Finalizes the digest and returns 32 hexadecimal digits. */
  digest(): string {
    this.#flush();
    if (!this.#sequence.started) this.#switchToNative();
    if (this.#native) return this.#native.digest('hex');
    const { pendingBytes, state } = this.#sequence;
    const end = Buffer.alloc((pendingBytes < 56 ? BLOCK_BYTES : 2 * BLOCK_BYTES) - pendingBytes);
    end.writeUInt8(0x80);
    end.writeBigUInt64LE(BigInt(this.#length) * 8n, end.length - 8);
    this.#append(end);
    this.#flush();
    return state.toString('hex');
  }

  #append(bytes: Uint8Array): void {
    while (!this.#native && lanes?.append(this.#sequence, bytes) === false) this.#advance();
    this.#native?.update(bytes);
  }

  /** Hashes all complete blocks and releases the lane. */
  #flush(): void {
    while (!this.#native && this.#sequence.pendingBytes >= BLOCK_BYTES) this.#advance();
    lanes?.releaseLane(this.#sequence);
  }

  #advance(): void {
    if (lanes?.advance(this.#sequence) === false) this.#switchToNative();
  }

  #switchToNative(): void {
    this.#native ??= createNativeMd5();
    if (this.#native) {
      if (lanes) this.#native.update(lanes.takePending(this.#sequence));
    } else this.#sequence.started = true; // No native MD5: use a lane even without other sequences.
  }
}

let isNativeUnavailable = false;

/** Returns Node's MD5, or `null` if OpenSSL rejects MD5 because the host is in FIPS mode. */
function createNativeMd5(): Hash | null {
  if (isNativeUnavailable) return null;
  try {
    return createHash('md5');
  } catch (error) {
    if (!lanes) throw error;
    isNativeUnavailable = true;
    return null;
  }
}

/** @param state words A to D. Defaults to the initial values in RFC 1321, section 3.3. */
function newSequence(
  state: Uint8Array = Buffer.from('0123456789abcdeffedcba9876543210', 'hex'),
  rest: Uint8Array = Buffer.alloc(BLOCK_BYTES),
): Sequence {
  return {
    state: Buffer.from(state),
    started: false,
    lane: null,
    pendingBytes: 0,
    rest: Buffer.from(rest),
  };
}
