import { transcode } from 'node:buffer';
import { isError } from '../basics/realms.js';
import { InvalidInputError } from '../errors.js';
import { memorySource, readBytes, type ByteSource } from '../format/scan/byte-source.js';

/*
 * Normalizes input documents to UTF-8 without a byte-order mark (BOM). Documents come from curl,
 * editors and PowerShell, whose `>` writes UTF-16.
 */

/** Limit for text held in memory. The metadata of a million segments takes about 400 MB. */
export const MAX_DOCUMENT_BYTES = 500_000_000;

const UTF8_BOM = [0xef, 0xbb, 0xbf];
const UTF16_LE_BOM = [0xff, 0xfe];
const UTF16_BE_BOM = [0xfe, 0xff];
const GZIP = [0x1f, 0x8b];

/** Trailing bytes to ignore: NUL and the DOS end-of-file character. */
const PADDING = [0, 0x1a];

function beginsWith(text: Uint8Array, bytes: readonly number[]): boolean {
  return bytes.every((byte, at) => text[at] === byte);
}

/** @throws {InvalidInputError} for UTF-16 without a BOM, in which every other byte of ASCII text is zero. */
function isUtf16(name: string, front: Uint8Array): boolean {
  if (beginsWith(front, UTF16_LE_BOM) || beginsWith(front, UTF16_BE_BOM)) return true;
  const [first, second, third, fourth] = [...front.subarray(0, 4)].map((byte) => byte === 0);
  if (first !== second && first === third && second === fourth) {
    throw new InvalidInputError(
      `${name}: expected text in UTF-8, found UTF-16 without a byte-order mark: save it as UTF-8`,
    );
  }
  return false;
}

/**
 * Returns a document as UTF-8. UTF-8 input is streamed; UTF-16 is converted in memory.
 * @param name the document's name, for error messages.
 * @throws {InvalidInputError} if UTF-16 input is invalid or too large.
 */
export function textSource(name: string, source: ByteSource): ByteSource {
  const front = readBytes(source, 0, Math.min(source.size, 4));
  if (isUtf16(name, front)) return memorySource(fromUtf16(name, source));
  if (!beginsWith(front, UTF8_BOM)) return source;
  return {
    size: source.size - UTF8_BOM.length,
    readInto: (target, position) => {
      source.readInto(target, position + UTF8_BOM.length);
    },
  };
}

function fromUtf16(name: string, source: ByteSource): Uint8Array {
  if (source.size > MAX_DOCUMENT_BYTES) {
    throw new InvalidInputError(
      `${name}: expected at most ${MAX_DOCUMENT_BYTES} bytes of UTF-16, found ${source.size}: save it as UTF-8`,
      'EFBIG',
    );
  }
  // `transcode` would drop half a character in silence.
  if (source.size % 2 !== 0) throw invalidUtf16(name);
  const bytes = Buffer.alloc(source.size);
  source.readInto(bytes, 0);
  if (beginsWith(bytes, UTF16_BE_BOM)) bytes.swap16();
  try {
    return transcode(bytes.subarray(UTF16_LE_BOM.length), 'utf16le', 'utf8');
  } catch (error) {
    const isInvalid = isError(error) && 'code' in error && error.code === 'U_INVALID_CHAR_FOUND';
    throw isInvalid ? invalidUtf16(name) : error;
  }
}

function invalidUtf16(name: string): InvalidInputError {
  return new InvalidInputError(
    `${name}: expected text in UTF-16 (detected from its first bytes), found invalid bytes: save it as UTF-8`,
  );
}

/** Like `textSource` for an in-memory document. Also strips trailing padding. */
export function textBytes(name: string, bytes: Uint8Array): Uint8Array {
  const text = isUtf16(name, bytes)
    ? fromUtf16(name, memorySource(bytes))
    : bytes.subarray(beginsWith(bytes, UTF8_BOM) ? UTF8_BOM.length : 0);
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
