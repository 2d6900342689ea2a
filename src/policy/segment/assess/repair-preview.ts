import type { GivenOption } from '../../commands/command-call.js';
import {
  subtractRanges,
  countOffsets,
  mergeRanges,
  type OffsetRange,
  commonRanges,
} from '../../../basics/offset-ranges.js';
import type { ReasonCode, SegmentLosses } from '../findings/segment-facts.js';
import type { ForeignCopy } from '../proof/reused-names.js';
import {
  offsetsOf,
  versionsOf,
  type ChosenSpan,
  type Span,
  type VersionOutline,
  type ConflictCause,
} from '../model/choice.js';
import { remainderOf } from '../model/evidence.js';
import type { ExportedRange } from '../model/exported-range.js';
import {
  blocksAppends,
  ownerOf,
  rangeOfRun,
  type Outline,
  type RunOutline,
} from '../model/outline.js';
import type { UnprovenRecords } from '../model/unproven.js';
import type { CopyOutcome } from './assess-copy.js';
import type { Assessment } from './assess.js';
import type { Resolution } from './resolutions.js';
import type { ByteRange } from '../model/digested-range.js';
import type { ServerRules } from '../../../format/server-rules.js';
import { nonEmptyLists } from '../../../basics/lists.js';

/** The expected result of a repair: the part of an `Assessment` that a diagnosis retains. */
export interface RepairPreview extends SegmentLosses {
  readonly copies: ReadonlyMap<string, CopyRepairPreview>;
  /** Offsets in corrupt batches that the repair truncates, and that no source has intact. */
  readonly truncated: readonly OffsetRange[];
  /** The repair truncates corrupt bytes, and the number of records in them is unknown. */
  readonly hasUncountedLoss?: boolean;
  /** See `Assessment.endBeforeCommit`. */
  readonly endBeforeCommit?: bigint | undefined;
  readonly unproven: readonly UnprovenRecords[];
  /** The part of `lost` that never had a record. Absent if there is none. */
  readonly unwritten?: readonly OffsetRange[];
  /** For each source whose doubtful tail the operator has discarded, its first offset. Absent if there are none. */
  readonly discardedTails?: ReadonlyMap<string, bigint>;
  /** See `Assessment.fencedFollowers`. Absent if there are none. */
  readonly fencedFollowers?: readonly string[];
  /** Set if every conflict has this cause, instead of divergent replicas. */
  readonly conflictCause?: ConflictCause | undefined;
  /** The choices that resolve a conflict. */
  readonly resolutions: readonly Resolution[];
  /**
   * If every conflicting record has only one version: the sources of those records, which may belong
   * to an earlier segment of the same name. Otherwise empty.
   */
  readonly suspects: readonly string[];
  /** The sources that are left over from a deleted segment of the same name. */
  readonly leftovers: readonly string[];
  /** The copies outside the replica set that have another history. */
  readonly foreignCopies: readonly ForeignCopy[];
  readonly isPrimaryOutdated?: true;
  /** Extra options for a local repair: earlier backups as donors, or the node to prefer. */
  readonly options: readonly GivenOption[];
  /** Ranges to export from one host for the repair on another. */
  readonly pieces: readonly ExportedRange[];
  /** A host with only its exported ranges would reach a different assessment. */
  readonly needsAllCopies: boolean;
}

export interface CopyRepairPreview {
  readonly outcome: CopyOutcome<unknown>['outcome'] | 'refused';
  /** Offsets that are intact in the copy now. The next field lists the offsets it should have. */
  readonly intact: readonly OffsetRange[];
  readonly expected: readonly OffsetRange[];
  /** Offsets for which the copy has only unverified frames. */
  readonly unverified: readonly OffsetRange[];
  /** The copy has one of several versions of a record. */
  readonly isDiverged: boolean;
  /** The sources that have another version. Absent if there are none. */
  readonly rivals?: readonly string[];
  /** After corruption, the copy has records that differ from the chosen ones. */
  readonly isOutvoted?: true;
  /** The copy ends in an empty sealed file, after which its node cannot append. */
  readonly blocksAppends?: true;
  /** Where the copy stores the offsets of `notKnown`. Set only for digests. */
  readonly uncompared?: readonly ByteRange[];
  /** Sources that would supply records. */
  readonly from: readonly string[];
  /** The path on the copy's own host; `null` for a missing copy on another host. */
  readonly directory: string | null;
  /** For the operator: why the copy cannot be repaired, or what its repair discards. */
  readonly reason: string | null;
  readonly reasonCode?: ReasonCode;
}

