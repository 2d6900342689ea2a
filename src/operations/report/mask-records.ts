import { BATCH_MAGIC } from '../../format/batch/batch-head.js';
import { MAGIC } from '../../format/frame/frame.js';
import type { DamageView } from '../../engine/reading/damage-view.js';

/** Stands for a byte that is not shown. */
export const HIDDEN_BYTE = '··';

const MAGICS = [MAGIC.toString(16), BATCH_MAGIC.toString('hex')];

/**
 * The view with every byte hidden that may be part of a key or a value. Behind a damage nobody knows which those are,
 * so that only zeros are left, and the two bytes by which a frame starts, where one is due.
 */
export function withoutRecords(view: DamageView): DamageView {
  const damageDigit = (view.position - view.start) * 2;
  const magic = MAGICS.find((hex) => view.bytes.startsWith(hex, damageDigit));
  const bytes = view.bytes.match(/../g) ?? [];
  const maskedBytes = bytes.map((byte, at) => {
    const isMagic =
      magic !== undefined && at * 2 >= damageDigit && at * 2 < damageDigit + magic.length;
    return byte === '00' || isMagic ? byte : HIDDEN_BYTE;
  });
  return { ...view, bytes: maskedBytes.join('') };
}
