/*
 * Since 0.26, the server writes a manifest that summarizes each sealed file, to avoid scanning it. Every version
 * starts with the same fields, and ends with the CRC-32 of all preceding bytes:
 *
 *   "MLMF" | version u8 | format u8 | records u64 | logical bytes u64 | logical hash u32 | stored bytes u64
 *
 *   version 1   nothing more
 *   version 3   stamped records u64 | latest expiry u64
 *   version 2   base offset u64 | name length u16 | segment name | hole count u16 | holes of 25 bytes
 *   a hole      first offset u64 | count u64 | bound u8 (0 exact, 1 upper bound) | resume position u64
 *
 * The logical hash is the CRC-32 of the concatenated payloads (for batches, the decompressed entries). In a record
 * file, the logical size is the total size of the frames. The stored bytes are the end of the frames, even if blank
 * space follows.
 *
 * Versions 2 and 3 appeared in 0.30. Version 3 is the ordinary one. Version 2 declares the holes of a file that was
 * sealed with lost offsets: its totals omit the holes, and its stored bytes are the size of the whole file.
 */
import { crc32 } from '../frame/crc32.js';
import { manifestPath, parseLogName } from '../layout/names.js';
import type { Expiry } from './expiry-stamps.js';
import type { DeclaredHole, HoleDeclaration } from './holes.js';

/** Far more than a manifest with the 64 holes that a seal can declare. */
export const MAX_MANIFEST_BYTES = 65536;

export const NEWEST_MANIFEST_VERSION = 3;

const MAGIC = 'MLMF';
const VERSION_AT = 4;
const FORMAT_AT = 5;
const RECORD_FORMAT = 0;
const BATCH_FORMAT = 1;
const COMMON_BYTES = 34;
const EXPIRY_BYTES = 16;
const CHECKSUM_BYTES = 4;
const NAME_LENGTH_AT = COMMON_BYTES + 8;
const HOLE_BYTES = 25;
const BOUND_BY_CODE = ['exact', 'upper_bound'] as const;

/** The totals of a log file. */
export interface FileSummary {
  readonly isBatch: boolean;
  readonly records: bigint;
  readonly logicalBytes: bigint;
  readonly hash: number;
  readonly storedBytes: number;
  /** `null` if the expiry is unknown. */
  readonly expiry: Expiry | null;
}

/** The totals that a file had when it was sealed. */
export interface Manifest extends FileSummary {
  readonly version: 1 | 2 | 3;
  /** Set for version 2. `validHoles` decides whether it applies to a file. */
  readonly declaration?: HoleDeclaration;
}

/** Returns `null` unless the manifest is intact and has a known version. */
export function parseManifest(bytes: Uint8Array | null): Manifest | null {
  const body = bytes && intactBody(bytes);
  if (!body || body.length < COMMON_BYTES) return null;

  const format = body.readUInt8(FORMAT_AT);
  const records = body.readBigUInt64BE(6);
  const rest = parseRest(body, records);
  if (!rest || format > BATCH_FORMAT) return null;
  return {
    ...rest,
    isBatch: format === BATCH_FORMAT,
    records,
    logicalBytes: body.readBigUInt64BE(14),
    hash: body.readUInt32BE(22),
    storedBytes: Number(body.readBigUInt64BE(26)),
  };
}

/** Says which field of an intact manifest has a later value than the known ones; `null` if none has, or it is corrupt. */
export function describeNewerManifest(bytes: Uint8Array): string | null {
  const body = intactBody(bytes);
  if (!body) return null;

  const version = body.readUInt8(VERSION_AT);
  if (version > NEWEST_MANIFEST_VERSION) return `the manifest has version ${version}`;
  const format = body.readUInt8(FORMAT_AT);
  return format > BATCH_FORMAT ? `the manifest has frame format ${format}` : null;
}

/** The bytes before the checksum; `null` unless the magic and the checksum are valid. */
function intactBody(bytes: Uint8Array): Buffer | null {
  if (bytes.length <= FORMAT_AT + CHECKSUM_BYTES) return null;
  const file = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const body = file.subarray(0, -CHECKSUM_BYTES);
  if (file.readUInt32BE(body.length) !== crc32(body)) return null;
  return body.toString('latin1', 0, MAGIC.length) === MAGIC ? body : null;
}

/** Parses the fields that depend on the version. */
function parseRest(
  body: Buffer,
  records: bigint,
): Pick<Manifest, 'version' | 'expiry' | 'declaration'> | null {
  const version = body.readUInt8(VERSION_AT);
  if (version === 1) return body.length === COMMON_BYTES ? { version, expiry: null } : null;
  if (version === 2) {
    const declaration = parseDeclaration(body);
    return declaration && { version, expiry: null, declaration };
  }
  if (version !== 3 || body.length !== COMMON_BYTES + EXPIRY_BYTES) return null;

  const stamped = body.readBigUInt64BE(COMMON_BYTES);
  const latest = body.readBigUInt64BE(COMMON_BYTES + 8);
  const isPossible = stamped <= records && (stamped > 0n || latest === 0n);
  return isPossible ? { version, expiry: { stamped, latest } } : null;
}

