import { DamagedRecords } from '../frame/damaged-record.js';
import type { ByteSource } from '../scan/byte-source.js';
import { healFrame, type DamagedPlace, type HealAnswer } from './heal-bits.js';

/** The result of trying to heal one record of a corrupt region. */
export interface HealStep {
  readonly place: DamagedPlace;
  readonly answer: HealAnswer;
}

/**
 * Heals the records of a corrupt region in order, in linear time. Skips a record that cannot be
 * healed if its end is known, and otherwise stops.
 * @throws any read error from the source.
 */
export function* healStretch(source: ByteSource, stretch: DamagedPlace): Generator<HealStep, void> {
  const damagedRecords = new DamagedRecords(source);
  let place = stretch;
  while (place.position < place.end && place.records !== 0) {
    const answer = healFrame(source, place);
    yield { place, answer };
    const next =
      answer.kind === 'healed'
        ? place.position + answer.frame.length
        : damagedRecords.endOf(place.position);
    if (next === null) return;
    const records = place.records === null ? null : place.records - 1;
    place = { ...place, position: next, offset: place.offset + 1n, records };
  }
}
