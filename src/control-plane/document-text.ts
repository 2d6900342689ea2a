import { isError } from '../basics/realms.js';
import { InvalidInputError } from '../errors.js';
import { memorySource, readBytes, type ByteSource } from '../format/scan/byte-source.js';
import { ByteList } from './byte-list.js';

/*
 * Normalizes input documents to UTF-8 without a byte-order mark (BOM). Documents come from curl,
 * editors and PowerShell, whose `>` writes UTF-16.
 */

/** Limit for text held in memory. The metadata of a million segments takes about 400 MB. */
export const MAX_DOCUMENT_BYTES = 500_000_000;

interface Encoding {
  readonly name: 'utf-8' | 'utf-16le' | 'utf-16be';
  /** Length of the BOM. */
  readonly markBytes: number;
}

/** Prefixes that identify an encoding: a BOM, or an opening bracket next to a zero byte. */
const ENCODING_PREFIXES: readonly (readonly [readonly number[], Encoding])[] = [
  [[0xef, 0xbb, 0xbf], { name: 'utf-8', markBytes: 3 }],
  [[0xff, 0xfe], { name: 'utf-16le', markBytes: 2 }],
  [[0xfe, 0xff], { name: 'utf-16be', markBytes: 2 }],
  [[0x7b, 0], { name: 'utf-16le', markBytes: 0 }],
  [[0x5b, 0], { name: 'utf-16le', markBytes: 0 }],
  [[0, 0x7b], { name: 'utf-16be', markBytes: 0 }],
  [[0, 0x5b], { name: 'utf-16be', markBytes: 0 }],
];
const PLAIN: Encoding = { name: 'utf-8', markBytes: 0 };
const GZIP = [0x1f, 0x8b];

/** Trailing bytes to ignore: NUL and the DOS end-of-file character. */
const PADDING = [0, 0x1a];
const PIECE_BYTES = 1024 * 1024;

function encodingOf(front: Uint8Array): Encoding {
  return ENCODING_PREFIXES.find(([bytes]) => beginsWith(front, bytes))?.[1] ?? PLAIN;
}

function beginsWith(text: Uint8Array, bytes: readonly number[]): boolean {
  return bytes.every((byte, at) => text[at] === byte);
}

/**
 * Detects a document's encoding and returns it as UTF-8. UTF-8 input is streamed; UTF-16 is
 * converted in memory.
 * @param name the document's name, for error messages.
 * @throws {InvalidInputError} if UTF-16 input is invalid or too large.
 */
export function textSource(name: string, source: ByteSource): ByteSource {
  const encoding = encodingOf(readBytes(source, 0, Math.min(source.size, 4)));
  if (encoding.name !== 'utf-8') return memorySource(toUtf8(name, source, encoding));
  if (encoding.markBytes === 0) return source;
  return {
    size: source.size - encoding.markBytes,
    readInto: (target, position) => {
      source.readInto(target, position + encoding.markBytes);
    },
  };
}

function toUtf8(name: string, source: ByteSource, encoding: Encoding): Uint8Array {
  if (source.size > MAX_DOCUMENT_BYTES) {
    throw new InvalidInputError(
      `${name}: expected at most ${MAX_DOCUMENT_BYTES} bytes of UTF-16, found ${source.size}: save it as UTF-8`,
      'EFBIG',
    );
  }
  const decoder = new TextDecoder(encoding.name, { fatal: true });
  const text = new ByteList();
  try {
    for (let at = encoding.markBytes; at < source.size; at += PIECE_BYTES) {
      const piece = readBytes(source, at, Math.min(PIECE_BYTES, source.size - at));
      text.append(Buffer.from(decoder.decode(piece, { stream: true })));
    }
    text.append(Buffer.from(decoder.decode()));
  } catch (error) {
    if (!isError(error, 'TypeError')) throw error;
    throw new InvalidInputError(
      `${name}: expected text in UTF-16 (detected from its first bytes), found invalid bytes: save it as UTF-8`,
    );
  }
  return text.bytes;
}

/** Like `textSource` for an in-memory document. Also strips trailing padding. */
export function textBytes(name: string, bytes: Uint8Array): Uint8Array {
  const encoding = encodingOf(bytes);
  const text =
    encoding.name === 'utf-8'
      ? bytes.subarray(encoding.markBytes)
      : toUtf8(name, memorySource(bytes), encoding);
  let { length } = text;
  while (length > 0 && PADDING.includes(text[length - 1] ?? 1)) length--;
  return text.subarray(0, length);
}

const utf8 = new TextDecoder('utf-8', { fatal: true });

/** Decodes a user-supplied document. @throws {InvalidInputError} if its encoding is invalid. */
export function documentText(name: string, bytes: Uint8Array): string {
  return decodeUtf8(name, textBytes(name, bytes));
}

/**
 * Decodes all or part of a document.
 * @param linesBefore number of lines that precede `bytes` in the document.
 * @throws {InvalidInputError} with the line number if the bytes are not valid UTF-8.
 */
export function decodeUtf8(name: string, bytes: Uint8Array, linesBefore = 0): string {
  try {
    return utf8.decode(bytes);
  } catch (error) {
    if (!isError(error, 'TypeError')) throw error;
    if (beginsWith(bytes, GZIP)) {
      throw new InvalidInputError(
        `${name}: expected text, found a compressed file: gunzip it first`,
      );
    }
    const lines = Buffer.from(bytes)
      .toString('utf8')
      .replace(/\ufffd.*/s, '');
    const line = linesBefore + lines.split('\n').length;
    throw new InvalidInputError(
      `${name}: expected text in UTF-8, found invalid bytes on line ${line}: save it as UTF-8`,
    );
  }
}
