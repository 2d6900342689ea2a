import { MAX_U64 } from '../../basics/bigints.js';

/*
 * What stands where in a log root:
 *
 *   malachi.format, malachi.cluster, malachi.incarnation
 *   shard_<n>/                      only with several data shards
 *   <topic>-r<range>-s<segment>/    one replica's copy of one segment
 *     <20 digits>.log .idx .sealed .manifest
 *     SEALED
 */
export const FENCE_MARKER = 'SEALED';
/** Left by the toolkit in a copy whose records were found to be the seal's. */
export const SETTLED_MARKER = 'SETTLED';
/** In a copy while the toolkit changes it, so that a run that was cut short is finished by the next one. */
export const SETTLING_MARKER = 'SETTLING';
/** The same for a restore; its text is the path of the quarantine entry. */
export const RESTORING_MARKER = 'RESTORING';
/** Left by the toolkit in a copy whose last file it was recovering when it was cut short. */
export const RECOVERING_MARKER = 'RECOVERING';
/** The same for a repair; its text is the path of the quarantine entry, empty if nothing was kept. */
export const REPAIRING_MARKER = 'REPAIRING';
/** Every note of work on a copy that was cut short, and the command that it is of. A node ignores them. */
export const WORK_NOTES: ReadonlyMap<string, string> = new Map([
  [SETTLING_MARKER, 'settle'],
  [RESTORING_MARKER, 'restore'],
  [RECOVERING_MARKER, 'recover'],
  [REPAIRING_MARKER, 'repair'],
]);
export const FORMAT_MARKER = 'malachi.format';
export const CLUSTER_MARKER = 'malachi.cluster';

export const LOG_SUFFIX = '.log';
export const SIDECAR_SUFFIX = '.idx';
export const SEALED_SUFFIX = '.sealed';
/** Beside each sealed file of nodes since 0.26. */
export const MANIFEST_SUFFIX = '.manifest';

const BASE_OFFSET_DIGITS = 20;

/** Name of a log's file, without suffix, by its first offset. */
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

/** First offset of the log file with this name; `null` if it is no such name. */
export function parseLogName(name: string): bigint | null {
  if (!/^\d{20}\.log$/.test(name)) return null;
  const offset = BigInt(name.slice(0, BASE_OFFSET_DIGITS));
  return offset <= MAX_U64 ? offset : null;
}

type FileOfLog = 'log' | 'sidecar' | 'sealed' | 'manifest';

/** What a name in a copy's directory stands for: a log file or what belongs to one, by its first offset, or a marker of the whole log. */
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

/** The same of a name that is known to be one of a log's. */
export function copyFileOf(name: string): CopyFileName {
  const file = parseCopyFileName(name);
  if (!file) throw new RangeError(`${name} is no file of a log`);
  return file;
}

/**
 * Whether a node takes a name in a copy's directory for a log file's: its pattern, `*.log`, leaves out names that begin
 * with a dot, such as the `._` files of macOS. What else stands there is nobody's: left by an editor, or by a node that
 * was cut short (`*.log.rewrite`, `*.manifest.tmp`).
 */
export function isTakenForLog(name: string): boolean {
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

export function isSegmentName(name: string): boolean {
  return SEGMENT_NAME.test(name);
}

/**
 * Parses a segment's directory name `<topic>-r<range>-s<segment>` from the right, for a topic may hold
 * such a suffix itself. `null` for any other name; foreign ids (Base64 of an Erlang term) stay opaque.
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

/** Whether a topic's name can stand in a directory name as it is. */
export function isTopicName(topic: string): boolean {
  return /^[A-Za-z0-9._-]+$/.test(topic) && topic !== '.' && topic !== '..';
}

/** Whether a directory of this name can be a copy of a segment. */
export function isCopyName(name: string): boolean {
  return isSegmentName(name) || isForeignName(name);
}

/** Whether a directory of this name in a log root can be a copy, or hold some: others are lost+found and the like. */
export function mayHoldCopies(name: string): boolean {
  return isShardName(name) || isCopyName(name);
}

/** Whether a directory of this name is the file system's or somebody's, wherever it lies. */
export function isForeignDirectory(name: string): boolean {
  return !mayHoldCopies(name) && (name === 'lost+found' || name.startsWith('.'));
}

/** Whether a name can be the unpadded URL-safe Base64 of an Erlang external term (which starts with 131). */
export function isForeignName(name: string): boolean {
  if (!/^[A-Za-z0-9_-]+$/.test(name) || name.length % 4 === 1) return false;
  return Buffer.from(name, 'base64url')[0] === 131;
}

export function shardName(shard: bigint): string {
  return `shard_${shard}`;
}

/** The number of the shard that a copy lies in; `null` for the log root itself. */
export function shardOf(copyPath: string): bigint | null {
  const parent = copyPath.split('/').at(-2);
  return parent !== undefined && isShardName(parent) ? BigInt(parent.slice('shard_'.length)) : null;
}
