import { itemAt } from '../../basics/lists.js';
import { crc32OfSuffix } from '../frame/crc32-combine.js';
import { crc32 } from '../frame/crc32.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../frame/frame.js';
import { readU32 } from '../frame/frame-header.js';
import { isSoundRecord } from './sound-record.js';
import { finestSpread, withMajority, type SpliceVersion, type Spread } from './splice-spread.js';

export type { SpliceVersion } from './splice-spread.js';

/** Every combination tried is a chance of 1 in 2^32 that a wrong one passes its checksum. */
export const SPLICE_MAX_COMBINATIONS = 256;

/** Bytes of the spliced frame that stand like this in each of the versions named by their index. */
export interface SplicedBlock {
  readonly at: number;
  readonly bytes: number;
  readonly from: readonly number[];
}

/**
 * - `spliced`: one combination alone is a sound record; its blocks follow each other from first to last byte
 * - `none`: no combination that was tried is one
 * - `ambiguous`: several different ones are, so none is believed
 */
export type SpliceAnswer =
  | {
      readonly kind: 'spliced';
      readonly frame: Uint8Array;
      readonly blocks: readonly SplicedBlock[];
      readonly combinations: number;
    }
  | { readonly kind: 'none'; readonly combinations: number }
  | { readonly kind: 'ambiguous'; readonly frames: number; readonly combinations: number };

/**
 * Puts ONE record together from damaged versions of it, none of them sound, that fill the same place of
 * several copies. Bytes that most versions agree on are tried first, then each differing part from each
 * version, as finely cut as `SPLICE_MAX_COMBINATIONS` allow. A combination is believed only if it has its
 * checksum, parses, carries the offset, and is the only one.
 *
 * @param versions whole frames of the same length.
 * @throws RangeError if their lengths differ.
 */
export function spliceFrame(versions: readonly SpliceVersion[], offset: bigint): SpliceAnswer {
  if (versions.length < 2) return { kind: 'none', combinations: 0 };
  const { length } = itemAt(versions, 0).bytes;
  if (versions.some(({ bytes }) => bytes.length !== length)) {
    throw new RangeError('versions of one record have one length');
  }
  const frames: Uint8Array[] = [];
  let combinations = 0;
  if (length >= MIN_FRAME_BYTES) {
    for (const spread of spreads(versions, () => SPLICE_MAX_COMBINATIONS - combinations)) {
      combinations += spread.combinations;
      for (const frame of passing(spread)) {
        const isNew = frames.every((earlierFrame) => Buffer.compare(earlierFrame, frame) !== 0);
        if (isNew && isSoundRecord(frame, offset)) frames.push(frame);
      }
    }
  }
  const [frame] = frames;
  if (frame === undefined) return { kind: 'none', combinations };
  if (frames.length > 1) return { kind: 'ambiguous', frames: frames.length, combinations };
  return { kind: 'spliced', frame, blocks: blocksOf(frame, versions), combinations };
}

/** What is tried, in this order, as long as there are combinations left. */
function* spreads(versions: readonly SpliceVersion[], remainder: () => number): Generator<Spread> {
  for (const majority of versions.length > 2 ? [true, false] : [false]) {
    const start = withMajority(versions, majority);
    // Disks lose whole sectors, so two differing ones beside each other may come from two copies.
    for (const bySector of [true, false]) {
      const spread = finestSpread(versions, start, bySector, remainder());
      if (spread) yield spread;
    }
  }
}

/** The combinations whose checksum holds. What each part adds to it is worked out once, since it is linear. */
function* passing({ base, parts, combinations }: Spread): Generator<Uint8Array> {
  const syndrome = (crc32(base.subarray(FRAME_HEADER_BYTES)) ^ readU32(base, 6)) >>> 0;
  const weights = parts.map(({ at, choices }) => choices.map((bytes) => weight(base, at, bytes)));
  for (let n = 0; n < combinations; n++) {
    let rest = n;
    let remainder = syndrome;
    const picks = weights.map((ofPart) => {
      const pick = rest % ofPart.length;
      rest = Math.floor(rest / ofPart.length);
      remainder = (remainder ^ itemAt(ofPart, pick)) >>> 0;
      return pick;
    });
    if (remainder !== 0) continue;
    const frame = Uint8Array.from(base);
    parts.forEach(({ at, choices }, part) => frame.set(itemAt(choices, itemAt(picks, part)), at));
    yield frame;
  }
}

/** By what the syndrome changes if these bytes replace those at `at`, which lie on one side of the header's end. */
function weight(base: Uint8Array, at: number, bytes: Uint8Array): number {
  if (at < FRAME_HEADER_BYTES) {
    const header = Uint8Array.from(base.subarray(0, FRAME_HEADER_BYTES));
    header.set(bytes, at);
    return (readU32(header, 6) ^ readU32(base, 6)) >>> 0;
  }
  const end = at + bytes.length;
  const difference = crc32(bytes) ^ crc32(base.subarray(at, end));
  return crc32OfSuffix(0, difference >>> 0, base.length - end);
}

/** The fewest blocks such that each stands whole in one version. */
function blocksOf(frame: Uint8Array, versions: readonly SpliceVersion[]): SplicedBlock[] {
  const blocks: SplicedBlock[] = [];
  let at = 0;
  let from: number[] = [];
  frame.forEach((byte, here) => {
    const holds = (version: number): boolean => versions[version]?.bytes[here] === byte;
    const still = from.filter(holds);
    if (still.length === 0) {
      if (here > at) blocks.push({ at, bytes: here - at, from });
      at = here;
      from = versions.map((_, version) => version).filter(holds);
    } else if (still.length < from.length) from = still;
  });
  blocks.push({ at, bytes: frame.length - at, from });
  return blocks;
}
