import { InvalidInputError } from '../errors.js';
import { memorySource, readBytes, type ByteSource } from '../format/scan/byte-source.js';
import { ByteList } from './byte-list.js';

/*
 * Documents come from curl, from editors, and through PowerShell, whose `>` writes UTF-16. Here their bytes become text:
 * whoever reads a document sees UTF-8 without a byte-order mark.
 */

/** Limit for text held in memory. The metadata of a million segments takes about 400 MB. */
export const MAX_DOCUMENT_BYTES = 500_000_000;

interface Encoding {
  readonly name: 'utf-8' | 'utf-16le' | 'utf-16be';
  /** Bytes of its mark. */
  readonly markBytes: number;
}

/** What a text can begin with that tells its encoding: a mark, or the zeros around the first bracket. */
const FRONTS: readonly (readonly [readonly number[], Encoding])[] = [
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

/** Zeros, and the end that DOS writes behind a text. */
const PADDING = [0, 0x1a];
const PIECE_BYTES = 1024 * 1024;

function encodingOf(front: Uint8Array): Encoding {
  return FRONTS.find(([bytes]) => beginsWith(front, bytes))?.[1] ?? PLAIN;
}

function beginsWith(text: Uint8Array, bytes: readonly number[]): boolean {
  return bytes.every((byte, at) => text[at] === byte);
}

/**
 * The bytes of a document in UTF-8, whatever its first ones say it is written in. One in UTF-8 is read where it is, any
 * other is held in memory.
 *
 * @param name the document's name, which starts every message about it.
 * @throws {InvalidInputError} if it is not written as it says.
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
    if (!(error instanceof TypeError)) throw error;
    throw new InvalidInputError(
      `${name}: expected text in UTF-16, as its first bytes say, found other bytes: save it as UTF-8`,
    );
  }
  return text.bytes;
}

/** The same for a document in memory, without what pads its end. */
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

/** The text of a document that a user named. @throws {InvalidInputError} if it is in no encoding that it tells. */
export function documentText(name: string, bytes: Uint8Array): string {
  return decodeUtf8(name, textBytes(name, bytes));
}

/**
 * The text of a part of a document.
 *
 * @param linesBefore in front of it.
 * @throws {InvalidInputError} if it is no UTF-8, with the line.
 */
export function decodeUtf8(name: string, bytes: Uint8Array, linesBefore = 0): string {
  try {
    return utf8.decode(bytes);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    if (beginsWith(bytes, GZIP)) {
      throw new InvalidInputError(`${name}: expected text, found a packed file: gunzip it first`);
    }
    const lines = Buffer.from(bytes)
      .toString('utf8')
      .replace(/\ufffd.*/s, '');
    const line = linesBefore + lines.split('\n').length;
    throw new InvalidInputError(
      `${name}: expected text in UTF-8, found other bytes on line ${line}: save it as UTF-8`,
    );
  }
}
