/* The states of a copy. `kinds.ts` lists them in order of precedence. */
import { DATA_LOSS } from '../../../basics/next-command.js';
import { BEFORE_A_STOP } from '../../../basics/stop-advice.js';
import { isDamage } from '../../../format/scan/tail.js';
import { hasBadIndex, isMeasured } from '../model/copy-holding.js';
import { sealStatusOf, type UnsealedCopy, type CopyFinding } from './copy-facts.js';
import type { Legend, SealedFinding, Explanation } from './finding.js';
import { FORMATS } from '../../../format/frame-format.js';
import { standingOfSize } from '../../overruns/seal-standing.js';
import type { FileFacts } from './file-facts.js';
import { changesIn } from './logs.js';
import type { ExpectedEnd, Flaw, SealedFacts } from './sealed-facts.js';
import { isNamedTooFar } from '../../../basics/offset-ranges.js';
import { endBeforeSegment, SCRUB_NEEDS_METADATA } from './declared-loss.js';
import { expectedRanges } from '../../../control-plane/seal.js';
import { hasInvalidFrames } from '../../common/file-offsets.js';

/** `compare` uses "damaged" in a broader sense. */
export const damagedVerdict: Legend = {
  summary: 'the copy fails verification or cannot be read',
};

export const damagedCopy: CopyFinding = {
  term: 'damaged',
  label: 'corrupt',
  aliases: ['corrupt', 'corrupted', 'corruption', 'damage'],
  summary: 'a copy with corrupt or unexpected records',
  what:
    'The copy has corrupt, missing or incomplete records, or does not match the sealed size. ' +
    'settle may fence such a copy, but never truncates it. compare uses "damaged" more broadly: ' +
    `${damagedVerdict.summary}, which includes a torn tail or a bad index.`,
  next: 'Run "malachi repair" with the other replicas. If there are none, export the intact records with "malachi salvage".',
  tone: 'bad',
  meaning: 'The copy has records that are corrupt or do not match the metadata.',
  appliesToCopy: (facts) =>
    facts.kind === 'unsealed' ? isDamaged(facts) : sealStatusOf(facts) === 'damaged',
};

export function isDamaged({
  copy,
  startOffset,
}: Pick<UnsealedCopy, 'copy' | 'startOffset'>): boolean {
  const { status, unfinishedWrite, gaps, files, firstOffset } = copy;
  if (isDamage(status) && !unfinishedWrite) return true;
  if (gaps.length > 0 || files.some(hasInvalidFrames)) return true;
  // A copy that starts late is classified as short.
  if (startOffset !== null && firstOffset !== null && firstOffset !== startOffset)
    return firstOffset < startOffset;
  if (files.at(-1)?.namedEnd !== undefined) return true;
  // Blank space in an earlier file would count toward the sealed size, which no copy could match.
  return startOffset !== null && files.slice(0, -1).some(({ size, valid }) => size > valid);
}

export const divergedCopy: CopyFinding = {
  term: 'diverged',
  summary: 'a copy whose intact records differ from those of another replica',
  what: 'Each version may have been acknowledged, and a majority is not necessarily right.',
  next: `Review the versions with the commands that "malachi diagnose" prints. ${DATA_LOSS}to keep one version and discard the others, run its command with --prefer.`,
  tone: 'bad',
  meaning: 'The copy is intact, but another replica has different records at the same offsets.',
  // Only the assessment of all copies shows this.
  appliesToCopy: () => false,
};

export const mismatchedCopy: CopyFinding = {
  term: 'mismatch',
  summary: 'an intact copy that does not fit the metadata',
  what:
    'The copies agree with each other, but not with the start_offset, length or byte_size of the segment. ' +
    'length counts offsets, and is not the end offset. In JSON, the copy is "damaged" with "mismatch".',
  next: 'Refresh the snapshot, or correct it if it was written by hand. Then run "malachi diagnose" again.',
  tone: 'unknown',
  meaning: 'The copy is intact, but the metadata gives it another start, length or size.',
  // Only the assessment of all copies shows this.
  appliesToCopy: () => false,
};

export const missingCopy: CopyFinding = {
  term: 'missing',
  summary: 'a node has no directory for the segment',
  what: 'The node is in the replica set but has no copy.',
  node: 'The node backfills the copy after it starts, unless it is the primary of an active segment.',
  next: 'Check that the volume is mounted. Run "malachi diagnose" before starting the node.',
  tone: 'bad',
  meaning: 'The copy has no log file.',
  appliesToCopy: (facts) =>
    facts.kind === 'unsealed'
      ? facts.copy.status === 'missing' || facts.copy.status === 'empty'
      : sealStatusOf(facts) === 'missing',
};

