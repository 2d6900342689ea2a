import type { ListedSegment } from '../../control-plane/listed-segment.js';
import {
  segmentVerdictOf,
  nodesOffSeal,
  type ControlFacts,
  type ComparedSegment,
} from '../../policy/segment/model/compare-verdict.js';
import { sealOf, type Seal } from '../../control-plane/seal.js';
import {
  standingOfScannedCopy,
  standingOfSegment,
  standingOfSize,
  UNKNOWN_COPY,
} from '../../policy/overruns/seal-standing.js';
import type { CopyReading } from '../../engine/reading/copy-reading.js';
import type { CopyAtSeal } from '../../policy/overruns/copy-at-seal.js';
import { failsComparison } from '../../policy/segment/model/compare-weights.js';

export interface SegmentFindings extends Pick<
  ComparedSegment,
  'segment' | 'stray' | 'differs' | 'notSupplied'
> {
  /** `null` without metadata, or if the segment is not listed. */
  readonly entry: ListedSegment | null;
  /** Whether the segment is known to be absent from the metadata. */
  readonly unlisted: boolean;
  /** By node name. */
  readonly readings: ReadonlyMap<string, CopyReading>;
}

/** Whether the given copies pass the comparison, whatever the other replicas contain. */
export function isSound(segment: ComparedSegment): boolean {
  return !failsComparison({ ...segment, notSupplied: [] });
}

export function comparedSegment(findings: SegmentFindings): ComparedSegment {
  const { segment, entry, unlisted, notSupplied, stray, differs } = findings;
  const readings = [...findings.readings].filter(([node]) => !stray.includes(node));
  const copies = new Map(readings.map(([node, { holding }]) => [node, holding]));
  const control = entry && controlFacts(entry);
  const holdings = { control, unlisted, copies, differs };
  const { verdict, nodes } = segmentVerdictOf(holdings);
  const atSeal = new Map<string, CopyAtSeal>();
  const seal = entry?.state === 'sealed' ? sealOf(entry) : null;
  if (entry && seal) {
    for (const replica of entry.replicaSet) atSeal.set(replica, UNKNOWN_COPY);
    // Identical inventory entries share one reading, so evaluate each reading once.
    const standings = new Map<CopyReading, CopyAtSeal>();
    for (const [node, reading] of readings) {
      const standing = standings.get(reading) ?? standingOf(reading, seal);
      standings.set(reading, standing);
      atSeal.set(node, standing);
    }
  }
  return {
    segment,
    control,
    unlisted,
    verdict,
    nodes,
    offSeal: nodesOffSeal(holdings),
    stray,
    seal: seal && standingOfSegment(atSeal),
    differs,
    unfinished: new Map(
      readings.flatMap(([node, { unfinished: name }]) => (name ? [[node, name]] : [])),
    ),
    notSupplied,
    copies,
  };
}

export function standingOf(reading: CopyReading, seal: Seal): CopyAtSeal {
  const { holding, scanned } = reading;
  if (holding.status === 'missing') return standingOfSize(0n, seal, null);
  if (!scanned) return UNKNOWN_COPY;
  return scanned.length === 0
    ? standingOfSize(0n, seal, null)
    : standingOfScannedCopy(scanned, seal, reading);
}

function controlFacts(entry: ListedSegment): ControlFacts {
  const { startOffset } = entry;
  if (entry.state === 'active')
    return { state: 'active', startOffset, length: null, byteSize: null };

  const { state, length, byteSize, lost } = entry;
  return { state, startOffset, length, byteSize, ...(lost && { lost }) };
}
