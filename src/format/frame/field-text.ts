import type { ByteSource } from '../scan/byte-source.js';
import { fieldPieces, type StoredField } from './stored-record.js';

/** Validates a field of any size as UTF-8, in bounded memory. */
export function isUtf8Throughout(source: ByteSource, field: StoredField): boolean {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  try {
    for (const piece of fieldPieces(source, field)) decoder.decode(piece, { stream: true });
    decoder.decode();
    return true;
  } catch {
    return false;
  }
}

/** Decodes a field in chunks without splitting characters. Invalid bytes become U+FFFD. */
export function* textPieces(source: ByteSource, field: StoredField): Generator<string> {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  for (const piece of fieldPieces(source, field)) yield decoder.decode(piece, { stream: true });
  yield decoder.decode();
}
