/* Chooses between SHA-256, for inventories that are stored, and the keyed hash of agents. */
import { hash } from 'node:crypto';
import { KEYED_ALGORITHM, KeyedHash } from '../../format/digest/keyed-hash.js';
import type { DigestedRange, RangeRule } from '../model/digested-range.js';
import { KeyedRangeStream } from './keyed-range-stream.js';
import { RangeStream } from './range-stream.js';

type HashChoice = Pick<RangeRule, 'key'>;

/** The value of an inventory's `algorithm` field. */
export function algorithmOf({ key }: HashChoice): string {
  return key === undefined ? 'sha256' : KEYED_ALGORITHM;
}

export function digestRange({ key }: HashChoice, frames: Uint8Array): string {
  return key === undefined ? hash('sha256', frames) : new KeyedHash(key).update(frames).digest();
}

/** @param rule must be restricted to one segment with `ruleFor`. */
export function rangeStreamFor(rule: RangeRule): RangeStream | KeyedRangeStream {
  return rule.key === undefined ? new RangeStream(rule) : new KeyedRangeStream(rule, rule.key);
}

/** Combines range digests. Range boundaries do not depend on files, so neither does the result. */
export function combineDigests(ranges: readonly DigestedRange[]): string {
  return hash('sha256', ranges.map(({ sha256 }) => sha256).join());
}
