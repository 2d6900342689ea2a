/*
 * The wire format between the controller and `malachi agent`. Each direction starts with a greeting
 * line and continues with frames: a type byte, the payload's length and the call's number, both 32-bit
 * big-endian, and the payload. Output before the greeting is skipped, because shell profiles print some.
 */
import { StorageError } from '../../errors.js';
import { borrowBuffer, releaseBuffer } from './block-buffers.js';

const GREETING = 'malachi-agent ';
const PROTOCOL = 11;
const COMMIT = /\+[\da-f]+/;
const HEADER_BYTES = 9;
const MAX_NOISE_BYTES = 1024 * 1024;
const MAX_QUOTED_BYTES = 200;
const MAX_FRAME_BYTES = 256 * 1024 * 1024;
const BIGINT_KEY = '$bigint';
/** Longer than any integer in a Raft term. The time to convert digits grows faster than their number. */
const BIGINT_DIGITS = /^-?\d{1,1000}$/;

const TYPES = {
  message: 0x4a,
  block: 0x42,
  /** The work done since the last such frame. Also a heartbeat. */
  progress: 0x50,
  /** The total work. */
  total: 0x54,
  /** The cost of the blocks that were consumed. */
  credit: 0x43,
  /** The controller neither sends nor accepts more blocks. */
  end: 0x45,
} as const;
const TYPE_NAMES = new Map<number, Frame['type']>(
  Object.entries(TYPES).map(([name, code]) => [code, name as Frame['type']]),
);

/** The number in frames that concern the whole connection. */
export const NO_CALL = 0;

export type Frame<Bytes = Buffer> = { readonly id: number } & (
  | { readonly type: 'message'; readonly value: unknown }
  | { readonly type: 'block'; readonly bytes: Bytes }
  | { readonly type: 'progress' | 'total' | 'credit' | 'end'; readonly amount: number }
);

export function buildId(version: string): string {
  return `${version} (protocol ${PROTOCOL})`;
}

/** Both sides must be the same build. If either does not know its commit, the version decides. */
export function isSameBuild(greeting: string | null, version: string): boolean {
  const own = buildId(version);
  if (greeting === null || [own, greeting].every((id) => COMMIT.test(id))) return greeting === own;
  return greeting.replace(COMMIT, '') === own.replace(COMMIT, '');
}

export function encodeGreeting(version: string): Buffer {
  return Buffer.from(`\n${GREETING}${buildId(version)}\n`);
}

/** JSON that preserves bigints. */
export function encodeJson(value: unknown): Buffer {
  const text = JSON.stringify(value, (_, part: unknown) =>
    typeof part === 'bigint' ? { [BIGINT_KEY]: String(part) } : part,
  );
  return Buffer.from(text);
}

export function encodeWireFrame(frame: Frame<Uint8Array>): Buffer {
  const payload =
    frame.type === 'block'
      ? frame.bytes
      : encodeJson(frame.type === 'message' ? frame.value : frame.amount);
  const bytes = borrowBuffer(HEADER_BYTES + payload.length);
  bytes.writeUInt8(TYPES[frame.type], 0);
  bytes.writeUInt32BE(payload.length, 1);
  bytes.writeUInt32BE(frame.id, 5);
  bytes.set(payload, HEADER_BYTES);
  return bytes;
}

/** @param write must not use the bytes once it has resolved. */
export async function writeWireFrame(
  frame: Frame<Uint8Array>,
  write: (bytes: Buffer) => Promise<void>,
): Promise<void> {
  const bytes = encodeWireFrame(frame);
  await write(bytes);
  releaseBuffer(bytes);
}

export function protocolError(finding: string): StorageError {
  return new StorageError('EPROTO', 'connection', `protocol error: ${finding}`);
}

export class FrameReader {
  readonly #input: AsyncIterator<Buffer>;
  #chunks: Buffer[] = [];
  #bytes = 0;

  constructor(input: AsyncIterable<Buffer>) {
    this.#input = input[Symbol.asyncIterator]();
  }

  /** Returns the peer's build identifier; `null` if the input has no greeting. */
  async greeting(): Promise<string | null> {
    while (this.#bytes <= MAX_NOISE_BYTES && (await this.#fill(this.#bytes + 1))) {
      const bytes = this.#joined();
      const start = bytes.indexOf(`\n${GREETING}`);
      const end = start < 0 ? -1 : bytes.indexOf('\n', start + 1);
      if (end >= 0) return this.#take(end + 1).toString('utf8', start + 1 + GREETING.length, end);
    }
    return null;
  }

  /** The last line of the input, if it had no greeting. */
  noise(): string {
    const lines = this.#joined()
      .subarray(-MAX_QUOTED_BYTES)
      .toString()
      .split(/[\r\n]+/);
    return lines
      .filter((line) => line.trim() !== '')
      .slice(-1)
      .join();
  }

  /**
   * Returns `null` if the input ends, even within a frame.
   *
   * @param onPart called for each further chunk of a frame that arrives in parts.
   * @throws StorageError `EPROTO`
   */
  async next(onPart?: () => void): Promise<Frame | null> {
    if (!(await this.#fill(HEADER_BYTES))) return null;
    const header = this.#take(HEADER_BYTES);
    const type = TYPE_NAMES.get(header.readUInt8(0));
    const length = header.readUInt32BE(1);
    const id = header.readUInt32BE(5);
    if (type === undefined || length > MAX_FRAME_BYTES)
      throw protocolError('an invalid frame; check that the connection does not use a terminal');
    if (!(await this.#fill(length, onPart))) return null;
    const payload = this.#take(length);
    if (type === 'block') return { type, id, bytes: payload };
    const value = decodeJson(payload);
    if (type === 'message') return { type, id, value };
    if (typeof value !== 'number') throw protocolError('invalid progress');
    return { type, id, amount: value };
  }

  async #fill(bytes: number, onChunk?: () => void): Promise<boolean> {
    while (this.#bytes < bytes) {
      const chunk = await this.#input.next();
      if (chunk.done === true) return false;
      this.#chunks.push(chunk.value);
      this.#bytes += chunk.value.length;
      onChunk?.();
    }
    return true;
  }

  #joined(): Buffer {
    const [first] = this.#chunks;
    const bytes = first && this.#chunks.length === 1 ? first : Buffer.concat(this.#chunks);
    this.#chunks = [bytes];
    return bytes;
  }

  #take(length: number): Buffer {
    const bytes = borrowBuffer(length);
    let filled = 0;
    this.#chunks = this.#chunks.flatMap((chunk) => {
      const copied = Math.min(chunk.length, bytes.length - filled);
      bytes.set(chunk.subarray(0, copied), filled);
      filled += copied;
      return copied < chunk.length ? [chunk.subarray(copied)] : [];
    });
    this.#bytes -= length;
    return bytes;
  }
}

/** @throws StorageError `EPROTO` */
export function decodeJson(payload: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(payload), (_, part: unknown) =>
      typeof part === 'object' && part !== null && BIGINT_KEY in part
        ? decodeBigint(part[BIGINT_KEY])
        : part,
    );
  } catch {
    throw protocolError('a message is not valid JSON');
  }
}

function decodeBigint(digits: unknown): bigint {
  if (typeof digits !== 'string' || !BIGINT_DIGITS.test(digits)) throw new SyntaxError(BIGINT_KEY);
  return BigInt(digits);
}
