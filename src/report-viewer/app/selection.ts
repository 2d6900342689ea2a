/** The selection in the URL fragment: `#segment` or `#segment/node`, percent-encoded. */
export interface SegmentSelection {
  readonly segment: string;
  readonly node: string | null;
}

export function parseSelection(hash: string): SegmentSelection | null {
  const [segment, node] = hash.slice(1).split('/').map(decoded);
  return segment ? { segment, node: node ?? null } : null;
}

export function selectionHash({ segment, node }: SegmentSelection): string {
  const path = node === null ? [segment] : [segment, node];
  return `#${path.map(encodeURIComponent).join('/')}`;
}

/** Returns the text unchanged if its percent-encoding is invalid. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
