/*
 * The server can record a wrong size for a seal, and no repair changes that entry. Example: n2 seals a
 * preallocated file without trimming it, and the failover records 16,384 bytes for 12 records in 1,242.
 * Consumers still get every record, so a stop would gain nothing. While the cluster serves, the sealed length
 * therefore decides. No command that writes uses this rule: there, the size ties a seal to its records.
 */
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { SegmentReading } from '../assess/running-copies.js';
import { holdsOffsets } from '../model/compare-verdict.js';
import {
  closedSizeOf,
  hasIntactLogs,
  isCorrupt,
  isMeasured,
  type MeasuredHolding,
} from '../model/copy-holding.js';
import { standingOfSegment } from '../seal/seal-standing.js';

/** The replicas that are sound although their size differs from the seal's. Empty unless that size is provably wrong. */
export function replicasWithOtherSize(reading: SegmentReading, snapshot: Snapshot): string[] {
  const { segment, control } = reading.facts;
  // A snapshot can describe an earlier segment of this name, and the size may be the only sign of that.
  const isProven = snapshot.isCurrent === true && !snapshot.byName.get(segment)?.uncertain;
  if (!isProven || control?.state !== 'sealed') return [];

  const complete = withSealedRecords(reading);
  const copies = [...complete.values()];
  // If one replica has the sealed size, that size is right, and the others have other records.
  const isSizeConfirmed = copies.some(({ bytes }) => BigInt(bytes) === control.byteSize);
  // The server refills a copy only from one that measures at least the sealed size.
  const hasSource = copies.some((copy) => leastSizeOf(copy) >= control.byteSize);

  return hasSource && !isSizeConfirmed ? [...complete.keys()] : [];
}

/** Returns the reading as if the seal had the size of the replicas that `replicasWithOtherSize` lists. */
export function judgedByLength(reading: SegmentReading, snapshot: Snapshot): SegmentReading {
  const { facts } = reading;
  const sound = replicasWithOtherSize(reading, snapshot);
  if (sound.length === 0 || !facts.seal || !facts.control) return reading;

  const standings = new Map(facts.seal.copies);
  for (const [node, atSeal] of standings) {
    if (!sound.includes(node)) continue;
    standings.set(node, { ...atSeal, standing: 'good', records: facts.control.length });
  }

  return { ...reading, facts: { ...facts, seal: standingOfSegment(standings) } };
}

/** By node, the intact replicas that have the sealed offsets and no others. */
function withSealedRecords({ facts, preview }: SegmentReading): Map<string, MeasuredHolding> {
  const { control, copies, unfinished } = facts;
  const complete = new Map<string, MeasuredHolding>();
  if (control?.state !== 'sealed') return complete;

  for (const [node, copy] of copies) {
    if (!isMeasured(copy) || unfinished.has(node) || preview.leftovers.includes(node)) continue;
    if (hasIntactLogs(copy) && !isCorrupt(copy) && holdsOffsets(copy, control))
      complete.set(node, copy);
  }
  return complete;
}

/** The blank space of an unfenced copy stops counting as soon as its node opens the copy. */
function leastSizeOf(copy: MeasuredHolding): number {
  return copy.fenced ? closedSizeOf(copy) : copy.bytes;
}
