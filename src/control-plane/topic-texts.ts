import { isInvalidInput, orNull } from '../errors.js';
import { decodeUtf8, textBytes } from '../json/document-text.js';
import {
  CLOSE_BRACE,
  CLOSE_BRACKET,
  COMMA,
  endOfString,
  OPEN_BRACE,
  OPEN_BRACKET,
  QUOTE,
} from '../json/json-bytes.js';
import { JsonNode, nodeAt } from '../json/json-node.js';
import { parseJsonText, parsePlainJson, strayTextError } from '../json/json-text.js';

/**
 * Yields the `/topic` responses in a document. Accepts one response, an array, an object with
 * `topics`, or a concatenation of these. Array elements are parsed one at a time, because parsed
 * values need many times the memory of their text.
 * @param source the document's name, for error messages.
 * @throws {InvalidInputError} for any other input.
 */
export function topicsOf(source: string, document: Uint8Array): Generator<JsonNode, void> {
  return topicsIn({ source, text: textBytes(source, document), linesBefore: 0 });
}

/** An entire document, or one of its top-level values. */
interface Part {
  /** Name for error messages. */
  readonly source: string;
  readonly text: Uint8Array;
  /** Number of lines that precede `text` in the document. */
  readonly linesBefore: number;
}

function* topicsIn(part: Part): Generator<JsonNode, void> {
  const { source, text } = part;
  const list = splitList(text);
  if (list) {
    for (const [at, [start, end]] of list.spans.entries()) {
      const value = parsePart(part, start, end);
      yield nodeAt(value, source, [...(list.isObject ? ['topics'] : []), at]);
    }
    return;
  }
  const wholeText = decodeUtf8(source, text, part.linesBefore);
  let value = parsePlainJson(wholeText);
  if (value === undefined) {
    const { values, rest } = valuesOf(part);
    if (values.length > 1) {
      for (const one of values) yield* topicsIn(one);
      if (rest) throw strayTextError(source, Buffer.from(rest.text).toString(), rest.linesBefore);
      return;
    }
    value = parseJsonText(source, wholeText, () => part.linesBefore);
  }
  const root = new JsonNode(value, source, null, '');
  // Recognize the document's form despite a misspelled key, so that the error names that key.
  const isTopic = !root.has('topics') && (root.has('name') || root.keysLike('ranges').length > 0);
  if (isTopic) {
    yield root;
  } else if (root.isArray() || root.keysLike('topics').length > 0) {
    const topics = root.isArray() ? root : root.field('topics');
    yield* topics.elements('an array of /topic responses');
  } else {
    root.rejectMissingKeys('the snapshot', ['name', 'ranges']);
    throw root.error(
      'a /topic response (an object with "name" and "ranges"), an array of them, or {"topics": […]}',
    );
  }
}

function parsePart({ source, text, linesBefore }: Part, start: number, end: number): unknown {
  const part = text.subarray(start, end);
  // Counting lines is slow, so do it only for an error.
  const lines = (): number => linesBefore + countLines(text, 0, start);
  const decoded =
    orNull(() => decodeUtf8(source, part), isInvalidInput) ?? decodeUtf8(source, part, lines());
  return parseJsonText(source, decoded, lines);
}

/**
 * Splits concatenated JSON values, as produced by curl with several URLs or by joining files
 * (possibly with byte-order marks). `rest` starts at the first text that is no object or array.
 */
function valuesOf({ source, text, linesBefore }: Part): { values: Part[]; rest: Part | null } {
  const values: Part[] = [];
  let lines = linesBefore;
  let from = 0;
  for (let at = skip(BETWEEN, text, 0); at < text.length; at = skip(BETWEEN, text, from)) {
    lines += countLines(text, from, at);
    if (text[at] !== OPEN_BRACE && text[at] !== OPEN_BRACKET)
      return { values, rest: { source, text: text.subarray(at), linesBefore: lines } };
    from = endOfValue(text, at);
    const name = `${source}, line ${lines + 1}`;
    values.push({ source: name, text: text.subarray(at, from), linesBefore: lines });
    lines += countLines(text, at, from);
  }
  return { values, rest: null };
}

const NEWLINE = 0x0a;

function countLines(text: Uint8Array, start: number, end: number): number {
  let lines = 0;
  for (let at = text.indexOf(NEWLINE, start); at >= 0 && at < end; lines++) {
    at = text.indexOf(NEWLINE, at + 1);
  }
  return lines;
}

interface SplitList {
  readonly isObject: boolean;
  /** The half-open byte range of each element. */
  readonly spans: readonly (readonly [number, number])[];
}

const SPACES = [0x20, 0x0a, 0x0d, 0x09];
/** Matches the text before the first element. */
const FRONT = /^\s*(\{\s*"topics"\s*:\s*)?\[\s*$/;
const FRONT_BYTES = 64;

/** Locates the objects in `[…]` or `{"topics": […]}`. Returns `null` for any other shape. */
function splitList(text: Uint8Array): SplitList | null {
  const start = text.subarray(0, FRONT_BYTES).indexOf(OPEN_BRACE, 1);
  const front = FRONT.exec(Buffer.from(text.subarray(0, Math.max(0, start))).toString('latin1'));
  if (!front) return null;
  const isObject = front[1] !== undefined;
  const spans: [number, number][] = [];
  let at = start;
  let isNext = true;
  while (isNext && text[at] === OPEN_BRACE) {
    const end = endOfValue(text, at);
    spans.push([at, end]);
    at = skip(SPACES, text, end);
    isNext = text[at] === COMMA;
    if (isNext) at = skip(SPACES, text, at + 1);
  }
  for (const closing of isObject ? [CLOSE_BRACKET, CLOSE_BRACE] : [CLOSE_BRACKET]) {
    if (isNext || text[at] !== closing) return null;
    at = skip(SPACES, text, at + 1);
  }
  return at === text.length ? { isObject, spans } : null;
}

/** White space, zeros and byte-order marks. */
const BETWEEN = [...SPACES, 0, 0xef, 0xbb, 0xbf];

function skip(bytes: readonly number[], text: Uint8Array, from: number): number {
  let at = from;
  while (bytes.includes(text[at] ?? QUOTE)) at++;
  return at;
}

/** Returns the end of the object or array at `start`, or `text.length` if it is unterminated. */
function endOfValue(text: Uint8Array, start: number): number {
  let depth = 0;
  for (let at = start; at < text.length; at++) {
    const byte = text[at];
    if (byte === QUOTE) at = endOfString(text, at + 1);
    else if (byte === OPEN_BRACE || byte === OPEN_BRACKET) depth++;
    else if ((byte === CLOSE_BRACE || byte === CLOSE_BRACKET) && --depth === 0) return at + 1;
  }
  return text.length;
}
