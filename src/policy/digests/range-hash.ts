import { createHash, hash } from 'node:crypto';
import { KEYED_ALGORITHM, KeyedHash } from '../../format/digest/keyed-hash.js';
import type { DigestedRange, RangeRule } from '../model/digested-range.js';

type HashChoice = Pick<RangeRule, 'key'>;

export interface RangeHash {
  update(bytes: Uint8Array): unknown;
  digest(): string;
}

/** The value of an inventory's `algorithm` field. */
export function algorithmOf({ key }: HashChoice): string {
  return key === undefined ? 'sha256' : KEYED_ALGORITHM;
}

export function digestRange({ key }: HashChoice, frames: Uint8Array): string {
  return key === undefined ? hash('sha256', frames) : new KeyedHash(key).update(frames).digest();
}

/** Like `digestRange`, for a range that arrives in chunks. */
export function startRangeHash({ key }: HashChoice): RangeHash {
  if (key !== undefined) return new KeyedHash(key);
  const sha256 = createHash('sha256');
  return { update: (bytes) => sha256.update(bytes), digest: () => sha256.digest('hex') };
}

/** Combines range digests. Range boundaries do not depend on files, so neither does the result. */
export function combineDigests(ranges: readonly DigestedRange[]): string {
  return hash('sha256', ranges.map(({ sha256 }) => sha256).join());
}
