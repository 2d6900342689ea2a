import { isUtf8 } from 'node:buffer';
import type { ByteSource } from '../scan/byte-source.js';
import { loadBytes, type LoadedBytes } from '../scan/loaded-bytes.js';
import { isUtf8Throughout, textPieces } from './field-text.js';
import {
  PIECE_BYTES,
  fieldPieces,
  storedHeaders,
  type StoredField,
  type StoredRecord,
} from './stored-record.js';
import { isPlain, quoted } from '../../basics/safe-text.js';
import { rfc3339 } from '../../basics/timestamp.js';

/** Output encodings for record values. `auto` prints valid UTF-8 as text. */
export const VALUE_FORMS = ['auto', 'utf8', 'hex', 'base64', 'none'] as const;
export type ValueForm = (typeof VALUE_FORMS)[number];

/*
 * Each record is one line of JSON, from which its fields can be reconstructed byte for byte:
 *
 *   {"offset":5,"timestamp":1700000000000,"time":"2023-11-14T22:13:20.000Z",
 *    "key":{"encoding":"utf8","bytes":2,"data":"k1"},"value":{"encoding":"base64","bytes":1,"data":"/w=="},
 *    "headers":[{"key":{…},"value":{…}}]}
 *
 * `key` is null if the record has no key. `time` is null if RFC 3339 cannot represent the year.
 * The `utf8` encoding replaces invalid bytes and then sets `"lossy":true`. `none` omits the data.
 */

/**
 * Renders a record without a trailing newline. Large records are chunked to limit memory use.
 *
 * @param origin JSON properties that precede the record's own, each followed by a comma.
 */
export function recordJson(
  source: ByteSource,
  record: StoredRecord,
  form: ValueForm,
  origin = '',
): Iterable<string> {
  if (record.bytes > PIECE_BYTES) return largeRecordJson(source, record, form, origin);
  const bytes = loadBytes(source, record.position, record.bytes);
  const { key, value, headerCount } = record;
  const keyJson = key ? smallFieldJson(bytes, key, 'auto') : 'null';
  const headers = headerCount === 0 ? '' : headersJson(bytes, record);
  return [
    `${headJson(record, origin)}${keyJson},"value":${smallFieldJson(bytes, value, form)},"headers":[${headers}]}`,
  ];
}

function headJson({ offset, timestamp }: StoredRecord, origin: string): string {
  const time = rfc3339(timestamp);
  return `{${origin}"offset":${offset},"timestamp":${timestamp},"time":${time === null ? 'null' : `"${time}"`},"key":`;
}

function headersJson(bytes: LoadedBytes, record: StoredRecord): string {
  const headers: string[] = [];
  for (const { key, value } of storedHeaders(bytes, record)) {
    const keyJson = smallFieldJson(bytes, key, 'auto');
    headers.push(`{"key":${keyJson},"value":${smallFieldJson(bytes, value, 'auto')}}`);
  }
  return headers.join(',');
}

function smallFieldJson(
  bytes: LoadedBytes,
  { position, length }: StoredField,
  form: ValueForm,
): string {
  const head = (encoding: string): string => `{"encoding":"${encoding}","bytes":${length}`;
  if (form === 'none') return `${head('none')}}`;
  if (form === 'auto' || form === 'utf8') {
    const ascii = bytes.text('latin1', position, length);
    if (isPlain(ascii)) return `${head('utf8')},"data":"${ascii}"}`;
    const isText = isUtf8(bytes.slice(position, length));
    if (isText || form === 'utf8') {
      const text = quoted(bytes.text('utf8', position, length));
      return `${head('utf8')}${isText ? '' : ',"lossy":true'},"data":${text}}`;
    }
  }
  const encoding = form === 'hex' ? 'hex' : 'base64';
  return `${head(encoding)},"data":"${bytes.text(encoding, position, length)}"}`;
}

function* largeRecordJson(
  source: ByteSource,
  record: StoredRecord,
  form: ValueForm,
  origin: string,
): Generator<string> {
  yield headJson(record, origin);
  if (record.key) yield* fieldJson(source, record.key, 'auto');
  else yield 'null';
  yield ',"value":';
  yield* fieldJson(source, record.value, form);
  yield ',"headers":[';
  let separator = '';
  for (const { key, value } of storedHeaders(source, record)) {
    yield `${separator}{"key":`;
    yield* fieldJson(source, key, 'auto');
    yield ',"value":';
    yield* fieldJson(source, value, 'auto');
    yield '}';
    separator = ',';
  }
  yield ']}';
}

function* fieldJson(source: ByteSource, field: StoredField, form: ValueForm): Generator<string> {
  if (field.length <= PIECE_BYTES) {
    yield smallFieldJson(loadBytes(source, field.position, field.length), field, form);
    return;
  }
  const head = (encoding: string): string => `{"encoding":"${encoding}","bytes":${field.length}`;
  if (form === 'none') {
    yield `${head('none')}}`;
    return;
  }
  const isText = (form === 'auto' || form === 'utf8') && isUtf8Throughout(source, field);
  if (isText || form === 'utf8') {
    yield `${head('utf8')}${isText ? '' : ',"lossy":true'},"data":"`;
    for (const text of textPieces(source, field)) yield quoted(text).slice(1, -1);
  } else {
    const encoding = form === 'hex' ? 'hex' : 'base64';
    yield `${head(encoding)},"data":"`;
    for (const piece of fieldPieces(source, field)) {
      yield Buffer.from(piece.buffer, piece.byteOffset, piece.length).toString(encoding);
    }
  }
  yield '"}';
}
