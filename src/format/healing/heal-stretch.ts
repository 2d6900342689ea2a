import { DamagedRecords } from '../frame/damaged-record.js';
import type { ByteSource } from '../scan/byte-source.js';
import { healFrame, type DamagedPlace, type HealAnswer } from './heal-bits.js';

/** What healing said of one record of a stretch. */
export interface HealStep {
  readonly place: DamagedPlace;
  readonly answer: HealAnswer;
}

/**
 * Heals the records of a damaged stretch one after the other. One that cannot be healed is stepped over
 * where its end can be told; else the stretch ends there. Linear in the stretch's bytes.
 *
 * @throws whatever reading the source throws.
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
