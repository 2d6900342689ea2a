import type { FileFacts } from './file-facts.js';
import type { Flaw, SealedFacts } from './sealed-facts.js';

/** One term of the toolkit, told to an operator. */
export interface Explanation {
  /** As the toolkit prints it. */
  readonly term: string;
  /** Other words that lead here. */
  readonly aliases?: readonly string[];
  /** What it is, in one line for a list. */
  readonly summary: string;
  /** What it is, in full. */
  readonly what: string;
  /** What a node does about it. */
  readonly node?: string;
  /** What an operator does about it. */
  readonly next?: string;
}

/** A sentence; one that begins with this word is shown so that nobody overlooks it. */
export const WARNING = 'WARNING';

/** A kind of finding that a scrub tells. */
export interface SealedFinding extends Explanation {
  /** The kind that it is counted under, if not its own: states and alerts have these words. */
  readonly scrubbedAs?: 'rot' | 'bad_index' | 'gaps';
  /** The frames are not as they were written, so that later checks are not to be held against them. */
  readonly spoilsFrames?: true;
  /** Its cases in a sealed file. Where a `FileFinding` leaves this out, there is one if it holds, in the words of `tell`. */
  flaws?(facts: SealedFacts): Flaw[];
}

/** A kind of finding that one log file and its sidecars can show. */
export interface FileFinding extends SealedFinding {
  /** Behind a number of files: `2 with a bad index`. Not given where the files' state says it. */
  readonly counted?: string;
  holds(file: FileFacts): boolean;
  /** What is wrong with this very file, in sentences. */
  tell(file: FileFacts): string[];
  /** The command that puts it right; `null` if none is needed. */
  remedy(file: FileFacts): 'repair' | 'reindex' | null;
}

/** A term as it stands in a text or a table. */
export function wordOf({ term }: Explanation): string {
  return term.replaceAll('_', ' ');
}

/** What an answer says below its table of a word in it: the short of what `explain` says. */
export function legendOf(word: string, { summary, next }: Legend): string {
  return `${word}: ${summary}.${next === undefined ? '' : ` ${next}`}`;
}

export type Legend = Pick<Explanation, 'summary' | 'next'>;
