import { crc32 } from '../../format/frame/crc32.js';
import { SCRUB_KINDS } from '../segment/findings/in-sealed-file.js';
import { KEY_BYTES } from './file-key.js';
import { ROW_BYTES } from './file-table.js';
import type { NodeCounters } from './counters.js';
import type { OpenFinding } from './open-finding.js';
import { toJson, tryJson } from './state-json.js';
import type { ScrubState } from './state-format.js';

/*
 * The journal records the checks made since the state file was written. The first line gives the
 * state's generation, followed by one line per checked file:
 *
 * <CRC-32 of "GENERATION JSON", 8 hex digits> <JSON>\n
 *
 * Version 1 lines contain only the JSON.
 */
const NEWLINE = 10;
const SUM_DIGITS = 8;
/** Two zero bytes indicate unwritten data. A single zero could be a flipped bit. */
const UNWRITTEN = Buffer.alloc(2);

/** The result of checking one file. */
export interface JournalEntry {
  /** The file's table row in base64; `null` if the file was deleted. */
  readonly row: string | null;
  /** Key of its row, in hexadecimal. */
  readonly key: string;
  readonly node: string;
  readonly counters: NodeCounters;
  readonly findings: readonly OpenFinding[];
}

export function journalHead(generation: number): Buffer {
  return lineOf(generation, { generation });
}

export function journalLine(generation: number, entry: JournalEntry): Buffer {
  return lineOf(generation, entry);
}

function lineOf(generation: number, value: unknown): Buffer {
  const text = toJson(value);
  return Buffer.from(`${checksumOf(generation, text)} ${text}\n`);
}

function checksumOf(generation: number, text: string): string {
  return crc32(Buffer.from(`${generation} ${text}`))
    .toString(16)
    .padStart(SUM_DIGITS, '0');
}

/** The numbers of intact entries and corrupt lines in a journal. */
export interface ReplayedJournal {
  readonly whole: number;
  readonly damaged: number;
}

/**
 * Applies a journal's intact entries to the state. A journal from another generation is ignored,
 * because the state already includes it. An unterminated or partly unwritten line results from a
 * crash or power loss and does not count as corruption.
 *
 * @param version the state file's format version.
 */
export function replayJournal(
  state: ScrubState,
  version: number,
  journal: Buffer,
): ReplayedJournal {
  const { generation } = state;
  const firstEnd = journal.indexOf(NEWLINE);
  const head = headOf(journal.subarray(0, Math.max(0, firstEnd)), version);
  if (head !== null && head !== generation) return { whole: 0, damaged: 0 };
  let intactEntries = 0;
  let damagedEntries = firstEnd < 0 || head !== null ? 0 : 1;
  let from = firstEnd + 1;
  for (let end = journal.indexOf(NEWLINE, from); end >= 0; end = journal.indexOf(NEWLINE, from)) {
    const line = journal.subarray(from, end);
    const entry = tryJson(version === 1 ? line.toString() : textOf(line, generation));
    if (isEntry(entry)) {
      applyEntry(state, entry);
      intactEntries++;
    } else if (!line.includes(UNWRITTEN)) {
      damagedEntries++;
    }
    from = end + 1;
  }
  return { whole: intactEntries, damaged: damagedEntries };
}

/** Parses the generation from the first line; `null` if the line is corrupt. */
function headOf(line: Buffer, version: number): number | null {
  const text = version === 1 ? line.toString() : line.toString('utf8', SUM_DIGITS + 1);
  const { generation } = (tryJson(text) ?? {}) as { readonly generation?: unknown };
  if (typeof generation !== 'number') return null;
  return version === 1 || textOf(line, generation) === text ? generation : null;
}

/** The JSON text of a line, or an empty string on a checksum mismatch. */
function textOf(line: Buffer, generation: number): string {
  const text = line.toString('utf8', SUM_DIGITS + 1);
  return line.toString('latin1', 0, SUM_DIGITS + 1) === `${checksumOf(generation, text)} `
    ? text
    : '';
}

/** Validates the shape. Version 1 has no checksums, so a corrupt line may still be valid JSON. */
function isEntry(value: unknown): value is JournalEntry {
  if (typeof value !== 'object' || value === null) return false;
  const { row, key, node, counters, findings } = value as Partial<
    Record<keyof JournalEntry, unknown>
  >;
  if (typeof key !== 'string' || Buffer.from(key, 'hex').length !== KEY_BYTES) return false;
  if (row !== null) {
    const bytes = Buffer.from(typeof row === 'string' ? row : '', 'base64');
    if (bytes.length !== ROW_BYTES || bytes.toString('hex', 0, KEY_BYTES) !== key) return false;
  }
  return (
    typeof node === 'string' &&
    isCounters(counters) &&
    Array.isArray(findings) &&
    findings.every(isFinding)
  );
}

function isCounters(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const { checkedBytes, checkedFiles, findings } = value as Partial<NodeCounters>;
  return (
    typeof checkedBytes === 'number' &&
    typeof checkedFiles === 'number' &&
    typeof findings === 'object'
  );
}

function isFinding(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const { node, path, kind, firstSeen, lastSeen } = value as Partial<OpenFinding>;
  return (
    typeof node === 'string' &&
    typeof path === 'string' &&
    SCRUB_KINDS.some((word) => word === kind) &&
    typeof firstSeen === 'number' &&
    typeof lastSeen === 'number'
  );
}

export function applyEntry(state: ScrubState, entry: JournalEntry): void {
  const { row, key, node, counters, findings } = entry;
  if (row !== null) state.table.setBytes(Buffer.from(row, 'base64'));
  if (findings.length > 0) state.findings.set(key, findings);
  else state.findings.delete(key);
  state.counters.set(node, counters);
}
