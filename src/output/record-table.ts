import { parse, stringify } from 'lossless-json';
import type { ByteSource } from '../format/scan/byte-source.js';
import { loadBytes } from '../format/scan/loaded-bytes.js';
import {
  storedHeaders,
  type StoredField,
  type StoredRecord,
} from '../format/frame/stored-record.js';
import { safeText } from '../basics/safe-text.js';
import type { Style } from './style.js';
import { rfc3339 } from '../basics/timestamp.js';
import { count } from './words.js';
import type { ValueForm } from '../format/frame/record-json.js';
import { STAMP_HEADER } from '../format/sidecar/expiry-stamps.js';

/** Longer fields are shown as a prefix of this size, followed by their full length. */
const SHOWN_BYTES = 4096;
const SHOWN_HEADERS = 8;
const OFFSET_WIDTH = 10;
const TIME_WIDTH = 24;
/** Maximum key width on a terminal. Longer keys are abbreviated. */
const KEY_WIDTH = 16;

const PRINTABLE = /^[ -~]*$/;

/** Column widths that vary between dumps. */
export interface RecordColumns {
  readonly offset: number;
  readonly key: number;
}

/**
 * Sizes the columns from the first record, assuming that the others are similar. On a terminal, the
 * key column is only as wide as the first key, so a longer key shifts its value to the right.
 */
export function recordColumns(
  source: ByteSource,
  { offset, key }: StoredRecord,
  style: Style,
): RecordColumns {
  const isTerminal = style.columns !== Infinity;
  return {
    offset: Math.max(OFFSET_WIDTH, offset.toString().length),
    key: isTerminal ? Math.max('KEY'.length, keyText(source, key, style).length) : KEY_WIDTH,
  };
}

export function recordTableHead(columns: RecordColumns, style: Style): string {
  const head = `${'OFFSET'.padStart(columns.offset)}  ${'TIMESTAMP'.padEnd(TIME_WIDTH)}  ${'KEY'.padEnd(columns.key)}  VALUE`;
  return `${style.chalk.dim(head)}\n`;
}

/** One line for a record: offset, time, key (`-` for none), value, and headers in brackets. */
export function recordLine(
  source: ByteSource,
  record: StoredRecord,
  form: ValueForm,
  widths: RecordColumns,
  style: Style,
): string {
  const { offset, timestamp, key, value } = record;
  const time = rfc3339(timestamp) ?? timestamp.toString();
  const columns = [
    offset.toString().padStart(widths.offset),
    time.padEnd(TIME_WIDTH),
    keyText(source, key, style).padEnd(widths.key),
  ].join('  ');
  const availableWidth = style.columns - columns.length - 2;
  const shownValue = fieldText(source, value, form, availableWidth, style);
  const headers = headerText(source, record, style);
  return `${`${columns}  ${shownValue}${headers && `  ${style.chalk.dim(headers)}`}`.trimEnd()}\n`;
}

function keyText(source: ByteSource, key: StoredField | null, style: Style): string {
  return key ? fieldText(source, key, 'auto', KEY_WIDTH, style) : '-';
}

function headerText(source: ByteSource, record: StoredRecord, style: Style): string {
  if (record.headerCount === 0) return '';
  const textOf = (field: StoredField): string => fieldText(source, field, 'auto', 40, style);
  const headers: string[] = [];
  let last = null;
  for (const header of storedHeaders(source, record)) {
    if (headers.length < SHOWN_HEADERS)
      headers.push(`${textOf(header.key)}=${textOf(header.value)}`);
    else last = header;
  }
  if (last) {
    headers.push(`… ${count(record.headerCount, 'header')}`);
    // The server appends the expiry stamp as the last header, where a long list would hide it.
    if (textOf(last.key) === STAMP_HEADER) headers.push(`${STAMP_HEADER}=${textOf(last.value)}`);
  }
  return `[${headers.join(' ')}]`;
}

/** Formats a field as one escaped line. On a terminal, truncates it to `width` columns. */
function fieldText(
  source: ByteSource,
  field: StoredField,
  form: ValueForm,
  width: number,
  style: Style,
): string {
  const { position, length } = field;
  if (form === 'none') return count(length, 'byte');
  if (length === 0) return '""';
  const shownBytes = Math.min(length, SHOWN_BYTES);
  const prefix = loadBytes(source, position, shownBytes).slice(position, shownBytes);
  const text = shownText(prefix, prefix.length < length, form);
  const availableWidth = style.columns === Infinity ? Infinity : Math.max(8, width);
  if (prefix.length === length && text.length <= availableWidth) return text;
  const note = `… (${count(length, 'byte')})`;
  return `${truncateText(text, availableWidth === Infinity ? text.length : Math.max(1, availableWidth - note.length))}${note}`;
}

function shownText(prefix: Buffer, isTruncated: boolean, form: ValueForm): string {
  if (form === 'hex' || form === 'base64') return prefix.toString(form);
  const ascii = prefix.toString('latin1');
  if (PRINTABLE.test(ascii)) return ascii;
  const text = decode(prefix, isTruncated, form === 'utf8');
  if (text === null) return `0x${prefix.toString('hex')}`;
  return safeText(isTruncated ? text : compactJson(text));
}

/** Decodes a field prefix. Unless forced, returns `null` for invalid UTF-8 or binary data. */
function decode(prefix: Buffer, isTruncated: boolean, isForced: boolean): string | null {
  try {
    const decoder = new TextDecoder('utf-8', { fatal: !isForced, ignoreBOM: true });
    // The prefix may end inside a character. Streaming mode drops the incomplete bytes.
    const text = decoder.decode(prefix, { stream: isTruncated });
    return isForced || !hasControls(text) ? text : null;
  } catch {
    return null;
  }
}

function hasControls(text: string): boolean {
  return /[\u0000-\u0008\u000b\u000c\u000e-\u001a\u001c-\u001f]/.test(text);
}

/** Collapses multi-line JSON to one line without losing numeric precision. */
function compactJson(text: string): string {
  if (!/^\s*[[{]/.test(text) || !text.includes('\n')) return text;
  try {
    return stringify(parse(text)) ?? text;
  } catch {
    return text;
  }
}

/** Truncates text without splitting a surrogate pair. */
function truncateText(text: string, width: number): string {
  const prefix = text.slice(0, width);
  return /[\ud800-\udbff]$/.test(prefix) ? prefix.slice(0, -1) : prefix;
}
