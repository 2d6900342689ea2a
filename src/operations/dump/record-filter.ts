import type { StoredField, StoredRecord } from '../../format/frame/stored-record.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { loadBytes } from '../../format/scan/loaded-bytes.js';

/** Conditions that a record must all meet. `null` means no condition. */
export interface RecordFilter {
  /** The key must equal one of these. A record without a key never matches. */
  readonly keys: readonly Uint8Array[] | null;
  /** Inclusive, in epoch milliseconds. */
  readonly since: bigint | null;
  /** Exclusive, in epoch milliseconds. */
  readonly until: bigint | null;
}

/** Tests one record. Timestamps can be out of order, so the result says nothing about others. */
export function matchesFilter(
  { keys, since, until }: RecordFilter,
  source: ByteSource,
  record: Pick<StoredRecord, 'key' | 'timestamp'>,
): boolean {
  return (
    (since === null || record.timestamp >= since) &&
    (until === null || record.timestamp < until) &&
    (keys === null ||
      keys.some((key) => record.key !== null && fieldEquals(source, record.key, key)))
  );
}

function fieldEquals(source: ByteSource, field: StoredField, expected: Uint8Array): boolean {
  const { position, length } = field;
  if (length !== expected.length) return false;
  const bytes = loadBytes(source, position, length);
  // Keys tend to share a prefix, so compare from the end.
  for (let at = length - 1; at >= 0; at--) {
    if (bytes.u8(position + at) !== expected[at]) return false;
  }
  return true;
}

/** A filter as the operator gives it. */
export interface RecordQuery extends Omit<RecordFilter, 'keys'> {
  /** Empty for no condition. Tables show a binary key as `0xHEX`, which also matches those bytes. */
  readonly keys: readonly string[];
}

/** Returns `undefined` if every record matches. */
export function recordFilterOf({ keys, since, until }: RecordQuery): RecordFilter | undefined {
  if (keys.length === 0 && since === null && until === null) return undefined;
  const bytesOf = (key: string): Buffer[] => [
    Buffer.from(key),
    ...(/^0x([\da-f]{2})+$/i.test(key) ? [Buffer.from(key.slice(2), 'hex')] : []),
  ];
  return { keys: keys.length === 0 ? null : keys.flatMap(bytesOf), since, until };
}
