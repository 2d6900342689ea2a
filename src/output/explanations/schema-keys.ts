/// <reference types="vite/client" />
import { groupBy } from '../../basics/lists.js';

interface Schema {
  readonly title?: string;
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
}

/** Of all answers, put here by the bundler; those that are left out describe what is given to the toolkit. */
const SCHEMAS = import.meta.glob<Schema>(
  ['../../../schemas/*.schema.json', '!**/(case|cluster|fixture-spec).schema.json'],
  { eager: true, import: 'default' },
);

/**
 * What the keys of JSON answers mean, as their schemas describe them. Of a key that stands in many places, where each
 * description holds for its place alone, one `title` says what they have in common.
 */
export function keyMeanings(): Map<string, string> {
  const meanings = new Map<string, string>();
  for (const [key, places] of groupBy(propertiesIn(SCHEMAS), ([name]) => name)) {
    const titles = places.flatMap(([, { title }]) => title ?? []);
    const descriptions = places.flatMap(([, { description }]) => description ?? []);
    const texts = new Set(titles.length > 0 ? titles : descriptions);
    if (texts.size > 0) meanings.set(key, [...texts].join(' Elsewhere: '));
  }
  return meanings;
}

function propertiesIn(part: unknown): [key: string, schema: Schema][] {
  if (typeof part !== 'object' || part === null) return [];
  const { properties = {} } = part as Schema;
  return [...Object.entries(properties), ...Object.values(part).flatMap(propertiesIn)];
}
