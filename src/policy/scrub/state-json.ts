/** Encodes bigints as strings, because offsets can exceed the precision of a double. */
export function toJson(value: unknown): string {
  return JSON.stringify(value, (_, member: unknown) =>
    typeof member === 'bigint' ? `${member}n` : member,
  );
}

/** Returns `null` for invalid JSON. */
export function tryJson(text: string): unknown {
  try {
    return JSON.parse(text, (key, member: unknown) =>
      key === 'offset' && typeof member === 'string' ? BigInt(member.slice(0, -1)) : member,
    );
  } catch {
    return null;
  }
}
