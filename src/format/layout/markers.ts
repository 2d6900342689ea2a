import { releaseOfFormat } from '../server-rules.js';

/** The newest supported `malachi.format` version. Format 3 has the files of format 2, but requires 0.30.0. */
export const KNOWN_FORMAT = 3;
/** The log directory format that allows batches, and the first release that reads it. */
export const BATCH_ROOT = { format: 2, requires: '0.26.0' };
/** The release that malachi 0.6.0 and earlier wrote into an upgraded marker. */
const FORMER_REQUIRES = '0.24.0';

/** Parses newline-terminated `key=value` lines. Returns `null` if any line is malformed. */
function parseKeyValues(text: string): Map<string, string> | null {
  const pairs = new Map<string, string>();
  if (!text.endsWith('\n')) return null;
  for (const line of text.slice(0, -1).split('\n')) {
    const equals = line.indexOf('=');
    if (equals <= 0) return null;
    pairs.set(line.slice(0, equals), line.slice(equals + 1));
  }
  return pairs;
}

/**
 * Parses a log directory marker, which may have been edited by hand. Like the server, accepts CRLF
 * line endings and whitespace around keys and values.
 */
function parseLenient(text: string): Map<string, string> | null {
  const pairs = new Map<string, string>();
  for (const line of text.split('\n')) {
    if (line.trim() === '') continue;
    const equals = line.indexOf('=');
    if (equals <= 0) return null;
    pairs.set(line.slice(0, equals).trim(), line.slice(equals + 1).trim());
  }
  return pairs;
}

/** Renders `key=value` lines, the format of all Malachi marker files. */
function renderKeyValues(pairs: Iterable<readonly [string, string | number | bigint]>): string {
  let text = '';
  for (const [key, value] of pairs) text += `${key}=${value}\n`;
  return text;
}

/**
 * Whether a node can accept this `malachi.cluster`. Unlike `malachi.format`, it must have exactly the bytes
 * `cluster=NAME` and a newline. The operator configures the name, so `prod eu` is valid, but whitespace around
 * the name comes from an editor.
 */
export function isValidClusterMarker(text: string): boolean {
  return /^cluster=(?![ \t])[^\r\n\0]+(?<![ \t])\n$/.test(text);
}

/** The result of parsing a log directory's `malachi.format`. */
export type FormatVerdict =
  | { readonly kind: 'known'; readonly format: number; readonly requires: string | null }
  | { readonly kind: 'too_new'; readonly format: string; readonly requires: string | null }
  | { readonly kind: 'no_marker' };

export function parseFormatMarker(text: string): FormatVerdict {
  const pairs = parseLenient(text);
  const format = pairs?.get('format');
  if (!pairs || format === undefined || !/^\d+$/.test(format)) return { kind: 'no_marker' };
  const requires = pairs.get('requires') ?? null;
  if (BigInt(format) > BigInt(KNOWN_FORMAT)) return { kind: 'too_new', format, requires };
  return { kind: 'known', format: Number(format), requires };
}

/** What a `malachi.format` says about the release of its node. Each list is empty if the marker lacks that line. */
export interface MarkerReleases {
  /** No earlier release starts on the log directory. */
  readonly required: readonly string[];
  /** This release has run. An upgrade does not rewrite the line, and neither does a rollback. */
  readonly writtenBy: readonly string[];
}

export function releasesInMarker(text: string): MarkerReleases {
  const pairs = parseLenient(text);
  const format = pairs && wholeNumber(pairs, 'format');
  const writtenBy = pairs?.get('written_by');
  return {
    required: format === null ? [] : [releaseOfFormat(Number(format))],
    writtenBy: writtenBy === undefined ? [] : [writtenBy],
  };
}

/**
 * Describes what a booting node expects and this `malachi.format` lacks. Returns `null` if the node
 * accepts the file.
 */
export function formatMarkerFault(text: string): string | null {
  const pairs = parseLenient(text);
  if (!pairs) return 'lines of key=value';
  const missing = ['requires', 'written_by'].find((key) => !pairs.get(key));
  if (missing) return `a line ${missing}=<release>, found none`;
  if (!text.endsWith('\n')) return 'a final newline, found none';
  if (text.split('\n').filter((line) => line.trim() !== '').length > pairs.size)
    return 'each key once, found a duplicate';
  return Number(pairs.get('format')) >= 1 ? null : 'format 1 or higher';
}

