import type { GivenOption } from '../common/command-call.js';
import type { SegmentLosses } from '../findings/segment-facts.js';
import { allWithout, countOffsets, joined, type Stretch } from '../common/offset-ranges.js';
import type { Piece } from '../model/piece.js';
import { offsetsOf, type VersionOutline } from '../model/choice.js';
import type { CopyOutcome } from './judge-copy.js';
import type { Judgement, Resolution } from './judge.js';
import { ownerOf, stretchOf, type Outline, type RunOutline } from '../model/outline.js';

/** What putting the records of all copies together would come to: all that a diagnosis keeps of a judgement. */
export interface Mending extends SegmentLosses {
  readonly copies: ReadonlyMap<string, MendingOfCopy>;
  /** The values of `--prefer` that resolve a conflict. */
  readonly resolutions: readonly Resolution[];
  /** What a repair here takes beside the nodes: copies that were kept before, or whose records to prefer. */
  readonly options: readonly GivenOption[];
  /** What repairs on several hosts take from each other. */
  readonly pieces: readonly Piece[];
  /** With its pieces alone, a host would come to another judgement than this one. */
  readonly needsAllCopies: boolean;
}

export interface MendingOfCopy {
  readonly outcome: CopyOutcome<unknown>['outcome'] | 'refused';
  /** Offsets of the records that are whole in it now, and of those that it is to hold. */
  readonly held: readonly Stretch[];
  readonly due: readonly Stretch[];
  /** Offsets for which it has only unverified frames. */
  readonly unverified: readonly Stretch[];
  /** From whom it would take records. */
  readonly from: readonly string[];
  /** Where it is, on its own host; `null` for one on another host that is not there. */
  readonly directory: string | null;
  /** Why it is not whole and cannot be mended, or what mending cuts off, for a person. */
  readonly reason: string | null;
}

/** Of copies that plainly need nothing, or that could not be judged at all. */
export const NO_MENDING: Mending = {
  copies: new Map(),
  lost: [],
  unsure: [],
  conflictRecords: 0n,
  differing: [],
  notKnown: [],
  resolutions: [],
  options: [],
  pieces: [],
  needsAllCopies: false,
};

/** A given copy, judged or not. */
interface GivenCopy extends Pick<MendingOfCopy, 'directory' | 'from'> {
  readonly node: string;
  /** Why it is only a source for others, and what stood in the way of judging it; else `null`. */
  readonly skipped: string | null;
  readonly refusal: string | null;
}

export function mendingOf(
  outline: Outline,
  { spans, resolutions, copies: judgements }: Judgement<VersionOutline, { readonly node: string }>,
  copies: readonly GivenCopy[],
): Mending {
  const ofCopy = ({ node, directory, from, skipped, refusal }: GivenCopy): MendingOfCopy => {
    const ownOffsets = (runs: readonly RunOutline[] = []): Stretch[] =>
      joined(runs.filter((run) => ownerOf(outline, run).name === node).map(stretchOf));
    const verified = ownOffsets(outline.runs);
    const unverified = allWithout(ownOffsets(outline.unverified), verified);
    const basis = { directory, held: verified, unverified, due: [], from: [] };
    const judgement = judgements.find(({ copy }) => copy.node === node);
    if (!judgement)
      return {
        ...basis,
        outcome: skipped === null ? 'refused' : 'skipped',
        reason: skipped ?? refusal,
      };
    const { outcome, reason } = judgement;
    const givers = outcome === 'mended' ? [...new Set(from)] : [];
    return { ...basis, outcome, reason, due: offsetsOf(judgement.spans), from: givers };
  };
  const differing = offsetsOf(spans.filter(({ kind }) => kind === 'conflict'));
  const holes = offsetsOf(spans.filter(({ kind }) => kind === 'missing'));
  return {
    ...NO_MENDING,
    copies: new Map(copies.map((copy) => [copy.node, ofCopy(copy)])),
    lost: holes.map((hole) => ({ ...hole, timestampBefore: null, timestampAfter: null })),
    conflictRecords: countOffsets(differing),
    differing,
    resolutions,
  };
}
