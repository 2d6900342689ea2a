import { passes } from '../compare-verdict.js';
import type { ApartSegment } from '../holdings/apart.js';
import { hasFalseFrames } from '../holdings/copy-holding.js';
import { joined, countOffsets } from '../holdings/stretches.js';
import { UNKNOWN_COPY } from '../seal-standing.js';
import { stateOf } from './copy-state.js';
import type { ComparedFacts, MendingOfCopy, MendingOfSegment } from './diagnose-segment.js';

/**
 * What putting the records of all copies together would make of each, where the copies are on several hosts: told from
 * who holds which offsets, not from the bytes.
 */
export function mendingApart(facts: ComparedFacts, apart: ApartSegment): MendingOfSegment {
  const { pieces, notKnown } = apart;
  const differing = joined(
    pieces.flatMap(({ reason, firstOffset: first, lastOffset: last }) =>
      reason === 'differs' ? { first, last } : [],
    ),
  );
  const copies = apart.copies.map(({ node, directory, due, lost, cutsDamage }) => {
    const from = [...new Set(pieces.flatMap((piece) => (piece.for === node ? piece.from : [])))];
    const outcome =
      differing.length > 0
        ? 'conflict'
        : lost.length > 0
          ? 'incomplete'
          : outcomeOf(facts, node, from.length > 0);
    const records = outcome === 'mended' ? due : null;
    const reason = cutsDamage ? 'damage behind its last whole record would be cut off' : null;
    return [node, { outcome, records, from, directory, reason }] as const;
  });
  return {
    copies: new Map(copies),
    lost: joined(apart.copies.flatMap(({ lost }) => lost)).map((stretch) => {
      return { ...stretch, timestampBefore: null, timestampAfter: null };
    }),
    unsure: joined(apart.copies.flatMap(({ unsure }) => unsure)),
    conflictRecords: countOffsets(differing),
    differing,
    notKnown,
  };
}

function outcomeOf(
  facts: ComparedFacts,
  node: string,
  getsPieces: boolean,
): MendingOfCopy['outcome'] {
  const { seal } = facts;
  if (!seal) {
    const isFlawed =
      stateOf(facts, node) === 'damaged' || facts.copies.get(node)?.status === 'bad_index';
    return getsPieces || isFlawed ? 'mended' : 'whole';
  }
  const { standing, records } = seal.copies.get(node) ?? UNKNOWN_COPY;
  if (standing === 'good' || standing === 'good_after_settle') return 'whole';
  // As many records as the seal has, in every copy, and they are others.
  if (
    records === null &&
    passes(facts.verdict) &&
    !facts.copies.get(node)?.files.some(hasFalseFrames)
  )
    return 'conflict';
  // Nothing is to be put together: what its node fetches is the whole of another copy.
  return seal.reached && standing === 'missing' ? 'backfilled' : 'mended';
}
