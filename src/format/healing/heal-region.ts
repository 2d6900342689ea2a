import { DamagedRecords } from '../frame/damaged-record.js';
import type { ByteSource } from '../scan/byte-source.js';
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
