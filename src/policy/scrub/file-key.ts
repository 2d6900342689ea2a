import { createHash } from 'node:crypto';
import { LOG_SUFFIX, parseLogName } from '../../format/layout/names.js';

export const KEY_BYTES = 16;
/** 2^64 divided by the golden ratio (Fibonacci hashing). Spreads nearby offsets apart. */
const SPREAD = 0x9e3779b97f4a7c15n;
const NAME_LENGTH = 20 + LOG_SUFFIX.length;

/** A truncated SHA-256. */
export function shortDigest(text: string): Buffer {
  return createHash('sha256').update(text).digest().subarray(0, KEY_BYTES);
}

/** Identifies a copy by its node and its path relative to the log directory. */
export function copyKey(node: string, directory: string): Buffer {
  return shortDigest(`${node}\0${directory}`);
}

/**
 * Identifies a file by mixing its base offset into the copy's key, which avoids a hash per file.
 * The multiplier is odd, so distinct offsets give distinct keys.
 */
export function fileKey(ofCopy: Buffer, baseOffset: bigint): Buffer {
  const key = Buffer.from(ofCopy);
  key.writeBigUInt64LE(key.readBigUInt64LE() ^ BigInt.asUintN(64, baseOffset * SPREAD));
  return key;
}

/** The `fileKey` for a path; `null` if the path is not a log file. */
export function keyOfPath(node: string, path: string): Buffer | null {
  const baseOffset = parseLogName(path.slice(-NAME_LENGTH));
  return baseOffset === null
    ? null
    : fileKey(copyKey(node, path.slice(0, -NAME_LENGTH - 1)), baseOffset);
}

/** The file key used by the earliest state files. */
export function legacyKeyOf(node: string, path: string): Buffer {
  return shortDigest(`${node}\0${path}`);
}
