import type { FileFacts } from './file-facts.js';
import type { Flaw, SealedFacts } from './sealed-facts.js';

/** An entry of `malachi explain`. */
export interface Explanation {
  /** The canonical name, usually a JSON value. */
  readonly term: string;
  /** The name shown in text and tables, if it differs from `term`. */
  readonly label?: string;
  /** Other words that `explain` accepts for this entry. */
  readonly aliases?: readonly string[];
  /** A one-line definition. */
  readonly summary: string;
  /** The full description. */
  readonly what: string;
  /** A complete file, which is never wrapped. */
  readonly example?: string;
  /** How the Malachi server behaves in this situation. */
  readonly node?: string;
  /** The recommended action. */
  readonly next?: string;
}

/** Sentences that start with this word are highlighted. */
export const WARNING = 'WARNING';

/** A kind of finding reported by scrub. */
export interface SealedFinding extends Explanation {
  /** The kind under which scrub state files and alerts count this finding, if not its own. */
  readonly scrubbedAs?: 'rot' | 'bad_index' | 'gaps';
  /** The frames have changed since they were written, so they must not become the baseline. */
  readonly spoilsFrames?: true;
  /** Lists the occurrences in a sealed file. A `FileFinding` defaults to one if it applies. */
  flaws?(facts: SealedFacts): Flaw[];
}

/** A kind of finding that one log file and its sidecars can show. */
export interface FileFinding extends SealedFinding {
  /** The phrase after a file count, as in "2 with a bad index". Omitted for tail classes. */
  readonly counted?: string;
  holds(file: FileFacts): boolean;
  /** Describes the problem in this file. */
  describe(file: FileFacts): string[];
  /** The command that fixes the problem; `null` if none is needed. */
  remedy(file: FileFacts): 'repair' | 'reindex' | null;
}

/** The display name of a term. */
export function displayName({ term, label }: Explanation): string {
  return label ?? term.replaceAll('_', ' ');
}

/** Formats a short explanation for the legend below a table. */
export function legendOf(word: string, { summary, next }: Legend): string {
  return `${word}: ${summary}.${next === undefined ? '' : ` ${next}`}`;
}

export type Legend = Pick<Explanation, 'summary' | 'next'>;
