/* Builds the inputs of the decisions that compare a copy with its seal. */
import type { MeasuredCopy, NodeCopies } from '../../../src/documents/inventory.js';
import type { ListedSegment } from '../../../src/control-plane/listed-segment.js';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import type { Seal } from '../../../src/control-plane/seal.js';
import type { ScannedLogFile } from '../../../src/policy/overruns/seal-decision.js';

export const RECORD_BYTES = 41;

/** Ten records, from offset 0 on. */
export const SEAL: Seal = { startOffset: 0n, endOffset: 10n, byteSize: 410n, lost: [] };

/** A file of 41-byte records, scanned with a sealed end offset of 10. A tail has 7 bytes. */
export function scannedFile(
  base: number,
  records: number,
  more: Partial<ScannedLogFile> = {},
): ScannedLogFile {
  const recordsBelowEnd = Math.max(0, Math.min(records, 10 - base));
  const validBytes = records * RECORD_BYTES;
  const isClean = (more.classification ?? 'clean') === 'clean';
  return {
    name: `${String(base).padStart(20, '0')}.log`,
    baseOffset: BigInt(base),
    records,
    validBytes,
    sizeBytes: validBytes + (isClean ? 0 : 7),
    recordsBelowEnd,
    bytesBelowEnd: recordsBelowEnd * RECORD_BYTES,
    classification: 'clean',
    framesBeyond: 0,
    format: 'record',
    logicalBytes: validBytes,
    logicalBytesBelowEnd: recordsBelowEnd * RECORD_BYTES,
    ...more,
  };
}

/** A number is the stored size, and `null` is a copy that could not be measured. */
export type Stored = number | MeasuredCopy | null;

/** @param copies by directory name. `s0` is short for `events-r0-s0`. */
export function nodeWith(
  node: string,
  copies: Record<string, Stored>,
  complete = true,
): NodeCopies {
  const measured = Object.entries(copies).map(([name, stored]) => {
    const copy =
      typeof stored === 'number'
        ? { storedBytes: BigInt(stored), fenced: false, settled: null }
        : stored;
    return [name.replace(/^s\d+$/, 'events-r0-$&'), copy] as const;
  });
  return { node, copies: new Map(measured), complete };
}

export function byNode(nodes: readonly NodeCopies[]): Map<string, NodeCopies> {
  return new Map(nodes.map((copies) => [copies.node, copies]));
}

/** Marks the segments with these numbers as possibly not committed. */
export function withUncertain(snapshot: Snapshot, ...numbers: bigint[]): Snapshot {
  const segments = snapshot.segments.map((entry): ListedSegment =>
    numbers.includes(entry.segment) ? { ...entry, uncertain: 'not committed' } : entry,
  );
  return { ...snapshot, segments, byName: new Map(segments.map((entry) => [entry.name, entry])) };
}
