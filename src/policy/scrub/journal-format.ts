import { crc32 } from '../../format/frame/crc32.js';
import { SCRUB_KINDS } from '../findings/in-sealed-file.js';
import { KEY_BYTES } from './file-key.js';
import { ROW_BYTES } from './file-table.js';
import type { NodeCounters } from './counters.js';
import type { OpenFinding } from './open-finding.js';
import { toJson, tryJson } from './state-json.js';
import type { ScrubState } from './state-format.js';

/*
 * The journal beside a state has what was checked since that was written, one line a file, behind a line that names the
 * generation of the state:
 *
 *   <CRC-32 of the generation, a blank and the text, 8 digits> <text, JSON>\n
 *
 * That of a state of version 1 has the JSON alone.
 */
const NEWLINE = 10;
const SUM_DIGITS = 8;
/** One zero alone can be a bit that flipped. */
const UNWRITTEN = Buffer.alloc(2);

/** What was found out of one file, for the journal. */
export interface JournalEntry {
  /** Of the file's row, in Base64; `null` if the file has gone. */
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

/** How many entries of a journal were whole, and how many of its lines were not. */
export interface ReplayedJournal {
  readonly whole: number;
  readonly damaged: number;
}

/**
 * Brings a state up to what its journal says, as far as that is whole. A journal of another generation was left in front of
 * its removal: the state has all of it. A line without an end, or with bytes that were never written, is where a kill or a
 * loss of power ended it, and no damage.
 *
 * @param version of the state.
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
  let wholeEntries = 0;
  let damagedEntries = firstEnd < 0 || head !== null ? 0 : 1;
  let from = firstEnd + 1;
  for (let end = journal.indexOf(NEWLINE, from); end >= 0; end = journal.indexOf(NEWLINE, from)) {
    const line = journal.subarray(from, end);
    const entry = tryJson(version === 1 ? line.toString() : textOf(line, generation));
    if (isEntry(entry)) {
      applyEntry(state, entry);
      wholeEntries++;
    } else if (!line.includes(UNWRITTEN)) {
      damagedEntries++;
    }
    from = end + 1;
  }
  return { whole: wholeEntries, damaged: damagedEntries };
}

/** The generation that a journal's first line names; `null` if that is damaged. */
function headOf(line: Buffer, version: number): number | null {
  const text = version === 1 ? line.toString() : line.toString('utf8', SUM_DIGITS + 1);
  const { generation } = (tryJson(text) ?? {}) as { readonly generation?: unknown };
  if (typeof generation !== 'number') return null;
  return version === 1 || textOf(line, generation) === text ? generation : null;
}

/** What a line says; nothing if its checksum does not hold. */
function textOf(line: Buffer, generation: number): string {
  const text = line.toString('utf8', SUM_DIGITS + 1);
  return line.toString('latin1', 0, SUM_DIGITS + 1) === `${checksumOf(generation, text)} `
    ? text
    : '';
}

/** Those of version 1 have no checksum: what is damaged may still be JSON. */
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
