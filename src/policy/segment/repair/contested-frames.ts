/*
 * Keeps the frames of other histories out of a reconstruction. assess/uncovered-tails.ts has the overview.
 * Example: offset 7 is garbled on n1 and n2, but both headers survive. On n3, offset 7 has one flipped bit and another
 * checksum. Correcting that bit would replace an acknowledged record with one that only n3 ever stored.
 */
import { itemAt, sumOf } from '../../../basics/lists.js';
import type { TailComparison } from '../model/evidence.js';
import type { ReconstructedRecord } from '../model/reconstructed-record.js';
import type { Catalogue } from '../frame-runs/catalogue.js';

/** The position of a corrupt frame in one of the outline's files. */
interface Place {
  readonly file: number;
}

/** The corrupt frames at one offset. */
export interface Contest<P extends Place> {
  readonly places: readonly P[];
  /** Reconstructs frames from some of the places. Maps each place that contributed to its result. */
  reconstruct(suppliers: readonly P[]): ReadonlyMap<P, ReconstructedRecord>;
  compare(made: ReconstructedRecord, place: P): TailComparison;
}

export interface Voters {
  readonly outline: Catalogue;
  /** The source whose records the operator has made authoritative. */
  readonly prefer: string | null;
}

export interface ContestResult<P> {
  readonly results: ReadonlyMap<P, ReconstructedRecord>;
  /** The places that have another history than the results, or whose own result was outvoted. */
  readonly losers: ReadonlySet<P>;
}

/**
 * Reconstructs the frames at one offset. If a surviving header contradicts a result, more replicas must have the result
 * than contradict it. After a tie, either record may have been acknowledged, so neither is used and the loss is reported.
 */
export function reconstructUncontested<P extends Place>(
  contest: Contest<P>,
  voters: Voters,
): ContestResult<P> {
  const { places } = contest;
  const losers = new Set<P>();
  for (;;) {
    const results = contest.reconstruct(places.filter((place) => !losers.has(place)));
    const losersBefore = losers.size;
    let isAccepted = true;
    for (const made of new Set(results.values())) {
      const sides = Object.groupBy(places, (place) => contest.compare(made, place));
      const { agrees = [], differs = [] } = sides;
      const wins = differs.length === 0 || votesOf(agrees, voters) > votesOf(differs, voters);
      for (const place of wins ? differs : agrees) losers.add(place);
      isAccepted &&= wins;
    }
    if (isAccepted) return { results, losers };
    // The remaining places may still be spliced into the record that outvoted the result.
    if (losers.size === losersBefore) return { results: new Map(), losers };
  }
}

/** Only a replica can have acknowledged a record. A donor may be a second copy of the same file. */
function votesOf(places: readonly Place[], { outline, prefer }: Voters): number {
  const indexes = new Set(places.map(({ file }) => itemAt(outline.files, file).source));
  const sources = [...indexes].map((source) => itemAt(outline.sources, source));
  if (sources.some(({ name }) => name === prefer)) return Infinity;
  return sumOf(sources, ({ role }) => Number(role === 'replica'));
}
