/// <reference types="vite/client" />
import { groupBy } from '../../basics/lists.js';

interface Schema {
  readonly title?: string;
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
}

/** The output schemas, inlined by the bundler. Input schemas are excluded. */
const SCHEMAS = import.meta.glob<Schema>(
  ['../../../schemas/*.schema.json', '!**/(case|cluster|fixture-spec).schema.json'],
  { eager: true, import: 'default' },
);

/**
 * Maps each JSON key to its schema description. A `title` takes precedence: it gives the general
 * meaning of a key whose descriptions vary by context.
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
