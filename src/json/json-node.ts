import { LosslessNumber } from 'lossless-json';
import { sentenceList } from '../basics/counting.js';
import { itemAt } from '../basics/lists.js';
import { MAX_U64 } from '../basics/bigints.js';
import { similarNames } from '../basics/nearest.js';
import { maskCredentials } from '../basics/urls.js';
import { InvalidInputError } from '../errors.js';
import { decimalValueOf } from './json-number.js';
import { DuplicateKey, parseJsonText } from './json-text.js';

const SHOWN_CHARACTERS = 60;

/**
 * Parses a JSON document without losing integer precision.
 * @param source the document's name, for error messages.
 * @throws {InvalidInputError} with the location of a syntax error.
 */
export function parseJson(source: string, text: string): JsonNode {
  return new JsonNode(parseJsonText(source, text), source, null, '');
}

/** Small values are frequent and every bigint is a heap object, so share the instances. */
const SMALL = Array.from({ length: 4096 }, (_, value) => BigInt(value));

function toBigInt(value: number): bigint {
  return SMALL[value] ?? BigInt(value);
}

/**
 * Accepts `30.0` and `3e1` for 30. From 2^53 on, the tool that wrote such a spelling has probably rounded the number,
 * and a rounded offset would select other records.
 */
function integerOf(value: unknown): bigint | null {
  if (typeof value === 'number') return toBigInt(value);
  if (typeof value === 'bigint') return value;
  const decimal = value instanceof LosslessNumber ? decimalValueOf(value.value) : null;
  if (!decimal || decimal.hasFraction) return null;
  return decimal.whole <= Number.MAX_SAFE_INTEGER ? decimal.whole : null;
}

/** The location of a value. Does not reference the parsed document, so it is cheap to retain. */
export class JsonLocation {
  readonly #source: string;
  readonly #parent: JsonLocation | null;
  readonly #key: string | number;

  constructor(source: string, parent: JsonLocation | null, key: string | number) {
    this.#source = source;
    this.#parent = parent;
    this.#key = key;
  }

  /** Returns the document name and the JSON pointer, or only the name for the root value. */
  toString(): string {
    const pointer = this.#pointer();
    return pointer === '' ? this.#source : `${this.#source}: ${pointer}`;
  }

  #pointer(): string {
    if (!this.#parent) return '';
    const step = String(this.#key).replaceAll('~', '~0').replaceAll('/', '~1');
    return `${this.#parent.#pointer()}/${step}`;
  }
}

/** A parsed value with its JSON pointer, for validation with precise error messages. */
export class JsonNode {
  /** `undefined` if the document has no such value. */
  readonly value: unknown;
  readonly #source: string;
  readonly #parent: JsonNode | null;
  readonly #key: string | number;
  #location: JsonLocation | null = null;

  constructor(value: unknown, source: string, parent: JsonNode | null, key: string | number) {
    this.value = value;
    this.#source = source;
    this.#parent = parent;
    this.#key = key;
  }

  get placed(): JsonLocation {
    this.#location ??= new JsonLocation(this.#source, this.#parent?.placed ?? null, this.#key);
    return this.#location;
  }

  /** The value's location, formatted for error messages. */
  get place(): string {
    return this.placed.toString();
  }

  /** Builds a "LOCATION: expected X, found Y" error. For a missing key, lists similar keys. */
  error(expectation: string, finding: string = this.#describe()): InvalidInputError {
    return new InvalidInputError(`${this.place}: expected ${expectation}, found ${finding}`);
  }

  #describe(): string {
    if (this.value !== undefined) return describe(this.value);
    return this.#parent ? `nothing${this.#parent.#spellingHint(String(this.#key))}` : 'nothing';
  }

