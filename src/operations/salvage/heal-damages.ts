import type { Interruptible } from '../../basics/interruptible.js';
import type { HealedBit } from '../../format/healing/heal-bits.js';
import { healRegion } from '../../format/healing/heal-region.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import type { FrameRuns } from '../../policy/sequence/frame-runs.js';

/**
 * Searches the corrupt ranges for records with a single flipped bit. Yields the file position.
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
      for (const { place, result: answer } of healRegion(source, {
        position,
        end,
        offset: nextOffset,
        records,
      })) {
        if (answer.kind === 'healed') bits.push({ offset: place.offset, ...answer.flip });
        yield place.position;
      }
    }
    if (next) {
      position = next.end;
      nextOffset = next.last + 1n;
    }
  }
  return bits;
}