/** The preview for copies that clearly need no repair or could not be assessed. */
export const EMPTY_REPAIR_PREVIEW: RepairPreview = {
  copies: new Map(),
  lost: [],
  truncated: [],
  unsure: [],
  conflictRecords: 0n,
  differing: [],
  notKnown: [],
  unproven: [],
  resolutions: [],
  suspects: [],
  leftovers: [],
  foreignCopies: [],
  options: [],
  pieces: [],
  needsAllCopies: false,
};

export function foreignKindOf(
  { foreignCopies }: RepairPreview,
  node: string,
): ForeignCopy['kind'] | null {
  return foreignCopies.find((copy) => copy.node === node)?.kind ?? null;
}

/** A supplied copy, whether or not it was assessed. */
interface GivenCopy extends Pick<CopyRepairPreview, 'directory' | 'from' | 'uncompared'> {
  readonly node: string;
  /** Why the copy serves only as a source, or `null`. */
  readonly skipped: string | null;
  /** Why the copy could not be assessed, or `null`. */
  readonly refusal: string | null;
}

export function repairPreviewOf(
  outline: Outline,
  result: Assessment<VersionOutline, { readonly node: string }>,
  copies: readonly GivenCopy[],
  rules: ServerRules,
): RepairPreview {
  const { spans, endBeforeCommit, fencedFollowers, unproven, copies: assessments } = result;
  const { resolutions, foreignCopies, isPrimaryOutdated } = result;
  const conflicts = spans.filter((span) => span.kind === 'conflict');
  const rivals = conflicts.flatMap(({ versions }) => (versions.length > 1 ? versions : []));
  const diverged = new Set(rivals.flatMap((one) => namesOf(outline, one)));
  const rejected = spans.flatMap((span) => (span.kind === 'known' ? (span.rivals ?? []) : []));
  const outvoted = new Set(rejected.flatMap((one) => namesOf(outline, one)));
  const ofCopy = (given: GivenCopy): CopyRepairPreview => {
    const { node, directory, from, uncompared = [], skipped, refusal } = given;
    const lastFile = outline.files.findLast(({ source }) => outline.sources[source]?.name === node);
    const basis = {
      directory,
      ...(lastFile && blocksAppends(lastFile, rules) && { blocksAppends: true as const }),
      ...offsetsOn(node, outline),
      ...(uncompared.length > 0 && { uncompared }),
      isDiverged: diverged.has(node),
      ...(diverged.has(node) && { rivals: rivalsOf(node, conflicts, outline) }),
      ...(outvoted.has(node) && { isOutvoted: true as const }),
      expected: [],
      from: [],
    };
    const assessment = assessments.find(({ copy }) => copy.node === node);
    if (!assessment)
      return {
        ...basis,
        outcome: skipped === null ? 'refused' : 'skipped',
        reason: skipped ?? refusal,
      };
    const { outcome, reason, reasonCode } = assessment;
    const suppliers = outcome === 'mended' ? [...new Set(from)] : [];
    return {
      ...basis,
      outcome,
      reason,
      ...(reasonCode && { reasonCode }),
      expected: offsetsOf(assessment.spans),
      from: suppliers,
    };
  };
  const causes = conflicts.map(({ cause }) => cause);
  const differing = offsetsOf(conflicts);
  const suspects = rivals.length > 0 || causes.some(Boolean) ? [] : conflicts.flatMap(versionsOf);
  const holes = provenHoles(result, suspects.length > 0 ? differing[0] : undefined);
  return {
    ...EMPTY_REPAIR_PREVIEW,
    ...discardedTailsOf(outline),
    ...(endBeforeCommit !== undefined && { endBeforeCommit }),
    ...(fencedFollowers.length > 0 && { fencedFollowers }),
    ...nonEmptyLists({ unwritten: commonRanges(result.unwritten, holes) }),
    ...tailLosses(outline, assessments, holes),
    copies: new Map(copies.map((copy) => [copy.node, ofCopy(copy)])),
    lost: holes.map((hole) => ({ ...hole, timestampBefore: null, timestampAfter: null })),
    conflictRecords: countOffsets(differing),
    differing,
    unproven,
    conflictCause: causes.includes(undefined) ? undefined : causes[0],
    resolutions,
    leftovers: outline.sources.flatMap(({ name, isLeftover }) => (isLeftover ? name : [])),
    foreignCopies: foreignCopies.filter((copy) => isConfirmed(copy, diverged, spans, outline)),
    ...(isPrimaryOutdated && { isPrimaryOutdated }),
    suspects: [...new Set(suspects.flatMap((one) => namesOf(outline, one)))],
  };
}

