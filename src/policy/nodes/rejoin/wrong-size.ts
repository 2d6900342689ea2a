/*
 * The server can record a wrong size for a seal, and no repair changes that entry. Example: n2 seals a
 * preallocated file without trimming it, and the failover records 16,384 bytes for 12 records in 1,242.
 * Consumers still get every record, so a stop would gain nothing. While the cluster serves, or if every replica has
 * the sealed records, the sealed length therefore decides.
 * No command that writes uses this rule: there, the size ties a seal to its records.
 */
import { hasMajority } from '../../../basics/majority.js';
import type { Snapshot } from '../../../control-plane/snapshot.js';
import type { SegmentReading } from '../../segment/assess/running-copies.js';
import { holdsOffsets, sealedRecordsIn } from '../../segment/model/compare-verdict.js';
import {
  closedSizeOf,
  isIntactCopy,
  type MeasuredHolding,
} from '../../segment/model/copy-holding.js';
import { standingOfSegment } from '../../overruns/seal-standing.js';

/** The replicas that are sound although their size differs from the seal's. Empty unless that size is provably wrong. */
export function replicasWithOtherSize(reading: SegmentReading, snapshot: Snapshot): string[] {
  const { segment, control } = reading.facts;
  const entry = snapshot.byName.get(segment);
  // A snapshot can describe an earlier segment of this name, and the size may be the only sign of that.
  if (!snapshot.isCurrent || !entry || entry.uncertain || control?.state !== 'sealed') return [];

  const complete = withSealedRecords(reading);
  const [nodes, copies] = [[...complete.keys()], [...complete.values()]];

  // If one replica has the sealed size, that size is right, and the others have other records.
  if (copies.some(({ bytes }) => BigInt(bytes) === control.byteSize)) return [];
  // If the replicas differ, the size may show which is right. Setting one aside could also remove the only source.
  if (nodes.some((node) => reading.preview.copies.get(node)?.rivals?.length)) return [];

  // The server refills a copy only from one that measures at least the sealed size. Either that size is exactly a
  // padded file's, or a majority must agree: a lone larger copy can be another segment's, where the real records are lost.
  const sizes = copies.map((copy) => BigInt(leastSizeOf(copy)));
  const isPadded = sizes.includes(control.byteSize);
  const hasSource = sizes.some((size) => size > control.byteSize);
  return isPadded || (hasSource && hasMajority(nodes, entry.replicaSet)) ? nodes : [];
}

/** Whether every copy is sound apart from a wrong size, so that no repair is needed, whichever nodes run. */
export function hasOnlyWrongSize(reading: SegmentReading, snapshot: Snapshot): boolean {
  const { copies, notSupplied, strays } = reading.facts;
  const sound = replicasWithOtherSize(reading, snapshot);
  return sound.length > 0 && sound.length === copies.size + notSupplied.length + strays.size;
}

/** Returns the reading as if the seal had the size of the replicas that `replicasWithOtherSize` lists. */
export function judgedByLength(reading: SegmentReading, snapshot: Snapshot): SegmentReading {
  const { facts } = reading;
  const sound = replicasWithOtherSize(reading, snapshot);
  if (sound.length === 0 || !facts.seal || !facts.control) return reading;

  const standings = new Map(facts.seal.copies);
  for (const [node, atSeal] of standings) {
    if (!sound.includes(node)) continue;
    standings.set(node, { ...atSeal, standing: 'good', records: sealedRecordsIn(facts.control) });
  }

  return { ...reading, facts: { ...facts, seal: standingOfSegment(standings) } };
}

/** By node, the intact replicas that have the sealed offsets and no others. */
function withSealedRecords({ facts, preview }: SegmentReading): Map<string, MeasuredHolding> {
  const { control, copies, unfinished } = facts;
  const complete = new Map<string, MeasuredHolding>();
  if (control?.state !== 'sealed') return complete;

  for (const [node, copy] of copies) {
    if (unfinished.has(node) || preview.leftovers.includes(node)) continue;
    if (isIntactCopy(copy) && holdsOffsets(copy, control)) complete.set(node, copy);
  }
  return complete;
}

/** The blank space of an unfenced copy stops counting as soon as its node opens the copy. */
function leastSizeOf(copy: MeasuredHolding): number {
  return copy.fenced ? closedSizeOf(copy) : copy.bytes;
}
