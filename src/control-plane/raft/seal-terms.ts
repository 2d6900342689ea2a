/* The lost offsets and the expiry of a seal, which both commands and stored segments contain. */
import { elementsOf, unsignedOf, type MaybeTerm } from '../../format/raft/term-access.js';
import type { LostStretch } from '../lost-offsets.js';

/** How many records of a segment have a TTL. A seal that does not say counts as `some`. */
export type SealExpiry = 'none' | 'some' | 'all';

export const NO_LOSSES: readonly LostStretch[] = [];

const MAX_LOSSES = 64;

/** Decodes a list of `{from, count, bound}`. Returns `null` if the list is malformed. */
export function lossesOf(term: MaybeTerm): readonly LostStretch[] | null {
  if (!Array.isArray(term)) return null;
  if (term.length === 0) return NO_LOSSES;
  const losses = term.flatMap((item) => lossOf(item) ?? []);
  return losses.length === term.length ? losses : null;
}

function lossOf(term: MaybeTerm): LostStretch | null {
  const [fromTerm, countTerm, bound, ...rest] = elementsOf(term);
  const from = unsignedOf(fromTerm);
  const count = unsignedOf(countTerm);
  if (from === null || count === null || count === 0n || rest.length > 0) return null;
  return bound === 'exact' || bound === 'upper_bound' ? { from, count, bound } : null;
}

/** Whether the losses ascend within the offsets from `start` to `end`, with a record between each two. */
export function areLossesValid(
  losses: readonly LostStretch[],
  start: bigint,
  end: bigint,
): boolean {
  let earliest = start;
  for (const { from, count } of losses) {
    if (from < earliest || from + count > end) return false;
    earliest = from + count + 1n;
  }
  return losses.length <= MAX_LOSSES;
}

/** Decodes `none`, `some` or `{all, time}`. Returns `null` for any other term. */
export function expiryOf(term: MaybeTerm): SealExpiry | null {
  if (term === 'none' || term === 'some') return term;
  const [tag, time, ...rest] = elementsOf(term);
  return tag === 'all' && unsignedOf(time) !== null && rest.length === 0 ? 'all' : null;
}
