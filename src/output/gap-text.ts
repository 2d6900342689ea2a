import { dirname } from 'node:path';
import type { SegmentGap } from '../policy/model/copy-holding.js';
import { gapText } from '../policy/findings/logs/gap.js';
import { safeText } from './safe-text.js';

/** A gap in one line that names the directory too. */
export function gapLine(gap: SegmentGap): string {
  return safeText(`${dirname(gap.before)}: ${gap.kind}: ${gapText(gap)}`);
}