function discardedTailsOf({ sources }: Outline): Pick<RepairPreview, 'discardedTails'> {
  const tails = sources.flatMap(({ name, discardedFrom }) =>
    discardedFrom === undefined ? [] : [[name, discardedFrom] as const],
  );
  return tails.length > 0 ? { discardedTails: new Map(tails) } : {};
}

/** Omits the gap before a suspect's records, if only the choice of that suspect would make it a loss. */
function provenHoles(
  { spans, resolutions }: Pick<Assessment<VersionOutline, never>, 'spans' | 'resolutions'>,
  suspect: OffsetRange | undefined,
): OffsetRange[] {
  const holes = offsetsOf(spans.filter(({ kind }) => kind === 'missing'));
  if (!suspect || resolutions.every(({ lostRecords }) => lostRecords > 0n)) return holes;
  return holes.filter(({ last }) => last + 1n !== suspect.first);
}

function offsetsOn(
  node: string,
  outline: Outline,
): Pick<CopyRepairPreview, 'intact' | 'unverified'> {
  const ownOffsets = (runs: readonly RunOutline[] = []): OffsetRange[] =>
    mergeRanges(runs.filter((run) => ownerOf(outline, run).name === node).map(rangeOfRun));
  const intact = ownOffsets(outline.runs);
  return { intact, unverified: subtractRanges(ownOffsets(outline.unverified), intact) };
}

function namesOf(outline: Outline, { holders }: VersionOutline): string[] {
  return holders.map(({ run }) => ownerOf(outline, run).name);
}

function rivalsOf(
  node: string,
  conflicts: readonly Span<VersionOutline>[],
  outline: Outline,
): string[] {
  const rivals = conflicts
    .map(({ versions }) => versions.map((version) => namesOf(outline, version)))
    .filter((sides) => sides.some((side) => side.includes(node)))
    .flatMap((sides) => sides.filter((side) => !side.includes(node)).flat());
  return [...new Set(rivals)];
}

/**
 * A disputed copy is foreign if it diverges, or if the assessment rejects all its records.
 * Example: the first record of an old s0 on n3 is corrupt, and offsets 1 to 3 differ from those on the replicas.
 * Digests may not show that difference, so an unidentified copy goes as soon as no repair needs its records.
 */
function isConfirmed(
  { node, kind }: ForeignCopy,
  diverged: ReadonlySet<string>,
  spans: readonly ChosenSpan<VersionOutline>[],
  outline: Outline,
): boolean {
  const isOnReplica = ({ holders }: VersionOutline): boolean =>
    holders.some(({ run }) => ownerOf(outline, run).role === 'replica');
  if (kind === 'expired' || kind === 'outvoted' || diverged.has(node)) return true;
  // Even a corrupt copy can help to reconstruct a record that the replicas lack.
  const areReplicasComplete =
    spans.length > 0 && spans.every((span) => span.kind === 'known' && isOnReplica(span.version));
  if (!areReplicasComplete) return false;
  if (kind === 'unidentified') return true;
  const { intact, unverified } = offsetsOn(node, outline);
  return intact.length === 0 && unverified.length > 0;
}

/** What truncating the corrupt tails gives up, apart from the `holes`. */
function tailLosses(
  outline: Outline,
  outcomes: readonly CopyOutcome<VersionOutline>[],
  holes: readonly OffsetRange[],
): Pick<RepairPreview, 'truncated' | 'hasUncountedLoss'> {
  const ranges = outcomes.flatMap((copy) =>
    copy.outcome === 'mended' && copy.range.damage ? copy.range : [],
  );
  const tails = ranges.flatMap(({ end, damage }) => {
    const rest = remainderOf(damage, end);
    return rest ? { first: end, last: rest.end - 1n } : [];
  });
  const accountedFor = tails.length > 0 ? [...outline.runs.map(rangeOfRun), ...holes] : [];
  return {
    truncated: subtractRanges(mergeRanges(tails), mergeRanges(accountedFor)),
    hasUncountedLoss: tails.length < ranges.length,
  };
}