  #spellingHint(name: string): string {
    const similar = this.keysLike(name);
    if (similar.length === 0) return '';
    return ` (is ${similar.map(describe).join(' or ')} a misspelling of "${name}"?)`;
  }

  /**
   * Reports several missing keys in one error. The error for a single key comes from reading it, and gives its type.
   *
   * @param subject such as "the segment".
   */
  rejectMissingKeys(subject: string, names: readonly string[]): void {
    const missing = names.filter((name) => !this.has(name));
    if (missing.length < 2 || !isObject(this.value)) return;
    const keys = missing.map((name) => `"${name}"${this.#spellingHint(name)}`);
    throw new InvalidInputError(`${this.place}: ${subject} lacks ${sentenceList(keys)}`);
  }

  /** The keys of an object; empty for any other value. */
  keys(): string[] {
    return isObject(this.value) ? Object.keys(this.value) : [];
  }

  /** The keys that equal or resemble `name`. */
  keysLike(name: string): string[] {
    return similarNames(name, this.keys());
  }

  /**
   * Rejects unknown keys, so that a misspelled key is not silently ignored. The root of a document
   * may also have `$schema`, which editors use.
   */
  onlyKeys(names: readonly string[], expectation = 'an object'): void {
    for (const key of this.object(expectation).keys()) {
      if (names.includes(key) || (key === '$schema' && !this.#parent)) continue;
      throw this.field(key).error(`one of the keys ${names.join(', ')}`, 'an unknown key');
    }
  }

  isArray(): boolean {
    return Array.isArray(this.value);
  }

  /** Whether this is an object with the given own property. */
  has(name: string): boolean {
    return isObject(this.value) && Object.hasOwn(this.value, name);
  }

  /** Validates an optional comment. A comment may be empty or repeat, because its text is never used. */
  comment(name: string): void {
    const isRepeated = isObject(this.value) && this.value[name] instanceof DuplicateKey;
    if (!this.has(name) || isRepeated) return;
    const field = this.field(name);
    if (typeof field.value !== 'string') throw field.error('a string');
  }

  /**
   * Returns a child node. Its value is `undefined` if the key is missing.
   * @throws {InvalidInputError} if the key repeats with different values.
   */
  field(name: string): JsonNode {
    const value = isObject(this.value) && this.has(name) ? this.value[name] : undefined;
    if (value instanceof DuplicateKey) throw value.error();
    return new JsonNode(value, this.#source, this, name);
  }

  object(expectation: string): this {
    if (!isObject(this.value)) throw this.error(expectation);
    return this;
  }

  *elements(expectation: string): Generator<JsonNode> {
    if (!Array.isArray(this.value)) throw this.error(expectation);
    for (let index = 0; index < this.value.length; index += 1) {
      yield new JsonNode(this.value[index], this.#source, this, index);
    }
  }

  isZero(): boolean {
    return integerOf(this.value) === 0n;
  }

  /** A whole number from 0 to 2^64 - 1. */
  u64(expectation = 'a whole number of 0 or more'): bigint {
    const value = integerOf(this.value);
    if (value === null || value < 0n) throw this.error(expectation);
    if (value > MAX_U64) throw this.error(`a number of at most ${MAX_U64}`);
    return value;
  }

  text(expectation: string): string {
    if (typeof this.value !== 'string' || this.value === '') throw this.error(expectation);
    return this.value;
  }

  boolean(): boolean {
    if (typeof this.value !== 'boolean') throw this.error('true or false');
    return this.value;
  }

  /** Returns `null` for JSON null, otherwise the result of `read`. */
  nullable<T>(read: (node: this) => T): T | null {
    return this.value === null ? null : read(this);
  }
}

/** Wraps a separately parsed value with its location in the enclosing document. */
export function nodeAt(
  value: unknown,
  source: string,
  keys: readonly (string | number)[],
): JsonNode {
  let parent = new JsonNode(null, source, null, '');
  for (const key of keys.slice(0, -1)) parent = new JsonNode(null, source, parent, key);
  return new JsonNode(value, source, parent, itemAt(keys, keys.length - 1));
}

/** Whether a parsed value is a JSON object, as opposed to an array, a number or a `DuplicateKey`. */
export function isObject(value: unknown): value is Record<string, unknown> {
  return (
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    !(value instanceof LosslessNumber || value instanceof DuplicateKey)
  );
}

function describe(value: unknown): string {
  if (Array.isArray(value)) return value.length === 0 ? 'an empty array' : 'an array';
  if (isObject(value)) return 'an object';
  if (value instanceof LosslessNumber) return shorten(value.value);
  if (typeof value === 'string') return shorten(JSON.stringify(maskCredentials(value)));
  return shorten(typeof value === 'bigint' ? value.toString() : JSON.stringify(value));
}

function shorten(text: string): string {
  return text.length <= SHOWN_CHARACTERS ? text : `${text.slice(0, SHOWN_CHARACTERS)}…`;
}
