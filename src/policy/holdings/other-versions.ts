import { groupBy } from '../../basics/lists.js';
import { minorityOf } from '../minority.js';
import type { ComparableStretch, CopyRanges } from './differ-by-ranges.js';
import { comparableStretches } from './differ-by-ranges.js';
import type { Stretch } from './stretches.js';
import { overlapping } from './stretches.js';

export interface CopyInDoubt extends CopyRanges {
  /** Offsets of which it holds something, joined. */
  readonly held: readonly Stretch[];
  /** Those whose frames may be none of the log's. */
  readonly doubtful: readonly Stretch[];
}

/** Records of which a copy has other versions than another one. */
export interface OtherVersions extends Stretch {
  readonly node: string;
  /** Whose are to be held against them. */
  readonly from: string;
}

/**
 * Where copies certainly hold other versions of the same records. A digest is over all records of a range together, so it
 * tells that only of copies that hold the same offsets there; where one has fewer, nobody knows whether those differ that both
 * have. What they lack elsewhere does not matter.
 */
export function findOtherVersions(copies: readonly CopyInDoubt[]): OtherVersions[] {
  const found = new Map<string, OtherVersions[]>();
  const add = (versions: OtherVersions): void => {
    const own = found.get(versions.node) ?? [];
    const before = own.at(-1);
    const goesOn = before?.from === versions.from && before.last === versions.first - 1n;
    if (goesOn) own[own.length - 1] = { ...before, last: versions.last };
    else own.push(versions);
    found.set(versions.node, own);
  };
  for (const stretch of comparableStretches(copies)) {
    const sure = copies.filter(({ doubtful }) => overlapping(doubtful, stretch).length === 0);
    const extentOf = ({ held }: CopyInDoubt): string =>
      overlapping(held, stretch)
        .map(({ first, last }) => `${first}-${last}`)
        .join(' ');
    for (const alike of groupBy(sure, extentOf).values()) differing(stretch, alike).forEach(add);
  }
  return [...found.values()].flat();
}

/** @param copies hold the same offsets of the stretch. */
function differing(stretch: ComparableStretch, copies: readonly CopyInDoubt[]): OtherVersions[] {
  const [one] = copies;
  const nodes = minorityOf(new Map(copies.map(({ node }) => [node, stretch.held.get(node) ?? ''])));
  // On a tie the first copy is as good as the others, and gives.
  const from = copies.find(({ node }) => !nodes.includes(node))?.node ?? nodes[0];
  if (!one || from === undefined) return [];
  return nodes
    .filter((node) => node !== from)
    .flatMap((node) => overlapping(one.held, stretch).map((held) => ({ node, from, ...held })));
}
