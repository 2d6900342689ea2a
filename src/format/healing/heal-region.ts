import { DamagedRecords } from '../frame/damaged-record.js';
import { readU64 } from '../frame/frame-header.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../frame/frame.js';
import { readBytes, type ByteSource } from '../scan/byte-source.js';
import { healFrame, type CorruptRegion, type HealResult } from './heal-bits.js';

/** The result of trying to heal one record of a corrupt region. */
export interface HealStep {
  readonly place: CorruptRegion;
  readonly result: HealResult;
}

/**
 * Heals the records of a corrupt region in order, in linear time. Skips a record that cannot be
 * healed if its end is known, and otherwise stops.
 * @throws any read error from the source.
 */
export function* healRegion(source: ByteSource, region: CorruptRegion): Generator<HealStep, void> {
  const damagedRecords = new DamagedRecords(source);
  let place = region;
  while (place.position < place.end && place.records !== 0) {
    const result = healFrame(source, place);
    yield { place, result };
    const next =
      result.kind === 'healed'
        ? place.position + result.frame.length
        : damagedRecords.endOf(place.position);
    if (next === null) return;
    const records = place.records === null ? null : place.records - 1;
    place = { ...place, position: next, offset: place.offset + 1n, records };
  }
}

/**
 * Returns the offset of a corrupt record at the start of a file whose name has no base offset, such as a backup in
 * a quarantine. Returns `null` if the record cannot be healed. The flipped bit may be in the offset itself.
 */
export function healedFirstOffset(source: ByteSource): bigint | null {
  if (source.size < MIN_FRAME_BYTES) return null;

  const stored = readU64(readBytes(source, 0, MIN_FRAME_BYTES), FRAME_HEADER_BYTES);
  const neighbours = Array.from({ length: 64 }, (_, bit) => stored ^ (1n << BigInt(bit)));
  const heals = (offset: bigint): boolean =>
    healFrame(source, { position: 0, end: source.size, offset, records: null }).kind === 'healed';
  return [stored, ...neighbours].find(heals) ?? null;
}
