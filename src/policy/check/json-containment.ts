import { isObject } from '../../json/json-node.js';
import { LosslessNumber } from 'lossless-json';

/** A mismatch between a document and the expected pattern. */
export interface Difference {
  /** JSON pointer into the actual document. */
  readonly pointer: string;
  readonly expected: unknown;
  /** `undefined` if the value is absent. */
  readonly found: unknown;
}

/**
 * Lists the places where `document` does not match `pattern`, in pattern order. Objects may have
 * extra keys, arrays must have equal lengths, and scalars must be equal. Integers are compared at
 * full precision.
 */
export function missingFrom(pattern: unknown, document: unknown, pointer = ''): Difference[] {
  if (Array.isArray(pattern)) {
    if (!Array.isArray(document) || document.length !== pattern.length) {
      return [{ pointer, expected: pattern, found: document }];
    }
    return pattern.flatMap((element, at) => missingFrom(element, document[at], `${pointer}/${at}`));
  }
  if (isObject(pattern)) {
    if (!isObject(document)) return [{ pointer, expected: pattern, found: document }];
    return Object.entries(pattern).flatMap(([key, value]) =>
      missingFrom(
        value,
        Object.hasOwn(document, key) ? document[key] : undefined,
        childPointer(pointer, key),
      ),
    );
  }
  return scalarText(pattern) === scalarText(document)
    ? []
    : [{ pointer, expected: pattern, found: document }];
}

export function childPointer(pointer: string, key: string): string {
  return `${pointer}/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`;
}

/** A comparison key for a scalar. All numeric representations count as one type. */
function scalarText(value: unknown): string | null {
  if (typeof value === 'number' || typeof value === 'bigint') return `number ${value}`;
  if (value instanceof LosslessNumber) return `number ${value.value}`;
  if (typeof value === 'string') return `string ${value}`;
  if (value === null || typeof value === 'boolean') return `literal ${value}`;
  return null;
}
