import { isSameFinding, type OpenFinding } from './open-finding.js';

/** What a node's scrubs have done in all. */
export interface NodeCounters {
  readonly checkedBytes: number;
  readonly checkedFiles: number;
  readonly findings: Readonly<Record<string, number>>;
  /** When a run last came to its end and could read all that it wanted to; ms since the Unix epoch. */
  readonly lastSuccessMs: number | null;
}

const NEVER = 0;

export const NO_COUNTERS: NodeCounters = {
  checkedBytes: 0,
  checkedFiles: 0,
  findings: {},
  lastSuccessMs: null,
};

/** One more check: those of its findings that were not known are new. */
export function countMore(
  counters: NodeCounters,
  bytes: number,
  openFindings: readonly OpenFinding[],
  formerFindings: readonly OpenFinding[],
): NodeCounters {
  const findings = { ...counters.findings };
  for (const finding of openFindings) {
    if (formerFindings.some((one) => isSameFinding(one, finding))) continue;
    findings[finding.kind] = timesFound({ findings }, finding.kind) + 1;
  }
  const { checkedBytes, checkedFiles } = counters;
  return {
    ...counters,
    checkedBytes: checkedBytes + bytes,
    checkedFiles: checkedFiles + 1,
    findings,
  };
}

/** A kind has no entry until it is first found. */
export function timesFound({ findings }: Pick<NodeCounters, 'findings'>, kind: string): number {
  return findings[kind] ?? NEVER;
}
