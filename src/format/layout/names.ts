import { basename, dirname } from 'node:path';
import { MAX_U64 } from '../../basics/bigints.js';
import { TAG, TermReader, UnsupportedTypeError } from '../raft/term.js';

/*
 * Layout of a log directory:
 *
 *   malachi.format, malachi.cluster, malachi.incarnation
 *   shard_<n>/                      only with several data shards
 *   <topic>-r<range>-s<segment>/    one replica's copy of one segment
 *     <20 digits>.log .idx .sealed .manifest
 *     SEALED
 */
export const FENCE_MARKER = 'SEALED';
/** Written by `settle` once a copy's records are verified to match the seal. */
export const SETTLED_MARKER = 'SETTLED';
/** Intent marker for `settle`. Lets the next run finish an interrupted change. */
export const SETTLING_MARKER = 'SETTLING';
/** Intent marker for `restore`. Contains the path of the quarantine entry. */
export const RESTORING_MARKER = 'RESTORING';
/** Intent marker for `recover`, present while the copy's last file is being recovered. */
export const RECOVERING_MARKER = 'RECOVERING';
/** Intent marker for `repair`. Contains the quarantine path, or is empty if there is no backup. */
export const REPAIRING_MARKER = 'REPAIRING';
/** Maps each intent marker to the command that writes it. The server ignores these files. */
export const INTENT_MARKERS: ReadonlyMap<string, string> = new Map([
  [SETTLING_MARKER, 'settle'],
  [RESTORING_MARKER, 'restore'],
  [RECOVERING_MARKER, 'recover'],
  [REPAIRING_MARKER, 'repair'],
]);
export const FORMAT_MARKER = 'malachi.format';
export const CLUSTER_MARKER = 'malachi.cluster';
export const INCARNATION_MARKER = 'malachi.incarnation';

export const LOG_SUFFIX = '.log';
export const SIDECAR_SUFFIX = '.idx';
export const SEALED_SUFFIX = '.sealed';
/** Since 0.26, the server writes a manifest next to each sealed file. */
export const MANIFEST_SUFFIX = '.manifest';
/** Ends the name of a quarantine entry: its byte range and its time. */
export const QUARANTINE_ENTRY_SUFFIX = /\.\d+-\d+\.[+-]?\d+T\d{6}\.\d{3}Z(-\d+)?$/;

const BASE_OFFSET_DIGITS = 20;

/** Returns the name of a log file without its suffix. */
export function fileStem(baseOffset: bigint): string {
  return baseOffset.toString().padStart(BASE_OFFSET_DIGITS, '0');
}

/** Path of the sidecar index beside a `.log` file. */
export function sidecarPath(logPath: string): string {
  return logPath.slice(0, -LOG_SUFFIX.length) + SIDECAR_SUFFIX;
}

/** Path of the manifest beside a `.log` file. */
export function manifestPath(logPath: string): string {
  return logPath.slice(0, -LOG_SUFFIX.length) + MANIFEST_SUFFIX;
}

/** Returns the base offset in a log file name, or `null` if the name is invalid. */
export function parseLogName(name: string): bigint | null {
  if (!/^\d{20}\.log$/.test(name)) return null;
  const offset = BigInt(name.slice(0, BASE_OFFSET_DIGITS));
  return offset <= MAX_U64 ? offset : null;
}

/** Returns the name of the log file whose base offset starts `name`, or `null`. */
export function logNameIn(name: string): string | null {
  const log = name.slice(0, BASE_OFFSET_DIGITS) + LOG_SUFFIX;
  return parseLogName(log) === null ? null : log;
}

type FileOfLog = 'log' | 'sidecar' | 'sealed' | 'manifest';

/** A parsed file name in a copy: a log file, one of its companion files, or a copy-wide marker. */
export type CopyFileName =
  | { readonly kind: FileOfLog; readonly baseOffset: bigint }
  | { readonly kind: 'fence' | 'settled'; readonly baseOffset: null };

const KIND_OF_SUFFIX: Readonly<Record<string, FileOfLog>> = {
  [LOG_SUFFIX]: 'log',
  [SIDECAR_SUFFIX]: 'sidecar',
  [SEALED_SUFFIX]: 'sealed',
  [MANIFEST_SUFFIX]: 'manifest',
};

export function parseCopyFileName(name: string): CopyFileName | null {
  if (name === FENCE_MARKER) return { kind: 'fence', baseOffset: null };
  if (name === SETTLED_MARKER) return { kind: 'settled', baseOffset: null };
  const suffix = name.slice(BASE_OFFSET_DIGITS);
  const kind = Object.hasOwn(KIND_OF_SUFFIX, suffix) ? KIND_OF_SUFFIX[suffix] : undefined;
  const baseOffset = parseLogName(name.slice(0, BASE_OFFSET_DIGITS) + LOG_SUFFIX);
  return kind === undefined || baseOffset === null ? null : { kind, baseOffset };
}

/** Like `parseCopyFileName`, but throws RangeError for an unrecognized name. */
export function copyFileOf(name: string): CopyFileName {
  const file = parseCopyFileName(name);
  if (!file) throw new RangeError(`${name} is not a recognized segment file name`);
  return file;
}

