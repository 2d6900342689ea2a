import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { compareUtf8 } from '../../src/control-plane/utf8-order.js';

test('sorts strings by their UTF-8 bytes', async () => {
  const text = fc.string({ unit: 'binary' });
  await fc.assert(
    fc.property(text, text, (a, b) => {
      const bytes = Buffer.compare(Buffer.from(a), Buffer.from(b));
      expect(Math.sign(compareUtf8(a, b))).toBe(bytes);
    }),
  );
});

test('sorts code points above U+FFFF after U+FFFD, unlike UTF-16 order', () => {
  expect(compareUtf8('\u{1f600}', '\ufffd')).toBeGreaterThan(0);
  expect('\u{1f600}' < '\ufffd').toBe(true);
});
