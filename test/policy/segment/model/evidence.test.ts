import { expect, test } from 'vitest';
import {
  framesEndOf,
  type LogTail,
  type TailFrames,
} from '../../../../src/policy/segment/model/evidence.js';

const TAIL: LogTail = { sealed: false, damagedBytes: 41, unfinished: false };
const FRAMES = { end: 5n } as TailFrames;

test.each<[string, LogTail | undefined, bigint | null]>([
  ['no tail', undefined, 3n],
  ['a tail without frames', TAIL, 3n],
  ['corrupt frames', { ...TAIL, frames: FRAMES }, 5n],
  ['a bad sector in blank space', { ...TAIL, frames: FRAMES, framesEndOffset: 3n }, 3n],
  ['a bad sector that can hide frames', { ...TAIL, frames: FRAMES, framesEndOffset: null }, null],
])('finds the end of the frames after three intact records and %s', (_, tail, expected) => {
  expect(framesEndOf(tail, 3n)).toBe(expected);
});
