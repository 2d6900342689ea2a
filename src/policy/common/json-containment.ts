import { isObject } from '../../control-plane/json-node.js';
import { LosslessNumber } from 'lossless-json';

/** One place where a document does not hold what was expected of it. */
export interface Difference {
  /** JSON pointer into the document that was found. */
  readonly pointer: string;
  readonly expected: unknown;
  /** `undefined` where there is nothing. */
  readonly found: unknown;
}

/**
 * Where `document` does not contain `pattern`, in the order of `pattern`. An object contains another if it
 * has its keys and their values contain the other's; an array if it has as many elements and each contains
 * the other's; all else if it is equal. Integers are compared with all their digits.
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
        `${pointer}/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`,
      ),
    );
  }
  return scalarText(pattern) === scalarText(document)
    ? []
    : [{ pointer, expected: pattern, found: document }];
}

/** The same text for equal values only; numbers are a type of their own, whatever holds them. */
function scalarText(value: unknown): string | null {
  if (typeof value === 'number' || typeof value === 'bigint') return `number ${value}`;
  if (value instanceof LosslessNumber) return `number ${value.value}`;
  if (typeof value === 'string') return `string ${value}`;
  if (value === null || typeof value === 'boolean') return `literal ${value}`;
  return null;
}
