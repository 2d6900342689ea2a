import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import { firstOf, offsetsText, shortList } from '../words.js';

const SHOWN_GAPS = 10;
const SHOWN_NAMES = 3;

/** Sentences about gaps and legal holds. */
export function noticeSentences(diagnosis: Diagnosis): string[] {
  const { rangeGaps = [], legalHolds = [] } = diagnosis;
  const gaps = rangeGaps.map(
    (gap) =>
      `Gap between ${gap.after} and ${gap.before}: no supplied copy contains ${offsetsText(gap)}.`,
  );
  return [
    ...firstOf(gaps, SHOWN_GAPS, (rest) => `${rest} more gaps: see --json.`),
    ...legalHolds.map(
      (topic) =>
        `Topic ${topic} is under legal hold. Check that changing its files is permitted, and keep the quarantine.`,
    ),
  ];
}

/** Explains the uncertain segments that count as healthy. The others have a step. */
export function uncertaintySentences({ uncertainSegments = [], segments }: Diagnosis): string[] {
  const unhealthy = new Set(segments.map(({ segment }) => segment));
  const healthy = uncertainSegments.filter((name) => !unhealthy.has(name));
  if (healthy.length === 0) return [];
  const names = shortList(healthy, SHOWN_NAMES);
  return [
    `The Raft state does not prove the metadata of ${names}. The copies agree with each other and need no change. ` +
      'Once the nodes are running, fetch the metadata with "malachi metadata --url" and diagnose again.',
  ];
}
