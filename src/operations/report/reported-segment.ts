import type { ControlFacts, ComparedSegment } from '../../policy/model/compare-verdict.js';
import type { CopyState } from '../../policy/assess/copy-state.js';
import type { SegmentDiagnosis } from '../../policy/assess/diagnose-segment.js';
import type { Need } from '../../policy/model/need.js';
import type { LostRecords } from '../../policy/findings/segment-facts.js';
import { unmeasured, type CopyHolding } from '../../policy/model/copy-holding.js';
import type { DifferingRun } from '../../policy/model/differing-run.js';
import type { Stretch } from '../../policy/common/offset-ranges.js';
import { isDamage } from '../../format/scan/tail.js';
import type { DamagedFile } from '../../engine/reading/damaged-file.js';

/** A segment with its copies as they were judged; what is wrong, only where something is. */
export interface ReportedSegment {
  readonly segment: string;
  readonly control: ControlFacts | null;
  /** What its worst copy needs. */
  readonly need: Need;
  readonly copies: readonly ReportedCopy[];
  readonly lost?: readonly LostRecords[];
  /** Offsets whose records are only whole where they may be part of another one's value: repairing tells. */
  readonly unsure?: readonly Stretch[];
  /** Records of which copies hold different versions. */
  readonly conflictRecords?: bigint;
  readonly differs?: readonly DifferingRun[];
}

export interface ReportedCopy {
  readonly node: string;
  readonly state: CopyState;
  readonly records: bigint | null;
  readonly bytes: bigint | null;
  readonly details?: ReportedCopyDetails;
}

export interface ReportedCopyDetails extends Pick<
  CopyHolding,
  'fenced' | 'firstOffset' | 'nextOffset' | 'digest' | 'files'
> {
  readonly need: Need;
  /** Nodes that have what it lacks. */
  readonly from: readonly string[];
  readonly directory: string | null;
  /** Whole records that stand behind damage, where no reader reaches them. */
  readonly behindDamage: readonly Stretch[];
  /** Its files that are damaged, with their maps and the bytes where the damage starts. */
  readonly damaged: readonly DamagedFile[];
  /** Whether every damaged file of it is among them. */
  readonly mapped: boolean;
}

export function healthySegment({ segment, control, copies }: ComparedSegment): ReportedSegment {
  return {
    segment,
    control,
    need: 'nothing',
    copies: [...copies].map(([node, { records, bytes }]) => {
      return { node, state: 'good', records: whole(records), bytes: whole(bytes) };
    }),
  };
}

/** @param damagedIn the damaged files of a copy, by its directory; `null` if it was not mapped. */
export function unhealthySegment(
  { copies: facts, differs }: ComparedSegment,
  { segment, control, copies, lost, unsure, conflictRecords }: SegmentDiagnosis,
  damagedIn: (directory: string) => readonly DamagedFile[] | null,
): ReportedSegment {
  return {
    segment,
    control,
    need: copies[0]?.need ?? 'nothing',
    copies: copies.map((copy) => {
      const { node, state, status, records, need, from, directory } = copy;
      const { bytes, fenced, firstOffset, nextOffset, digest, files } =
        facts.get(node) ?? unmeasured('unreadable');
      const damagedFiles = directory === null ? null : damagedIn(directory);
      const isMapped = damagedFiles !== null || !isDamage(status);
      const behindDamage = copy.behindDamage.flatMap(({ first, last, doubtful }) =>
        doubtful ? [] : { first, last },
      );
      const holding = { fenced, firstOffset, nextOffset, digest, files, behindDamage };
      const details = {
        need,
        from,
        directory,
        ...holding,
        damaged: damagedFiles ?? [],
        mapped: isMapped,
      };
      return { node, state, records, bytes: whole(bytes), details };
    }),
    lost,
    unsure,
    conflictRecords,
    differs,
  };
}

function whole(value: number | null): bigint | null {
  return value === null ? null : BigInt(value);
}
