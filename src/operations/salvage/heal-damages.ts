import type { Interruptible } from '../../basics/interruptible.js';
import { RecordView } from '../../format/batch/record-view.js';
import { followBatches } from '../../format/healing/corrupt-batches.js';
import type { CorruptRegion, HealedBit } from '../../format/healing/heal-bits.js';
import { healRegion } from '../../format/healing/heal-region.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import type { FrameRuns } from '../../policy/sequence/frame-runs.js';

/**
 * Searches the corrupt ranges for records or batches with a single flipped bit. Yields the file
 * position.
 *
 * @param base offset of the first record, if known from the file name.
 */
export function* healDamages(
  source: ByteSource,
  runs: FrameRuns,
  base: bigint | null,
): Interruptible<HealedBit[]> {
  const bits: HealedBit[] = [];
  let position = 0;
  let nextOffset = base;
  for (let at = 0; at <= runs.length; at++) {
    const next = at < runs.length ? runs.at(at) : null;
    // A frame embedded in a corrupt record's value does not end the corrupt range.
    if (next?.kind === 'inside') continue;
    const end = next?.position ?? source.size;
    const records = nextOffset === null || next === null ? null : Number(next.first - nextOffset);
    if (nextOffset !== null && end > position && (records === null || records > 0)) {
      const region = { position, end, offset: nextOffset, records };
      yield* source instanceof RecordView
        ? healBatches(source, region, bits)
        : healRecords(source, region, bits);
    }
    if (next) {
      position = next.end;
      nextOffset = next.last + 1n;
    }
  }
  return bits;
}

function* healRecords(
  source: ByteSource,
  region: CorruptRegion,
  bits: HealedBit[],
): Interruptible<void> {
  for (const { place, result } of healRegion(source, region)) {
    if (result.kind === 'healed') bits.push({ offset: place.offset, ...result.flip });
    yield place.position;
  }
}

/** `region` has positions in the view. The resulting `bits` have positions in the stored file. */
function* healBatches(
  view: RecordView,
  region: CorruptRegion,
  bits: HealedBit[],
): Interruptible<void> {
  const position = view.storedPosition(region.position);
  for (const { offset, records, healed } of followBatches(view.stored, position, region.offset)) {
    if (region.records !== null && Number(offset - region.offset) + records > region.records)
      return;
    if (healed?.flip) bits.push({ offset, records, ...healed.flip });
    yield position;
  }
}
