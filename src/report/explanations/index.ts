import {
  FILE_FINDINGS,
  COPY_FINDINGS,
  SEGMENT_FINDINGS,
  LOG_FINDINGS,
} from '../../policy/findings/kinds.js';
import type { Explanation } from '../../policy/findings/finding.js';
import { asking } from './asking.js';
import { comparing } from './comparing.js';
import { copies, skips } from './copies.js';
import { needs } from './diagnosing.js';
import type { ExplanationGroup } from './explanation.js';
import { heldKeys } from './keys/held-keys.js';
import { plainWords } from './keys/plain-words.js';
import { runKeys } from './keys/run-keys.js';
import { repairing } from './repairing.js';
import { steps } from './steps.js';
import { halts, tails } from './tails.js';
import { errorCodes, toolkit } from './toolkit.js';

const inFiles = Object.values<Explanation>({ ...FILE_FINDINGS, ...LOG_FINDINGS });

/** Every term, in the order in which an operator meets them. */
export const explanations: readonly ExplanationGroup[] = [
  ...[
    { title: 'What is found in a file', terms: inFiles },
    tails,
    halts,
    {
      title: 'What a copy is (see also bad_index, short)',
      terms: Object.values(COPY_FINDINGS).filter((kind) => !inFiles.includes(kind)),
    },
    { title: 'What all copies of a segment show together', terms: Object.values(SEGMENT_FINDINGS) },
    needs,
    steps,
    copies,
    skips,
    comparing,
    repairing,
    asking,
    toolkit,
    errorCodes,
  ],
];

/** Keys and values of JSON answers that a sentence is enough for. */
const sentences: Readonly<Record<string, string>> = { ...plainWords, ...heldKeys, ...runKeys };

/** The explanation of a term or of another word for it, in any case and with spaces, `-` or `_`. */
export function findExplanation(word: string): Explanation | null {
  const wanted = fold(word);
  const terms = explanations.flatMap((group) => group.terms);
  const byTerm = terms.find(({ term }) => fold(term) === wanted);
  const byAlias = (): Explanation | undefined =>
    terms.find(({ aliases = [] }) => aliases.some((alias) => fold(alias) === wanted));
  return byTerm ?? byAlias() ?? explainKey(wanted);
}

function explainKey(wanted: string): Explanation | null {
  const key = Object.keys(sentences).find((name) => fold(name) === wanted);
  const what = key === undefined ? undefined : sentences[key];
  if (key === undefined || what === undefined) return null;
  return { term: key, summary: 'in JSON answers', what };
}

/** Every word that `findExplanation` knows. */
export function explainedWords(): string[] {
  const words = explanations.flatMap(({ terms }) =>
    terms.flatMap(({ term, aliases = [] }) => [term, ...aliases]),
  );
  return [...new Set([...words, ...Object.keys(sentences)])];
}

function fold(word: string): string {
  return word
    .toLowerCase()
    .replace(/[\s_-]+/g, ' ')
    .trim();
}
