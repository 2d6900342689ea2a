import type { RaftTopic } from './topics.js';

/** Serializes a topic as it appears in a metadata file: snake_case keys and exact integers. */
export function topicJson(
  topic: RaftTopic & { readonly incomplete?: true; readonly fromMinority?: true },
): string {
  return serialize(topic);
}

function serialize(value: unknown): string {
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(serialize).join()}]`;
  const fields = Object.entries(value).map(
    ([key, field]) => `"${key.replace(/[A-Z]/g, '_$&').toLowerCase()}":${serialize(field)}`,
  );
  return `{${fields.join()}}`;
}
