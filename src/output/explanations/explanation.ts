import type { Explanation } from '../../policy/segment/findings/finding.js';

export interface ExplanationGroup {
  readonly title: string;
  readonly terms: readonly Explanation[];
}

/** Builds the entry for an error code. */
export function code(
  term: string,
  summary: string,
  what: string,
  aliases: readonly string[] = [],
): Explanation {
  return { term, summary, what, aliases };
}