export const shortCopy: CopyFinding & SealedFinding = {
  term: 'short',
  aliases: ['short copy', 'under-filled', 'possibly short'],
  summary: 'a copy that lacks records which others have',
  what:
    'For a sealed segment, the log files are smaller than the sealed size or absent. ' +
    'For an active segment, the copy is shorter than another and cannot be resynced while a replica is unavailable, ' +
    'or it ends before an offset that a consumer group has committed.',
  node:
    'A current server backfills a sealed segment from another replica. ' +
    'In an active segment, a follower catches up with the next write, but a primary does not.',
  next: 'Run "malachi diagnose" on all volumes. It says whether the node can start and fetch the records, or whether the copy must first be set aside or repaired.',
  tone: 'bad',
  meaning: 'The copy ends before the sealed length or a committed offset.',
  dependsOnSeal: true,
  appliesToCopy: (facts) =>
    facts.kind === 'unsealed'
      ? startsLate(facts.copy.firstOffset, facts.startOffset)
      : sealStatusOf(facts) === 'short',
  // A file truncated since the last check is already reported as changed.
  flaws: (facts) => (changesIn(facts).length > 0 ? [] : shortfallOf(facts)),
};

/** Whether a copy is known to lack the first records of its segment. */
function startsLate(firstOffset: bigint | null, startOffset: bigint | null): boolean {
  return firstOffset !== null && startOffset !== null && firstOffset > startOffset;
}

/** Checks a copy's last file for missing records. Overruns are left to settle. */
function shortfallOf({ file, end, loss }: SealedFacts): Flaw[] {
  if (end?.kind !== 'seal' && end?.kind !== 'next_segment') return [];
  const { classification, validBytes, nextOffset } = file;
  const endOffset =
    end.kind === 'seal' ? end.endOffset : endBeforeSegment(end.endOffset, nextOffset);
  const lack = end.kind === 'seal' ? shortfallAgainstSeal(file, end) : null;
  if (isDamage(classification) || nextOffset >= endOffset) {
    return lack === null ? [] : [{ position: null, offset: null, detail: lack }];
  }
  // The missing records would not fit, so the length is wrong.
  if (end.kind === 'seal' && BigInt(end.bytesBefore + validBytes) >= end.seal.byteSize) {
    const detail = `the copy is intact and fills the sealed size, but ends at offset ${nextOffset} instead of ${end.endOffset}: check the length in the metadata`;
    return [{ position: null, offset: null, detail }];
  }
  const bound = `${end.kind === 'seal' ? 'it is sealed' : 'the next segment begins'} at ${end.endOffset}`;
  const hint = loss === 'unknown' ? SCRUB_NEEDS_METADATA : '';
  const detail = `offsets ${nextOffset} to ${endOffset - 1n} are missing at its end: ${lack ?? bound}${hint}`;
  return [{ position: validBytes, offset: nextOffset, detail }];
}

/** Checks the sealed size and start offset. File sizes are not comparable in the batch format. */
function shortfallAgainstSeal(
  file: FileFacts,
  { seal, firstOffset, bytesBefore }: ExpectedEnd & { readonly kind: 'seal' },
): string | null {
  if (file.format === null || FORMATS[file.format].countsBySize) {
    const bytes = bytesBefore + (isDamage(file.classification) ? file.fileBytes : file.validBytes);
    const { standing } = standingOfSize(BigInt(bytes), seal, null);
    if (standing === 'short' || standing === 'missing')
      return `the copy has ${bytes} bytes, but the sealed size is ${seal.byteSize}`;
  }
  // If the first offsets are lost, a healed copy starts after them.
  const startOffset = expectedRanges(seal)[0]?.first ?? seal.startOffset;
  return startsLate(firstOffset, startOffset)
    ? `the copy starts at offset ${firstOffset}, its segment at ${startOffset}`
    : null;
}

export const orphanedFenceCopy: CopyFinding = {
  term: 'orphaned fence',
  aliases: ['orphaned_fences', 'orphaned_fence', 'orphan'],
  summary: 'the primary of an active segment is fenced',
  what: 'The primary has a SEALED marker, but the control plane never recorded the seal and considers the segment active.',
  node: 'The primary refuses appends, so writes to this range fail.',
  next: 'Let the control plane seal the segment (see seal). malachi does not remove the fence.',
  tone: 'work',
  meaning: 'The primary refuses appends although the segment is active.',
  appliesToCopy: (facts) =>
    facts.kind === 'unsealed' && facts.isPrimary && facts.copy.fenced === true,
};

export const unknownCopy: CopyFinding = {
  term: 'unknown',
  summary: 'a copy that was not supplied or could not be read',
  what:
    'The copy was not checked. It may have records that no other replica has. As an outcome of ' +
    'settle, the host did not respond, and the JSON sets "outcome_unknown". In plan-overrun, see after seal.',
  next:
    'Pass its log directory with --node, or the output of "malachi inventory --records" with --inventory. ' +
    `Fix any read errors. ${DATA_LOSS}only if the disk is permanently lost, run diagnose with --without NODE.`,
  tone: 'unknown',
  meaning: 'The copy was not supplied or could not be read.',
  appliesToCopy: (facts) => facts.kind === 'unread' || sealStatusOf(facts) === 'unknown',
};

