import { isSameFinding, type OpenFinding } from './open-finding.js';

/** Cumulative scrub totals for one node. */
export interface NodeCounters {
  readonly checkedBytes: number;
  readonly checkedFiles: number;
  readonly findings: Readonly<Record<string, number>>;
  /** When a run last completed without read failures, in epoch milliseconds. */
  readonly lastSuccessMs: number | null;
}

const NEVER = 0;

export const NO_COUNTERS: NodeCounters = {
  checkedBytes: 0,
  checkedFiles: 0,
  findings: {},
  lastSuccessMs: null,
};

/** Adds one file check to the totals. Only new findings are counted. */
export function countCheck(
  counters: NodeCounters,
  bytes: number,
  openFindings: readonly OpenFinding[],
  formerFindings: readonly OpenFinding[],
): NodeCounters {
  const newFindings = openFindings.filter(
    (finding) => !formerFindings.some((one) => isSameFinding(one, finding)),
  );
  return {
    ...countFindings(counters, newFindings),
    checkedBytes: counters.checkedBytes + bytes,
    checkedFiles: counters.checkedFiles + 1,
  };
}

export function countFindings(
  counters: NodeCounters,
  newFindings: readonly OpenFinding[],
): NodeCounters {
  const findings = { ...counters.findings };
  for (const { kind } of newFindings) findings[kind] = timesFound({ findings }, kind) + 1;
  return { ...counters, findings };
}

/** A kind has no entry until it is first found. */
export function timesFound({ findings }: Pick<NodeCounters, 'findings'>, kind: string): number {
  return findings[kind] ?? NEVER;
}
