/* Selects the parts of a command's JSON output that a case can expect at any time and in any checkout. */
import { isObject } from '../../json/json-node.js';

/** The keys whose values depend on the time, the machine or the version of `malachi`. */
const VOLATILE_KEYS = [
  /_(at|ms|id)$/,
  /^(first_seen|last_seen|last_seen_good|oldest_check|quick_cutoff)$/,
  /^(id|sha256|fingerprint|log_stamp|host|user|version|tool_version)$/,
];

/** A time, which the ID of a run or a plan also contains. */
const TIME = /\d{4}-?\d\d-?\d\dT\d\d/;
const ABSOLUTE_PATH = /(^|[\s='"(:])\/[^\s/]/;

/** The contents of a record come from the fixture, even if they look like a path or a time. */
const RECORD_KEYS = ['key', 'value', 'headers'];

/** The expectation for a new case: the summary of the output, or without one, all of the output. */
export function firstExpectation(output: Record<string, unknown>): unknown {
  const { schema, summary } = output;
  return portableParts(isObject(summary) ? { schema, summary } : output);
}

/** Omits the keys whose values depend on the time, the directory or the machine. */
export function portableParts(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(portableParts);
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, part]) => {
      if (RECORD_KEYS.includes(key)) return [[key, part]];
      const isVolatile =
        VOLATILE_KEYS.some((pattern) => pattern.test(key)) || [key, part].some(hasVolatileText);
      return isVolatile ? [] : [[key, portableParts(part)]];
    }),
  );
}

/** A list cannot omit an element, so one volatile string makes the whole list volatile. */
function hasVolatileText(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(hasVolatileText);
  return typeof value === 'string' && (TIME.test(value) || ABSOLUTE_PATH.test(value));
}
