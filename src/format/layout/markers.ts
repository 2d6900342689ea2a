/** The newest `malachi.format` that the toolkit understands. */
export const KNOWN_FORMAT = 2;
/** The format of a log root in which batches may stand, and the first release that reads one. */
export const BATCH_ROOT = { format: 2, requires: '0.24.0' };

/** Parses lines of `key=value`, each ended by a newline; `null` if a line is anything else. */
export function parseKeyValues(text: string): Map<string, string> | null {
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
 * The same of a marker in the log root, which people copy and edit: like a node, it takes lines that end as on Windows, and
 * blanks around a key or a value.
 */
function parseEdited(text: string): Map<string, string> | null {
  const pairs = new Map<string, string>();
  for (const line of text.split('\n')) {
    if (line.trim() === '') continue;
    const equals = line.indexOf('=');
    if (equals <= 0) return null;
    pairs.set(line.slice(0, equals).trim(), line.slice(equals + 1).trim());
  }
  return pairs;
}

/** Renders pairs as `key=value` lines, as every marker of the system has them. */
export function renderKeyValues(
  pairs: Iterable<readonly [string, string | number | bigint]>,
): string {
  let text = '';
  for (const [key, value] of pairs) text += `${key}=${value}\n`;
  return text;
}

/** What a log root's `malachi.format` says. */
export type FormatVerdict =
  | { readonly kind: 'known'; readonly format: number; readonly requires: string | null }
  | { readonly kind: 'too_new'; readonly format: string; readonly requires: string | null }
  | { readonly kind: 'no_marker' };

/** Judges the text of a `malachi.format` file. */
export function judgeFormat(text: string): FormatVerdict {
  const pairs = parseEdited(text);
  const format = pairs?.get('format');
  if (!pairs || format === undefined || !/^\d+$/.test(format)) return { kind: 'no_marker' };
  const requires = pairs.get('requires') ?? null;
  if (BigInt(format) > BigInt(KNOWN_FORMAT)) return { kind: 'too_new', format, requires };
  return { kind: 'known', format: Number(format), requires };
}

/** Describes what a booting node expects and this `malachi.format` lacks; `null` if the node accepts it. */
export function formatMarkerFault(text: string): string | null {
  const pairs = parseEdited(text);
  if (!pairs) return 'lines of key=value';
  const missing = ['requires', 'written_by'].find((key) => !pairs.get(key));
  if (missing) return `a line ${missing}=<release>, found none`;
  if (!text.endsWith('\n')) return 'a final newline, found none';
  if (text.split('\n').filter((line) => line.trim() !== '').length > pairs.size)
    return 'each key once, found a duplicate';
  return Number(pairs.get('format')) >= 1 ? null : 'format 1 or higher';
}

/** The text of a `malachi.format` that lets batches stand in its log root, made of the one that it has. */
export function raisedFormat(text = ''): string {
  const { format, requires } = BATCH_ROOT;
  const writtenBy = parseEdited(text)?.get('written_by') ?? requires;
  return renderKeyValues([
    ['format', format],
    ['written_by', writtenBy],
    ['requires', requires],
  ]);
}

/** What a `SETTLED` marker records of a copy whose records were found to be the seal's. */
export interface SettledMarker {
  readonly endOffset: bigint;
  readonly records: bigint;
  readonly byteSize: bigint;
}

/** What a copy's `SETTLED` marker vouches for. */
export interface SettledClaim {
  readonly settled: SettledMarker | null;
  /** It is a node's own, which is empty: a node believes it, however the copy changed since. */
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

/** What a note has in the place of an entry's path if nothing was kept. */
export const NO_ENTRY = '';

/** What a `SETTLING` marker records: which seal a copy is being brought down to, and what was kept of it. */
export interface SettlingMarker {
  readonly startOffset: bigint;
  readonly endOffset: bigint;
  readonly byteSize: bigint;
  /** Path of the quarantine entry; `null` if nothing was kept. */
  readonly quarantine: string | null;
  /** Names of the manifests that are written anew. They go first, and then nothing else tells that their files had one. */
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
  // The line is left out where there are none.
  const manifests = pairs?.get('manifests')?.split(' ') ?? [];
  return { startOffset, endOffset, byteSize, quarantine: decodePath(quarantine), manifests };
}

export function renderSettlingNote(marker: SettlingMarker): string {
  return renderKeyValues([
    ['start_offset', marker.startOffset],
    ['end_offset', marker.endOffset],
    ['byte_size', marker.byteSize],
    // A path may hold a newline; a line may not.
    ['quarantine', encodeURI(marker.quarantine ?? NO_ENTRY)],
    ...(marker.manifests.length > 0 ? [['manifests', marker.manifests.join(' ')] as const] : []),
  ]);
}

function decodePath(text: string): string | null {
  try {
    return text === NO_ENTRY ? null : decodeURI(text);
  } catch {
    return null;
  }
}

function wholeNumber(pairs: ReadonlyMap<string, string> | null, key: string): bigint | null {
  const value = pairs?.get(key);
  return value !== undefined && /^\d+$/.test(value) ? BigInt(value) : null;
}
