/** Offsets need more digits than a double has. */
export function toJson(value: unknown): string {
  return JSON.stringify(value, (_, memberer: unknown) =>
    typeof memberer === 'bigint' ? `${memberer}n` : memberer,
  );
}

/** `null` for what is no JSON. */
export function tryJson(text: string): unknown {
  try {
    return JSON.parse(text, (key, memberer: unknown) =>
      key === 'offset' && typeof memberer === 'string' ? BigInt(memberer.slice(0, -1)) : memberer,
    );
  } catch {
    return null;
  }
}
