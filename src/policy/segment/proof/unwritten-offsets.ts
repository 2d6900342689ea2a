/*
 * A seal at the end of a leftover (sealed-leftover.ts) covers offsets that the live segment never assigned. They need
 * placeholders, but no record is lost.
 */
import { larger } from '../../../basics/bigints.js';
import { itemAt } from '../../../basics/lists.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';
import { isDamage } from '../../../format/scan/tail.js';
import { endOfRecords } from '../../common/file-offsets.js';
import type { AssessmentRequest, CopyToAssess } from '../model/assessment-request.js';
import type { VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import { endOf, filesOf, type FileOutline } from '../model/outline.js';

type EndEvidence = Pick<Evidence<VersionOutline>, 'outline' | 'corruptTail'>;

/**
 * The offsets after the last live record of any source. A donor or a stray can have later records than the replicas.
 * Returns nothing if a replica is missing or unread, or if a damaged end may have had later records.
 */
export function unwrittenOffsets(
  evidence: EndEvidence,
  copies: readonly Pick<CopyToAssess, 'source'>[],
  { seal, absent, lost = [] }: Pick<AssessmentRequest, 'seal' | 'absent' | 'lost'>,
): OffsetRange[] {
  const { sources, files } = evidence.outline;
  if (!seal || absent.length + lost.length > 0) return [];
  if (!sources.some(({ endsExpiredAtSeal }) => endsExpiredAtSeal)) return [];
  if (copies.some(({ source }) => filesOf(files, source).length === 0)) return [];

  const liveFiles = files.filter(({ source }) => !itemAt(sources, source).isLeftover);
  const ends = liveFiles.map((file) => intactEndOf(evidence, file));
  const first = ends.reduce(larger, seal.startOffset);
  if (first >= seal.endOffset) return [];

  // An exported range has no offset in its name, and so no place among a donor's files.
  const lastFiles = liveFiles.filter(
    (file) => file.baseOffset === null || file === filesOf(files, file.source).at(-1),
  );
  if (lastFiles.some((file) => mayReach(evidence, file, first))) return [];
  return [{ first, last: seal.endOffset - 1n }];
}

/** The offset after a file's last intact record, which can follow a gap. */
function intactEndOf({ outline }: EndEvidence, file: FileOutline): bigint {
  const { baseOffset } = file;
  return outline.runs
    .filter((run) => outline.files[run.file] === file)
    .map(endOf)
    .reduce(larger, baseOffset === null ? 0n : endOfRecords({ ...file, baseOffset }));
}

/**
 * Whether a file may have had a record at this offset, which is not before its intact end. The replicas prove
 * where the records end, so any damage at their ends leaves that open. Another source can only show later records.
 * Example: a backup that is torn at offset 5 says nothing about offset 10. One that is torn at offset 10 does.
 */
function mayReach(evidence: EndEvidence, file: FileOutline, offset: bigint): boolean {
  if (file.namedEnd !== null && file.namedEnd > offset) return true;
  const tail = isDamage(file.verdict) && evidence.corruptTail(evidence.outline.files.indexOf(file));
  if (!tail) return false;
  if (itemAt(evidence.outline.sources, file.source).role === 'replica') return true;

  const { frames } = tail;
  if (!frames || frames.unidentifiedBytes > 0) return true;
  return intactEndOf(evidence, file) === offset || frames.end > offset;
}