/** Returns `null` unless the body ends with at least one hole, and each has a known bound. */
function parseDeclaration(body: Buffer): HoleDeclaration | null {
  const nameAt = NAME_LENGTH_AT + 2;
  if (body.length < nameAt) return null;
  const holeCountAt = nameAt + body.readUInt16BE(NAME_LENGTH_AT);
  const holesAt = holeCountAt + 2;
  if (body.length <= holesAt) return null;
  if (body.length !== holesAt + HOLE_BYTES * body.readUInt16BE(holeCountAt)) return null;

  const holes: DeclaredHole[] = [];
  for (let at = holesAt; at < body.length; at += HOLE_BYTES) {
    const bound = BOUND_BY_CODE[body.readUInt8(at + 16)];
    if (!bound) return null;
    holes.push({
      from: body.readBigUInt64BE(at),
      count: body.readBigUInt64BE(at + 8),
      bound,
      resume: Number(body.readBigUInt64BE(at + 17)),
    });
  }
  return {
    segment: body.toString('utf8', nameAt, holeCountAt),
    baseOffset: body.readBigUInt64BE(COMMON_BYTES),
    holes,
  };
}

/** Encodes a manifest of version 3, or of version 1 if the expiry is unknown. */
export function encodeManifest(summary: FileSummary): Uint8Array {
  const { expiry } = summary;
  const bodyBytes = COMMON_BYTES + (expiry ? EXPIRY_BYTES : 0);
  const bytes = Buffer.alloc(bodyBytes + CHECKSUM_BYTES);
  bytes.write(MAGIC, 'latin1');
  bytes.writeUInt8(expiry ? 3 : 1, VERSION_AT);
  bytes.writeUInt8(summary.isBatch ? BATCH_FORMAT : RECORD_FORMAT, FORMAT_AT);
  bytes.writeBigUInt64BE(summary.records, 6);
  bytes.writeBigUInt64BE(summary.logicalBytes, 14);
  bytes.writeUInt32BE(summary.hash, 22);
  bytes.writeBigUInt64BE(BigInt(summary.storedBytes), 26);
  if (expiry) {
    bytes.writeBigUInt64BE(expiry.stamped, COMMON_BYTES);
    bytes.writeBigUInt64BE(expiry.latest, COMMON_BYTES + 8);
  }
  bytes.writeUInt32BE(crc32(bytes.subarray(0, bodyBytes)), bodyBytes);
  return bytes;
}

/** Whether a manifest of this size can have version 3. */
export function mayCountExpiry(manifestBytes: number): boolean {
  return manifestBytes === COMMON_BYTES + EXPIRY_BYTES + CHECKSUM_BYTES;
}

/** Whether a manifest of this size can have version 2, which is longer than the others. */
export function mayDeclareHoles(manifestBytes: number): boolean {
  return (
    manifestBytes > COMMON_BYTES + EXPIRY_BYTES + CHECKSUM_BYTES &&
    manifestBytes <= MAX_MANIFEST_BYTES
  );
}

/** Whether the manifest declares holes. No scan can rebuild it, because the log file does not record them. */
export function declaresHoles(manifest: Pick<Manifest, 'version'> | null | undefined): boolean {
  return manifest?.version === 2;
}

/**
 * Whether a manifest has the totals of a scan. An unknown expiry matches any stamps.
 *
 * @param scanned `null` if the file has no frames, and so must have no manifest.
 */
export function matchesScan(manifest: Manifest | null, scanned: FileSummary | null): boolean {
  if (!manifest || !scanned) return false;
  const { expiry } = manifest;
  return (
    manifest.isBatch === scanned.isBatch &&
    manifest.records === scanned.records &&
    manifest.logicalBytes === scanned.logicalBytes &&
    manifest.hash === scanned.hash &&
    manifest.storedBytes === scanned.storedBytes &&
    (expiry === null ||
      (expiry.stamped === scanned.expiry?.stamped && expiry.latest === scanned.expiry.latest))
  );
}

/**
 * Returns the manifest that a command leaves beside a file; `null` if the file must have none.
 *
 * A correct manifest of any version stays. A new one has version 1, which every release since 0.26 accepts.
 * Example: a node of 0.30 is rolled back to 0.29, which reports each manifest of version 3 as bad.
 */
export function manifestToLeave(
  onDisk: Uint8Array | null,
  scanned: FileSummary | null,
): Uint8Array | null {
  if (matchesScan(parseManifest(onDisk), scanned)) return onDisk;
  return scanned && encodeManifest({ ...scanned, expiry: null });
}

/** The names of the manifests that the empty log files among a copy's files must not have. */
export function forbiddenManifests(
  files: readonly { readonly name: string; readonly bytes: number }[],
): string[] {
  return files
    .filter(({ name, bytes }) => bytes === 0 && parseLogName(name) !== null)
    .map(({ name }) => manifestPath(name));
}
