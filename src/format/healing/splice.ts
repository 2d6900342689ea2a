import { itemAt } from '../../basics/lists.js';
import { crc32OfSuffix } from '../frame/crc32-combine.js';
import { crc32 } from '../frame/crc32.js';
import { FRAME_HEADER_BYTES, MAGIC, MIN_FRAME_BYTES } from '../frame/frame.js';
import { readU32 } from '../frame/frame-header.js';
import { isIntactRecord } from './intact-record.js';
import {
  finestSearchSpace,
  withMajority,
  type FrameShape,
  type SpliceVersion,
  type SearchSpace,
} from './splice-search-space.js';

export type { SpliceVersion } from './splice-search-space.js';

/** Each combination tried adds a 1 in 2^32 chance of a false checksum match. */
const SPLICE_MAX_COMBINATIONS = 256;

/** A byte range of the spliced frame. `from` lists the indexes of the versions that match it. */
export interface SplicedBlock {
  readonly at: number;
  readonly bytes: number;
  readonly from: readonly number[];
}

/**
 * - `spliced`: exactly one combination is an intact record; `blocks` cover it in order
 * - `none`: no combination tried is intact
 * - `ambiguous`: several different combinations are intact, so none is trusted
 */
export type SpliceResult =
  | {
      readonly kind: 'spliced';
      readonly frame: Uint8Array;
      readonly blocks: readonly SplicedBlock[];
      readonly combinations: number;
    }
  | { readonly kind: 'none'; readonly combinations: number }
  | { readonly kind: 'ambiguous'; readonly frames: number; readonly combinations: number };

/**
 * Reconstructs one record from corrupt versions on several replicas. Tries a majority vote per byte
 * first, then combinations of the differing parts, up to `SPLICE_MAX_COMBINATIONS`. The result must
 * match its checksum, parse, have the expected offset and be unique.
 * @param versions complete frames of equal length.
 * @throws RangeError if the lengths differ.
 */
export function spliceFrame(versions: readonly SpliceVersion[], offset: bigint): SpliceResult {
  if (versions.length < 2) return { kind: 'none', combinations: 0 };
  const { length } = itemAt(versions, 0).bytes;
  if (versions.some(({ bytes }) => bytes.length !== length)) {
    throw new RangeError('all versions of a record must have the same length');
  }
  if (length < MIN_FRAME_BYTES) return { kind: 'none', combinations: 0 };
  const front = Buffer.alloc(6);
  front.writeUInt16BE(MAGIC);
  front.writeUInt32BE(length - FRAME_HEADER_BYTES, 2);
  return spliceVersions(versions, {
    header: [...front, null, null, null, null],
    checksumAt: front.length,
    isIntact: (frame) => isIntactRecord(frame, offset),
  });
}

/** Splices a frame of any format from at least two versions of equal length. */
export function spliceVersions(
  versions: readonly SpliceVersion[],
  shape: FrameShape,
): SpliceResult {
  const frames: Uint8Array[] = [];
  let combinations = 0;
  for (const space of searchSpaces(versions, shape, () => SPLICE_MAX_COMBINATIONS - combinations)) {
    combinations += space.combinations;
    for (const frame of matchingCombinations(space, shape)) {
      const isNew = frames.every((earlierFrame) => Buffer.compare(earlierFrame, frame) !== 0);
      if (isNew && shape.isIntact(frame)) frames.push(frame);
    }
  }
  const [frame] = frames;
  if (frame === undefined) return { kind: 'none', combinations };
  if (frames.length > 1) return { kind: 'ambiguous', frames: frames.length, combinations };
  return { kind: 'spliced', frame, blocks: blocksOf(frame, versions), combinations };
}

/** Yields the search spaces in order of preference while the combination budget lasts. */
function* searchSpaces(
  versions: readonly SpliceVersion[],
  shape: FrameShape,
  remainder: () => number,
): Generator<SearchSpace> {
  for (const majority of versions.length > 2 ? [true, false] : [false]) {
    const start = withMajority(versions, shape, majority);
    // Disks lose entire sectors, so adjacent sectors may have to come from different replicas.
    for (const bySector of [true, false]) {
      const space = finestSearchSpace(versions, shape, start, bySector, remainder());
      if (space) yield space;
    }
  }
}

/**
 * Yields the combinations whose checksum matches. CRC is linear, so each part's contribution is
 * computed only once.
 */
function* matchingCombinations(
  { base, parts, combinations }: SearchSpace,
  shape: FrameShape,
): Generator<Uint8Array> {
  const syndrome =
    (crc32(base.subarray(shape.header.length)) ^ readU32(base, shape.checksumAt)) >>> 0;
  const weights = parts.map(({ at, choices }) =>
    choices.map((bytes) => syndromeDelta(base, shape, at, bytes)),
  );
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

/**
 * Returns the change in the syndrome when `bytes` are written at `at`. The range must not span both
 * header and payload.
 */
function syndromeDelta(base: Uint8Array, shape: FrameShape, at: number, bytes: Uint8Array): number {
  if (at < shape.header.length) {
    const header = Uint8Array.from(base.subarray(0, shape.header.length));
    header.set(bytes, at);
    return (readU32(header, shape.checksumAt) ^ readU32(base, shape.checksumAt)) >>> 0;
  }
  const end = at + bytes.length;
  const difference = crc32(bytes) ^ crc32(base.subarray(at, end));
  return crc32OfSuffix(0, difference >>> 0, base.length - end);
}

/** Splits the frame into the fewest blocks that each match at least one version. */
function blocksOf(frame: Uint8Array, versions: readonly SpliceVersion[]): SplicedBlock[] {
  const blocks: SplicedBlock[] = [];
  let at = 0;
  let from: number[] = [];
  frame.forEach((byte, here) => {
    const matches = (version: number): boolean => versions[version]?.bytes[here] === byte;
    const stillMatching = from.filter(matches);
    if (stillMatching.length === 0) {
      if (here > at) blocks.push({ at, bytes: here - at, from });
      at = here;
      from = versions.map((_, version) => version).filter(matches);
    } else if (stillMatching.length < from.length) from = stillMatching;
  });
  blocks.push({ at, bytes: frame.length - at, from });
  return blocks;
}