export const behindCopy: CopyFinding = {
  term: 'behind',
  aliases: ['possibly behind'],
  summary: 'a copy of an active segment that is shorter than another replica',
  what:
    'This is normal if the nodes stopped during writes. ' +
    'Without metadata, a copy is only "possibly behind": the segment may be sealed, and the longer copy overrun.',
  node: 'A follower catches up with the next write. A primary does not: it reuses the offsets of the records that only followers have.',
  next:
    'Run "malachi diagnose" on all volumes before you start a stopped node. ' +
    'If the primary is running, a follower that is only behind needs no repair. ' +
    'If the whole cluster is down, resync the copies first, with the repair that diagnose prints.',
  tone: 'work',
  meaning: 'The segment is active, and another copy has more records.',
  dependsOnSeal: true,
  appliesToCopy: (facts) =>
    facts.kind === 'unsealed' && !hasBadIndex(facts.copy) && endsBeforeAnother(facts),
};

function endsBeforeAnother({ copy, copies }: UnsealedCopy): boolean {
  return [...copies.values()].some((other) => {
    // A copy with out-of-sequence records has no reliable end offset.
    if (other.nextOffset === null || other.files.some(hasInvalidFrames)) return false;
    if (other.gaps.some(({ first, last }) => isNamedTooFar(last + 1n, first))) return false;
    return copy.nextOffset === null ? other.nextOffset > 0n : other.nextOffset > copy.nextOffset;
  });
}

/** A copy is stray because of its location, regardless of its contents. */
export const strayCopy: Omit<CopyFinding, 'appliesToCopy'> = {
  term: 'stray',
  aliases: ['remove'],
  summary: 'a copy on a node outside the replica set',
  what: 'No node serves a stray copy. If it has records that the replicas lack, repair uses them and diagnose adds a backup step. If it has records beyond the seal, settle backs them up and truncates it. If it starts with another record than the replicas, or has expired under a name that can be reused, a plan moves it to the quarantine.',
  node: 'The node keeps the copy while the segment name is listed. Healing can make it a replica again, and then truncates any overrun without a backup. With no more nodes than the replication factor, that happens as soon as the node starts.',
  tone: 'work',
  meaning: 'The node is not in the replica set and does not serve this copy.',
};

export const goodAfterSettleCopy: CopyFinding = {
  term: 'good_after_settle',
  aliases: ['past the seal', 'possibly overrun'],
  label: 'overrun',
  summary: 'a copy that has every sealed record, followed by an overrun',
  what: 'With a correct seal, records after the sealed length were never acknowledged, unless an operator made the seal. The overrun can also be preallocated zeros or a torn or corrupt tail.',
  next: 'Run "malachi settle" to truncate the copy and quarantine the overrun.',
  tone: 'work',
  meaning: 'The copy has every sealed record, followed by an overrun.',
  dependsOnSeal: true,
  appliesToCopy: (facts) => {
    if (facts.kind !== 'sealed') return false;
    const {
      copy,
      atSeal: { standing, records, keepsRot },
    } = facts;
    if (standing !== 'good') return standing === 'good_after_settle';
    // Settle confirmed the sealed records, but corrupt bytes or extra records still follow them.
    const hasExtraRecords = records !== null && isMeasured(copy) && copy.records > records;
    return isDamage(copy.status) || (keepsRot && hasExtraRecords);
  },
};

export const goodCopy: CopyFinding = {
  term: 'good',
  aliases: ['healthy'],
  summary: 'a copy that has all expected records',
  what: 'For a sealed segment, the records match the metadata. The copy can be used to repair other replicas.',
  next: 'Nothing. Keep this copy until the other copies are good too.',
  tone: 'good',
  meaning: 'The copy has all expected records.',
  appliesToCopy: (facts) => facts.kind === 'unsealed' || sealStatusOf(facts) === 'good',
};

/** An overrun as detected by `plan-overrun`, which only compares sizes. */
export const surplus: Explanation = {
  term: 'overrun',
  aliases: ['surplus', 'sealed overrun', 'unsettled'],
  summary: 'a copy that is larger than its sealed segment',
  what: 'The log files exceed the sealed size because of unacknowledged records, a torn tail or a blank tail.',
  node:
    'A current server never serves an overrun. It truncates the overrun without a backup, once all replicas are live. ' +
    'If the overrun has rot in an unsealed file, the server fails the copy instead (damaged_tail). ' +
    'A running follower can keep a blank tail, which is harmless.',
  next:
    'List overruns with "malachi plan-overrun". On a node that is already stopped, ' +
    `"malachi settle" backs them up, truncates the copies and fences them. ${BEFORE_A_STOP}.`,
};