/** Upgrades the contents of `malachi.format` to allow batches, preserving `written_by`. */
export function upgradeFormatMarker(text = '', requires = BATCH_ROOT.requires): string {
  const writtenBy = parseLenient(text)?.get('written_by') ?? requires;
  return renderKeyValues([
    ['format', BATCH_ROOT.format],
    ['written_by', writtenBy],
    ['requires', requires],
  ]);
}

/** Whether this or an earlier release of malachi upgraded the marker `before` to `text`. */
export function isUpgradedMarker(text: string | null, before: string | null): boolean {
  return [BATCH_ROOT.requires, FORMER_REQUIRES].some(
    (requires) => text === upgradeFormatMarker(before ?? undefined, requires),
  );
}

/** Contents of `SETTLED`, written once a copy's records are verified to match the seal. */
export interface SettledMarker {
  readonly endOffset: bigint;
  readonly records: bigint;
  readonly byteSize: bigint;
}

/** The state of a copy's `SETTLED` marker. */
export interface SettledClaim {
  readonly settled: SettledMarker | null;
  /**
   * The server wrote the marker. It is empty, and the server trusts it even if the copy changes.
   */
  readonly settledByNode?: boolean;
}

export function parseSettled(text: string): SettledMarker | null {
  const pairs = parseKeyValues(text);
  const endOffset = wholeNumber(pairs, 'end_offset');
  const records = wholeNumber(pairs, 'records');
  const byteSize = wholeNumber(pairs, 'byte_size');
  if (endOffset === null || records === null || byteSize === null) return null;
  return { endOffset, records, byteSize };
}

export function renderSettled(marker: SettledMarker): string {
  return renderKeyValues([
    ['end_offset', marker.endOffset],
    ['records', marker.records],
    ['byte_size', marker.byteSize],
  ]);
}

/** Stored in an intent marker instead of a quarantine path when nothing was backed up. */
export const NO_ENTRY = '';

/** Contents of `SETTLING`: the seal that the copy is being truncated to, and the backup's path. */
export interface SettlingMarker {
  readonly startOffset: bigint;
  readonly endOffset: bigint;
  readonly byteSize: bigint;
  /** Path of the quarantine entry; `null` if nothing was backed up. */
  readonly quarantine: string | null;
  /** Manifests to rewrite. They are deleted first, so this is the only record that they existed. */
  readonly manifests: readonly string[];
}

export function parseSettling(text: string): SettlingMarker | null {
  const pairs = parseKeyValues(text);
  const startOffset = wholeNumber(pairs, 'start_offset');
  const endOffset = wholeNumber(pairs, 'end_offset');
  const byteSize = wholeNumber(pairs, 'byte_size');
  const quarantine = pairs?.get('quarantine');
  if (startOffset === null || endOffset === null || byteSize === null) return null;
  if (quarantine === undefined) return null;
  // The line is omitted when the list is empty.
  const manifests = pairs?.get('manifests')?.split(' ') ?? [];
  return { startOffset, endOffset, byteSize, quarantine: decodePath(quarantine), manifests };
}

export function renderSettlingMarker(marker: SettlingMarker): string {
  return renderKeyValues([
    ['start_offset', marker.startOffset],
    ['end_offset', marker.endOffset],
    ['byte_size', marker.byteSize],
    // Encode the path because it may contain a newline.
    ['quarantine', encodeURI(marker.quarantine ?? NO_ENTRY)],
    ...(marker.manifests.length > 0 ? [['manifests', marker.manifests.join(' ')] as const] : []),
  ]);
}

function decodePath(text: string): string | null {
  try {
    return text === NO_ENTRY ? null : decodeURI(text);
  } catch {
    // A malformed escape means that the marker names no usable quarantine entry.
    return null;
  }
}

function wholeNumber(pairs: ReadonlyMap<string, string> | null, key: string): bigint | null {
  const value = pairs?.get(key);
  return value !== undefined && /^\d+$/.test(value) ? BigInt(value) : null;
}
