import type { SegmentRecord } from '../../control-plane/segment-record.js';
import type { JudgedSegment } from '../../policy/compare-summary.js';
import type { ControlFacts } from '../../policy/compare-verdict.js';
import { judgeSegment, nodesOffSeal, passes } from '../../policy/compare-verdict.js';
import type { DifferingRun } from '../../policy/holdings/differing-run.js';
import type { Seal } from '../../policy/seal-decision.js';
import { sealOf } from '../../policy/seal-decision.js';
import type { CopyAtSeal, SegmentStanding } from '../../policy/seal-standing.js';
import {
  standingOfRead,
  standingOfSegment,
  standingOfSize,
  UNKNOWN_COPY,
} from '../../policy/seal-standing.js';
import type { CopyReading } from '../reading/copy-reading.js';

export interface ComparedSegment extends JudgedSegment {
  readonly segment: string;
  /** Given nodes that hold a copy and are not of the replica set; their copies are not read. */
  readonly stray: readonly string[];
  /** How its copies stand to the seal, those not given included; `null` where no seal is recorded. */
  readonly seal: SegmentStanding | null;
  /** Where the copies differ that could be read. */
  readonly differs: readonly DifferingRun[];
  /** By node, the command that was cut short while it changed its copy. */
  readonly unfinished: ReadonlyMap<string, string>;
}

/** What was found out of one segment. */
export interface SegmentFindings extends Pick<
  ComparedSegment,
  'segment' | 'stray' | 'differs' | 'notSupplied'
> {
  /** `null` without metadata, or if the metadata does not list it. */
  readonly record: SegmentRecord | null;
  /** Whether the metadata is known not to list it. */
  readonly unlisted: boolean;
  /** By node, each that was given. */
  readonly readings: ReadonlyMap<string, CopyReading>;
}

/** Whether the copies that were given hold the same records, those of the seal. */
export function isSound({ verdict, offSeal, copies }: ComparedSegment): boolean {
  const hasGaps = [...copies.values()].some(({ gaps }) => gaps.length > 0);
  return passes(verdict) && offSeal.length === 0 && !hasGaps;
}

export function judgeCompared(found: SegmentFindings): ComparedSegment {
  const { segment, record, unlisted, notSupplied, stray, differs } = found;
  const readings = [...found.readings].filter(([node]) => !stray.includes(node));
  const copies = new Map(readings.map(([node, { facts }]) => [node, facts]));
  const control = record && controlFacts(record);
  const judged = { control, unlisted, copies };
  const { verdict, nodes } = judgeSegment(judged);
  const atSeal = new Map<string, CopyAtSeal>();
  const sealed = record?.state === 'sealed' ? sealOf(record) : null;
  if (sealed) {
    for (const replica of record?.replicaSet ?? []) atSeal.set(replica, UNKNOWN_COPY);
    // Copies that inventories have in the same words are one reading.
    const known = new Map<CopyReading, CopyAtSeal>();
    for (const [node, reading] of readings) {
      const standing = known.get(reading) ?? standingOf(reading, sealed);
      known.set(reading, standing);
      atSeal.set(node, standing);
    }
  }
  return {
    segment,
    control,
    unlisted,
    verdict,
    nodes,
    offSeal: nodesOffSeal(judged),
    stray,
    seal: sealed && standingOfSegment(atSeal),
    differs,
    unfinished: new Map(
      readings.flatMap(([node, { unfinished: name }]) => (name ? [[node, name]] : [])),
    ),
    notSupplied,
    copies,
  };
}

function standingOf(reading: CopyReading, seal: Seal): CopyAtSeal {
  const { facts, scanned } = reading;
  if (facts.status === 'missing') return standingOfSize(0n, seal, null);
  if (!scanned) return UNKNOWN_COPY;
  return scanned.length === 0
    ? standingOfSize(0n, seal, null)
    : standingOfRead(scanned, seal, reading);
}

function controlFacts(record: SegmentRecord): ControlFacts {
  const { startOffset } = record;
  return record.state === 'sealed'
    ? { state: 'sealed', startOffset, length: record.length, byteSize: record.byteSize }
    : { state: 'active', startOffset, length: null, byteSize: null };
}
