import type { GivenOption } from '../common/command-call.js';
import type { SegmentLosses } from '../findings/segment-facts.js';
import { allWithout, countOffsets, joined, type Stretch } from '../common/offset-ranges.js';
import type { Piece } from '../model/piece.js';
import { offsetsOf, type VersionOutline } from '../model/choice.js';
import type { CopyOutcome } from './judge-copy.js';
import type { Judgement, Resolution } from './judge.js';
import { ownerOf, stretchOf, type Outline, type RunOutline } from '../model/outline.js';

/** The expected result of a repair: the part of an `Assessment` that a diagnosis retains. */
export interface Mending extends SegmentLosses {
  readonly copies: ReadonlyMap<string, MendingOfCopy>;
  /** The values of `--prefer` that resolve a conflict. */
  readonly resolutions: readonly Resolution[];
  /** Extra options for a local repair: earlier backups as donors, or the node to prefer. */
  readonly options: readonly GivenOption[];
  /** Ranges to export from one host for the repair on another. */
  readonly pieces: readonly Piece[];
  /** A host with only its exported ranges would reach a different assessment. */
  readonly needsAllCopies: boolean;
}

export interface MendingOfCopy {
  readonly outcome: CopyOutcome<unknown>['outcome'] | 'refused';
  /** Offsets that are intact in the copy now. The next field lists the offsets it should have. */
  readonly held: readonly Stretch[];
  readonly due: readonly Stretch[];
  /** Offsets for which the copy has only unverified frames. */
  readonly unverified: readonly Stretch[];
  /** Sources that would supply records. */
  readonly from: readonly string[];
  /** The path on the copy's own host; `null` for a missing copy on another host. */
  readonly directory: string | null;
  /** For the operator: why the copy cannot be repaired, or what its repair discards. */
  readonly reason: string | null;
}

/** The preview for copies that clearly need no repair or could not be assessed. */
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

/** A supplied copy, whether or not it was assessed. */
interface GivenCopy extends Pick<MendingOfCopy, 'directory' | 'from'> {
  readonly node: string;
  /** Why the copy serves only as a source, or `null`. */
  readonly skipped: string | null;
  /** Why the copy could not be assessed, or `null`. */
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
