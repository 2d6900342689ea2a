import { BATCH_MAGIC } from '../../format/batch/batch-head.js';
import { MAGIC } from '../../format/frame/frame.js';
import type { DamageView } from '../../engine/reading/damage-view.js';

/** Displayed in place of a masked byte. */
export const HIDDEN_BYTE = '··';

const MAGICS = [MAGIC.toString(16), BATCH_MAGIC.toString('hex')];

/**
 * Masks every byte that could belong to a key or value. Field boundaries are unknown in corrupt
 * data, so only zeros and the magic number at the expected frame start remain visible.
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
