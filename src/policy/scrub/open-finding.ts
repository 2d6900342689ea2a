import type { ScrubFinding } from '../segment/findings/sealed-facts.js';

/** An unresolved finding. Times are epoch milliseconds. */
export interface OpenFinding extends ScrubFinding {
  readonly node: string;
  /** Relative to the node's log directory. */
  readonly path: string;
  readonly segment: string;
  readonly firstSeen: number;
  readonly lastSeen: number;
  /** When the file last passed a check; `null` if it never did. */
  readonly lastSeenGood: number | null;
}

/** Compares the kind and location of two findings, ignoring their wording. */
export function isSameFinding(a: ScrubFinding, b: ScrubFinding): boolean {
  return a.kind === b.kind && a.position === b.position && a.offset === b.offset;
}

/** Converts a check's findings to open findings, preserving `firstSeen` of known ones. */
export function keepOpen(
  file: Pick<OpenFinding, 'node' | 'path' | 'segment' | 'lastSeenGood'>,
  findings: readonly ScrubFinding[],
  formerFindings: readonly OpenFinding[],
  nowMs: number,
): OpenFinding[] {
  return findings.map((finding) => {
    const twin = formerFindings.find((one) => isSameFinding(one, finding));
    return {
      ...file,
      ...finding,
      lastSeenGood: file.lastSeenGood ?? twin?.lastSeenGood ?? null,
      firstSeen: twin?.firstSeen ?? nowMs,
      lastSeen: nowMs,
    };
  });
}

/** Merges two entries for the same finding. */
export function mergeFindings(a: OpenFinding, b: OpenFinding): OpenFinding {
  const [earlier, later] = a.lastSeen <= b.lastSeen ? [a, b] : [b, a];
  return {
    ...later,
    firstSeen: Math.min(a.firstSeen, b.firstSeen),
    lastSeenGood: later.lastSeenGood ?? earlier.lastSeenGood,
  };
}
