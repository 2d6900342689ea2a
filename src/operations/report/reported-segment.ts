import { basename, dirname, join, resolve } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { ControlFacts, ComparedSegment } from '../../policy/segment/model/compare-verdict.js';
import type { CopyState } from '../../policy/segment/assess/copy-state.js';
import type { SegmentDiagnosis } from '../../policy/segment/assess/diagnose-segment.js';
import type { Need } from '../../policy/segment/model/need.js';
import type { LostRecords } from '../../policy/segment/findings/segment-facts.js';
import { unmeasured, type CopyHolding } from '../../policy/segment/model/copy-holding.js';
import type { DifferingRun } from '../../policy/segment/model/differing-run.js';
import type { OffsetRange } from '../../basics/offset-ranges.js';
import { isDamage } from '../../format/scan/tail.js';
import type { DamagedFile } from '../../engine/reading/damaged-file.js';

/** An assessed segment. The optional fields are set only if the segment is unhealthy. */
export interface ReportedSegment {
  readonly segment: string;
  readonly control: ControlFacts | null;
  /** The action needed by the most severely affected copy. */
  readonly need: Need;
  readonly copies: readonly ReportedCopy[];
  readonly lost?: readonly LostRecords[];
  /**
   * Offsets whose only intact frames may be embedded in another record's value. `repair` decides.
   */
  readonly unsure?: readonly OffsetRange[];
  /** Number of records that differ between replicas. */
  readonly conflictRecords?: bigint;
  readonly differs?: readonly DifferingRun[];
}

export interface ReportedCopy {
  readonly node: string;
  readonly state: CopyState;
  readonly diverged?: true;
  readonly mismatch?: true;
  readonly toRemove?: true;
  /** The readable records, up to the sealed length. */
  readonly records: bigint | null;
  readonly overrunRecords?: bigint;
  readonly keepsRot?: true;
  readonly bytes: bigint | null;
  /** In a healthy segment, only a copy with a harmless torn or corrupt tail has details. */
  readonly details?: ReportedCopyDetails;
}

export interface ReportedCopyDetails extends Pick<
  CopyHolding,
  'fenced' | 'firstOffset' | 'nextOffset' | 'digest' | 'files'
> {
  readonly need: Need;
  /** Nodes that have the records missing from this copy. */
  readonly from: readonly string[];
  readonly directory: string | null;
  /** Intact records that are unreachable because they follow the corruption. */
  readonly behindDamage: readonly OffsetRange[];
  /** The corrupt files, each with a map and a hex dump of the start of the corruption. */
  readonly damaged: readonly DamagedFile[];
  /** Whether `damaged` includes every corrupt file of the copy. */
  readonly mapped: boolean;
}

/** The corrupt files of a segment's mapped copies. */
export type DamageByNode = ReadonlyMap<string, readonly DamagedFile[]>;

export function healthySegment(
  { segment, control, copies }: ComparedSegment,
  damage?: DamageByNode,
): ReportedSegment {
  return {
    segment,
    control,
    need: 'nothing',
    copies: [...copies].map(([node, holding]) => {
      const damaged = damage?.get(node);
      return {
        node,
        state: 'good',
        records: toBigInt(holding.records),
        bytes: toBigInt(holding.bytes),
        ...(damaged && { details: harmlessTailDetails(holding, damaged) }),
      };
    }),
  };
}

/** A segment that has newer data, and so no diagnosis. */
export function uncheckedSegment(compared: ComparedSegment): ReportedSegment {
  const segment = healthySegment(compared);
  const copies = segment.copies.map((copy) => ({ ...copy, state: 'unknown' as const }));
  return { ...segment, need: 'look', copies };
}

function harmlessTailDetails(
  { fenced, firstOffset, nextOffset, digest, files }: CopyHolding,
  damaged: readonly DamagedFile[],
): ReportedCopyDetails {
  const directory = resolve(dirname(itemAt(damaged, 0).path));
  const located = damaged.map((file) => inDirectory(file, directory));
  const holding = { fenced, firstOffset, nextOffset, digest, files, behindDamage: [] };
  return { need: 'nothing', from: [], directory, ...holding, damaged: located, mapped: true };
}

export function unhealthySegment(
  { copies: facts, differs }: ComparedSegment,
  { segment, control, copies, lost, unsure, conflictRecords }: SegmentDiagnosis,
  damage?: DamageByNode,
): ReportedSegment {
  return {
    segment,
    control,
    need: copies[0]?.need ?? 'nothing',
    copies: copies.map((copy) => {
      const { node, state, status, records, need, from, directory } = copy;
      const { bytes, fenced, firstOffset, nextOffset, digest, files } =
        facts.get(node) ?? unmeasured('unreadable');
      const damagedFiles = damage?.get(node)?.map((file) => inDirectory(file, directory));
      const isMapped = damagedFiles !== undefined || !isDamage(status);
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
      return {
        node,
        state,
        ...(copy.diverged && { diverged: true }),
        ...(copy.mismatch && { mismatch: true }),
        ...(copy.toRemove && { toRemove: true }),
        records,
        ...(copy.overrunRecords && { overrunRecords: copy.overrunRecords }),
        ...(copy.keepsRot && { keepsRot: true }),
        bytes: toBigInt(bytes),
        details,
      };
    }),
    lost,
    unsure,
    conflictRecords,
    differs,
  };
}

/** The diagnosis can spell a copy's directory differently from the path that was read. */
function inDirectory(file: DamagedFile, directory: string | null): DamagedFile {
  return directory === null ? file : { ...file, path: join(directory, basename(file.path)) };
}

function toBigInt(value: number | null): bigint | null {
  return value === null ? null : BigInt(value);
}
