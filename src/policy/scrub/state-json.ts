/** Offsets need more digits than a double has. */
export function toJson(value: unknown): string {
  return JSON.stringify(value, (_, member: unknown) =>
    typeof member === 'bigint' ? `${member}n` : member,
  );
}

/** `null` for what is no JSON. */
export function tryJson(text: string): unknown {
  try {
    return JSON.parse(text, (key, member: unknown) =>
      key === 'offset' && typeof member === 'string' ? BigInt(member.slice(0, -1)) : member,
    );
  } catch {
    return null;
  }
}
