import { describe, expect, test } from 'vitest';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import type { Halt } from '../../../src/format/scan/halt.js';
import {
  TAIL_CLASSES,
  actionFor,
  classifyTail,
  integrityVerdict,
  isDamage,
  legacyDeclaredSize,
  readTailShape,
  type IntegrityVerdict,
  type TailAction,
  type TailClass,
} from '../../../src/format/scan/tail.js';

const VALID_BYTES = 100;

const zeros = (length: number) => Buffer.alloc(length);
const data = (length: number) => Buffer.alloc(length, 0xaa);

/** The first `written` bytes of a frame whose header declares `size` bytes in all. */
function frame(size: number, written = size): Buffer {
  const bytes = data(size);
  bytes.write('MQ');
  bytes.writeUInt32BE(size - 10, 2);
  return bytes.subarray(0, written);
}

const fileWith = (tail: Buffer[]) => memorySource(Buffer.concat([data(VALID_BYTES), ...tail]));
const shapeOf = (...tail: Buffer[]) => readTailShape(fileWith(tail), VALID_BYTES);

test.each<[string, Buffer, number]>([
  ['a complete header', frame(50, 10), 50],
  ['a partial header', frame(50, 9), 0],
  ['a header without the magic', data(50), 0],
])('reads the declared size of %s', (_, window, size) => {
  expect(legacyDeclaredSize(window, window.length)).toBe(size);
});

describe('the shape of a tail', () => {
  test.each<[string, Buffer[], number, number, number, boolean]>([
    // description, tail, trailing bytes, written bytes, blank bytes, zeros start inside the frame
    ['no bytes', [], 0, 0, 0, false],
    ['only zeros', [zeros(30)], 30, 0, 30, false],
    ['one byte before zeros', [data(1), zeros(30)], 31, 1, 30, false],
    ['zeros between data', [data(5), zeros(30), data(1)], 36, 36, 0, false],
    ['zeros from the last byte of a frame', [frame(50, 49), zeros(30)], 79, 49, 30, true],
    ['zeros after a frame', [frame(50), zeros(30)], 80, 50, 30, false],
    [
      'data in the last byte of the window',
      [zeros(65535), data(1), zeros(9)],
      65545,
      65536,
      0,
      false,
    ],
    ['data after the window', [frame(50, 20), zeros(65516), data(9)], 65545, 20, 65525, true],
  ])('measures %s', (_, tail, trailingBytes, writtenBytes, blankTailBytes, isInside) => {
    expect(shapeOf(...tail)).toEqual({
      position: VALID_BYTES,
      trailingBytes,
      writtenBytes,
      blankTailBytes,
      zerosStartInsideFrame: isInside,
      zerosReachTheEnd: blankTailBytes > 0,
    });
  });

  test('follows the given rule for the declared size', () => {
    const file = fileWith([data(5), zeros(5)]);
    const shape = readTailShape(file, VALID_BYTES, (_, writtenBytes) => writtenBytes + 1);
    expect(shape.zerosStartInsideFrame).toBe(true);
  });
});

test.each<[string, Halt, Buffer[], TailClass, IntegrityVerdict['reason'] | null]>([
  ['no tail', 'eof', [], 'clean', null],
  ['preallocated space', 'blank', [zeros(30)], 'blank', null],
  ['a file that ends inside a frame', 'eof', [frame(50, 1)], 'torn', 'incomplete'],
  ['a frame that turns to zeros', 'bad_crc', [frame(50, 49), zeros(1)], 'torn', 'incomplete'],
  ['a corrupt frame before zeros', 'bad_crc', [frame(50), zeros(30)], 'rot', 'bad_crc'],
  ['a corrupt frame at the end', 'bad_payload', [frame(50)], 'rot', 'bad_payload'],
  ['a corrupt frame larger than the window', 'bad_crc', [frame(70000)], 'rot', 'bad_crc'],
  ['garbage before zeros', 'bad_magic', [data(20), zeros(30)], 'rot', 'bad_magic'],
])('classifies %s as the server does', (_, halt, tail, tailClass, reason) => {
  const shape = shapeOf(...tail);
  expect(classifyTail(halt, shape)).toBe(tailClass);
  expect(integrityVerdict({ halt, tail: shape, classification: tailClass }, false, false)).toEqual(
    reason && {
      reason,
      position: VALID_BYTES,
      unreadableBytes: shape.trailingBytes,
      sealed: false,
    },
  );
});

test('does not count preallocated zeros as unreadable', () => {
  const tail = shapeOf(frame(50), zeros(30));
  const verdict = integrityVerdict({ halt: 'bad_crc', tail, classification: 'rot' }, true, true);
  expect(verdict).toMatchObject({ unreadableBytes: 50, sealed: true });
});

test.each<[TailClass, TailAction, TailAction]>([
  ['clean', 'none', 'none'],
  ['blank', 'none', 'none'],
  ['torn', 'discard_tail', 'preserve'],
  ['rot', 'preserve', 'preserve'],
])('recovers a %s tail with %s, or with %s if the file is sealed', (tail, unsealed, sealed) => {
  expect([actionFor(tail, false), actionFor(tail, true)]).toEqual([unsealed, sealed]);
});

test('only torn and rotten tails fail verification', () => {
  expect([...TAIL_CLASSES, null, undefined].filter(isDamage)).toEqual(['torn', 'rot']);
});
