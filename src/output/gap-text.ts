import { dirname } from 'node:path';
import type { SegmentGap } from '../policy/segment/model/copy-holding.js';
import { gapText } from '../policy/segment/findings/logs.js';
import { safeText } from '../basics/safe-text.js';

/** Describes a gap between log files on one line, prefixed with the segment directory. */
export function gapLine(gap: SegmentGap): string {
  return safeText(`${dirname(gap.before)}: ${gap.kind}: ${gapText(gap)}`);
}
