/// <reference types="vite/client" />
import {
  FILE_FINDINGS,
  COPY_FINDINGS,
  SEGMENT_FINDINGS,
  LOG_FINDINGS,
  COPY_REMARKS,
} from '../../policy/segment/findings/kinds.js';
import type { Explanation } from '../../policy/segment/findings/finding.js';
import { metadataTerms } from './metadata.js';
import { comparing } from './comparing.js';
import { copies, skips } from './copies.js';
import { glossary } from './glossary.js';
import { needs } from './diagnosing.js';
import { errorCodes } from './error-codes.js';
import type { ExplanationGroup } from './explanation.js';
import { jsonValueMeanings } from './json-values.js';
import { plans } from './plans.js';
import { repairing } from './repairing.js';
import { steps } from './steps.js';
import { halts, tails } from './tails.js';
import { usingMalachi } from './using-malachi.js';
import { jsonValuesOf } from '../labels.js';

const inFiles = Object.values<Explanation>({ ...FILE_FINDINGS, ...LOG_FINDINGS });

/** All entries of `malachi explain`, in display order. */
export const explanations: readonly ExplanationGroup[] = [
  glossary,
  { title: 'Findings in a file', terms: inFiles },
  tails,
  halts,
  {
    title: 'States of a copy (see also bad_index, short)',
    terms: Object.values<Explanation>({ ...COPY_FINDINGS, ...COPY_REMARKS }).filter(
      (kind) => !inFiles.includes(kind),
    ),
  },
  { title: 'Findings across replicas', terms: Object.values(SEGMENT_FINDINGS) },
  needs,
  steps,
  copies,
  skips,
  comparing,
  repairing,
  plans,
  metadataTerms,
  usingMalachi,
  errorCodes,
];

let jsonEntries: readonly Explanation[] | undefined;

/** Short entries for the keys and values of JSON output. The first call walks every schema. */
function jsonWords(): readonly Explanation[] {
  if (jsonEntries) return jsonEntries;
  const meanings = keyMeanings();
  for (const [word, meaning] of Object.entries(jsonValueMeanings)) {
    const ofKey = meanings.get(word);
    meanings.set(word, ofKey === undefined ? meaning : `${ofKey} As a value: ${meaning}`);
  }
  jsonEntries = [...meanings].map(([term, what]) => ({ term, summary: 'in JSON output', what }));
  return jsonEntries;
}

const terms = explanations.flatMap((group) => group.terms);

/** Looks up a term or alias. Without an exact match, ignores case and "the", and equates spaces, `-` and `_`. */
export function findExplanation(word: string): Explanation | null {
  const normalized = normalize(word);
  const matches = (other: string): boolean => normalize(other) === normalized;
  return (
    terms.find(({ term, aliases }) => term === word || aliases?.includes(word)) ??
    terms.find(({ term }) => matches(term)) ??
    terms.find(({ aliases }) => aliases?.some(matches)) ??
    jsonWords().find(({ term }) => matches(term)) ??
    // A dry run's "would repair" is explained as its outcome.
    jsonValuesOf(normalized).map(findExplanation)[0] ??
    null
  );
}

/** Every word that `findExplanation` knows. */
export function explainedWords(): string[] {
  const words = terms.flatMap(({ term, aliases = [] }) => [term, ...aliases]);
  const spellings = new Set(words.map((word) => word.toLowerCase()));
  const others = jsonWords().flatMap(({ term }) => (spellings.has(term) ? [] : term));
  return [...new Set(words), ...others];
}

function normalize(word: string): string {
  return word
    .toLowerCase()
    .replace(/[\s_-]+/g, ' ')
    .replaceAll(' the ', ' ')
    .trim();
}

interface Schema {
  readonly title?: string;
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
}

/** The output schemas, inlined by the bundler. The schemas of inputs and of backups are excluded. */
const SCHEMAS = import.meta.glob<Schema>(
  [
    '../../../schemas/*.schema.json',
    '!**/{case,cluster,fixture-spec,snapshot,quarantine,raft-backup}.schema.json',
  ],
  { eager: true, import: 'default' },
);

/**
 * Maps each JSON key to its schema description. A `title` takes precedence: it gives the general
 * meaning of a key whose descriptions vary by context.
 */
function keyMeanings(): Map<string, string> {
  const meanings = new Map<string, string>();
  for (const [key, places] of Map.groupBy(propertiesIn(SCHEMAS), ([name]) => name)) {
    const titles = places.flatMap(([, { title }]) => title ?? []);
    const descriptions = places.flatMap(([, { description }]) => description ?? []);
    const texts = new Set(titles.length > 0 ? titles : descriptions);
    if (texts.size > 0) meanings.set(key, [...texts].join(' Elsewhere: '));
  }
  return meanings;
}

function propertiesIn(part: unknown): [key: string, schema: Schema][] {
  if (typeof part !== 'object' || part === null) return [];
  const { properties = {} } = part as Schema;
  return [...Object.entries(properties), ...Object.values(part).flatMap(propertiesIn)];
}