/**
 * Whether the server treats this name as a log file. Its `*.log` glob excludes dotfiles, such as
 * macOS `._` files. Leftovers from editors or an interrupted server (`*.log.rewrite`,
 * `*.manifest.tmp`) are ignored too.
 */
export function matchesLogGlob(name: string): boolean {
  return name.endsWith(LOG_SUFFIX) && !name.startsWith('.');
}

export function isShardName(name: string): boolean {
  return /^shard_\d+$/.test(name);
}

/** A segment as the control plane names it, `{{topic, range_seq}, segment_seq}`. */
export interface SegmentId {
  readonly topic: string;
  readonly range: bigint;
  readonly segment: bigint;
}

/** Neither `.` nor `..` is a topic. */
const SEGMENT_NAME = /^(?!\.\.?-r\d+-s\d+$)([A-Za-z0-9._-]+)-r(0|[1-9]\d*)-s(0|[1-9]\d*)$/;
const SEGMENT_PREFIX = /^[A-Za-z0-9._-]+-r\d+-s\d+/;

export function isSegmentName(name: string): boolean {
  return SEGMENT_NAME.test(name);
}

/**
 * Parses a directory name of the form `<topic>-r<range>-s<segment>`. Matches from the right,
 * because the topic may contain a similar suffix. Returns `null` for other names, including foreign
 * IDs (Base64-encoded Erlang terms).
 */
export function parseSegmentName(name: string): SegmentId | null {
  const match = SEGMENT_NAME.exec(name);
  if (!match) return null;
  const [, topic = '', range = '', segment = ''] = match;
  return { topic, range: BigInt(range), segment: BigInt(segment) };
}

export function segmentName(id: SegmentId): string {
  return `${id.topic}-r${id.range}-s${id.segment}`;
}

/** The next segment of the range. A library call can name a directory that is no segment's. The result then matches no copy. */
export function successorOf(segment: string): string {
  const id = parseSegmentName(segment);
  return id ? segmentName({ ...id, segment: id.segment + 1n }) : `${segment}-next`;
}

/** Identifies a range, for use as a map key. */
export function rangeKey({ topic, range }: Pick<SegmentId, 'topic' | 'range'>): string {
  return `${topic}/${range}`;
}

/** Whether a topic name can be used in a directory name without encoding. */
export function isTopicName(topic: string): boolean {
  return /^[A-Za-z0-9._-]+$/.test(topic) && topic !== '.' && topic !== '..';
}

/** Whether a directory of this name can be a copy of a segment. */
export function isCopyName(name: string): boolean {
  return isSegmentName(name) || isForeignName(name);
}

/** Whether a subdirectory of a log directory can be a copy or a shard, unlike lost+found. */
export function mayHoldCopies(name: string): boolean {
  return isShardName(name) || isCopyName(name);
}

/** Where fsck puts the files and directories that have lost their names. */
export const LOST_AND_FOUND = 'lost+found';

/** Whether a directory is unrelated to Malachi at any depth: lost+found or a hidden directory. */
export function isForeignDirectory(name: string): boolean {
  return (name === LOST_AND_FOUND || name.startsWith('.')) && !mayHoldCopies(name);
}

/** Whether a name is exactly one Erlang external term in unpadded URL-safe Base64. */
export function isForeignName(name: string): boolean {
  // Only these prefixes encode the version byte, 131.
  if (!/^g[w-z\d_-]/.test(name)) return false;
  const bytes = Buffer.from(name, 'base64url');
  // The server never compresses an ID.
  if (bytes.toString('base64url') !== name || bytes[1] === TAG.compressed) return false;
  try {
    const reader = new TermReader(bytes);
    reader.skip();
    return reader.position === bytes.length;
  } catch (error) {
    // Such a term cannot be verified, so the name decides: `g2-events-r0-s1-bak1` starts like a huge integer.
    return error instanceof UnsupportedTypeError && !SEGMENT_PREFIX.test(name);
  }
}

/** Whether no segment can have this name, as with `orders-r0-s0.bak`. A node neither reads nor sweeps such a directory. */
export function isMisnamed(name: string): boolean {
  return !isCopyName(name);
}

/** The segment whose name a directory extends with any suffix, as `orders-r0-s0.bak` does; otherwise `null`. */
export function originalSegmentOf(name: string): string | null {
  if (!isMisnamed(name)) return null;
  return SEGMENT_PREFIX.exec(name)?.[0] ?? null;
}

export function shardName(shard: bigint): string {
  return `shard_${shard}`;
}

/** Returns a copy's shard number, or `null` if the copy is directly in the log directory. */
export function shardOf(copyPath: string): bigint | null {
  const parent = copyPath.split('/').at(-2);
  return parent !== undefined && isShardName(parent) ? BigInt(parent.slice('shard_'.length)) : null;
}

/** Derives a copy's log directory from the path alone: the parent, skipping any `shard_<n>`. */
export function logRootOfCopy(copyPath: string): string {
  return withoutShard(dirname(copyPath));
}

/** The log directory that contains a shard. Any other path is returned as is. */
export function withoutShard(directory: string): string {
  return isShardName(basename(directory)) ? dirname(directory) : directory;
}
