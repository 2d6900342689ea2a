import type { ScrubFinding } from '../findings/sealed-facts.js';

/** A finding that no check has found gone. Times in ms since the Unix epoch. */
export interface OpenFinding extends ScrubFinding {
  readonly node: string;
  /** From the node's log root on. */
  readonly path: string;
  readonly segment: string;
  readonly firstSeen: number;
  readonly lastSeen: number;
  /** When the file was last found sound; `null` if it never was. */
  readonly lastSeenGood: number | null;
}

/** Two reads are the same if they say the same of the bytes; how they say it may differ. */
export function isSameFinding(a: ScrubFinding, b: ScrubFinding): boolean {
  return a.kind === b.kind && a.position === b.position && a.offset === b.offset;
}

/** The findings of a file as they stay open: those that were known keep the time at which they were first seen. */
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

/** One finding that was kept as two. */
export function mergeFindings(a: OpenFinding, b: OpenFinding): OpenFinding {
  const [earlier, later] = a.lastSeen <= b.lastSeen ? [a, b] : [b, a];
  return {
    ...later,
    firstSeen: Math.min(a.firstSeen, b.firstSeen),
    lastSeenGood: later.lastSeenGood ?? earlier.lastSeenGood,
  };
}
