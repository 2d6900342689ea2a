/* The encodings of the server's binary protocol. All integers are big-endian. */

export const u8 = (value: number): Buffer => Buffer.of(value);

export const u16 = (value: number): Buffer => u64(BigInt(value)).subarray(6);

export const u32 = (value: number): Buffer => u64(BigInt(value)).subarray(4);

export function u64(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(value);
  return bytes;
}

/** A string that can be absent. */
export function text(value: string | null): Buffer {
  if (value === null) return u8(0);
  return Buffer.concat([u8(1), u32(Buffer.byteLength(value)), Buffer.from(value)]);
}

/** An opaque position in a range. */
export const token = (value: Buffer): Buffer => Buffer.concat([u8(value.length), value]);

export class Reader {
  #rest: Buffer;

  constructor(bytes: Buffer) {
    this.#rest = bytes;
  }

  bytes(length: number): Buffer {
    if (length > this.#rest.length) throw new Error('the response is shorter than expected');
    const taken = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    return taken;
  }

  u8 = (): number => this.bytes(1).readUInt8();
  u16 = (): number => this.bytes(2).readUInt16BE();
  u32 = (): number => this.bytes(4).readUInt32BE();
  u64 = (): bigint => this.bytes(8).readBigUInt64BE();
  token = (): Buffer => this.bytes(this.u8());
  text = (): string | null => (this.u8() === 0 ? null : this.bytes(this.u32()).toString());

  list<T>(readItem: () => T): T[] {
    return Array.from({ length: this.u16() }, readItem);
  }
}

export interface LogRecord {
  readonly key: string | null;
  readonly value: string;
}

/** An uncompressed batch of records without headers. */
export function encodeBatch(records: readonly LogRecord[]): Buffer {
  const entries = Buffer.concat(
    records.flatMap(({ key, value }) => [
      u8(0), // Flags
      text(key),
      u32(Buffer.byteLength(value)),
      Buffer.from(value),
      u64(BigInt(Date.now())),
      u32(0), // Headers
    ]),
  );
  const size = u32(entries.length);
  return Buffer.concat([u8(0), u32(records.length), size, size, entries]);
}

export const POSITION_BYTES = 10;

/** @param isPositioned each record is preceded by its position. */
export function decodeBatch(reader: Reader, isPositioned: boolean): LogRecord[] {
  if (reader.u8() !== 0) throw new Error('the batch is compressed, which was not requested');
  const length = reader.u32();
  reader.bytes(8); // Sizes
  return Array.from({ length }, () => {
    reader.bytes((isPositioned ? POSITION_BYTES : 0) + 1); // Position and flags
    const record = { key: reader.text(), value: reader.bytes(reader.u32()).toString() };
    reader.u64(); // Timestamp
    for (let strings = 2 * reader.u32(); strings > 0; strings--) reader.text();
    return record;
  });
}
