import type { FileFinding, SealedFinding } from './finding.js';
import { FILE_FINDINGS, LOG_FINDINGS } from './kinds.js';
import type { Flaw, ScrubFinding, SealedFacts } from './sealed-facts.js';

const KINDS = Object.entries<SealedFinding | FileFinding>({
  ...FILE_FINDINGS,
  ...LOG_FINDINGS,
}).map(([key, finding]) => ({
  finding,
  kind: finding.scrubbedAs ?? key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
}));

/** The finding kinds used in scrub output, metrics and state files. */
export const SCRUB_KINDS = KINDS.filter(({ finding }) => !finding.scrubbedAs).map(
  ({ kind }) => kind,
);

export function findingsInSealed(facts: SealedFacts): ScrubFinding[] {
  return KINDS.flatMap(({ finding, kind }) =>
    flawsOf(finding, facts).map((flaw) => ({ kind, ...flaw })),
  );
}

function flawsOf(finding: SealedFinding | FileFinding, facts: SealedFacts): Flaw[] {
  if (finding.flaws) return finding.flaws(facts);
  if (!('remedy' in finding) || !finding.holds(facts.file)) return [];
  return [{ position: null, offset: null, detail: finding.describe(facts.file).join(' ') }];
}

export function invalidatesBaseline({ kind }: ScrubFinding): boolean {
  return KINDS.some((entry) => entry.kind === kind && entry.finding.spoilsFrames);
}
