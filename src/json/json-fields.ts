import type { JsonNode } from './json-node.js';

/** Parses an integer within an inclusive range. */
export function numberIn(node: JsonNode, least: number, most: number): number {
  const { value } = node;
  const isNumber = typeof value === 'number' || typeof value === 'bigint';
  if (!isNumber || value < least || value > most || !Number.isSafeInteger(Number(value))) {
    throw node.error(`a whole number from ${least} to ${most}`);
  }
  return Number(value);
}

export function oneOf<T extends string>(node: JsonNode, words: readonly T[]): T {
  const match = words.find((word) => word === node.value);
  if (match === undefined) throw node.error(`one of ${words.join(', ')}`);
  return match;
}

/** Parses a field with `read`, or returns `otherwise` if the field is absent. */
export function optional<T, U>(
  node: JsonNode,
  name: string,
  read: (field: JsonNode) => T,
  otherwise: U,
): T | U {
  return node.has(name) ? read(node.field(name)) : otherwise;
}
