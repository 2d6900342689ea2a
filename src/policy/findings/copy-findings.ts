import { behindCopy } from './copies/behind.js';
import { damagedCopy } from './copies/damaged.js';
import { goodAfterSettleCopy } from './copies/good-after-settle.js';
import { goodCopy } from './copies/good.js';
import { missingCopy } from './copies/missing.js';
import { orphanedFenceCopy } from './copies/orphaned-fence.js';
import { shortCopy } from './copies/short.js';
import { strayCopy } from './copies/stray.js';
import { unknownCopy } from './copies/unknown.js';
import { badIndex } from './files/bad-index.js';

/** Every state of a copy, the worst first; `stateOf` tells which holds. */
export const COPY_FINDINGS = {
  damaged: damagedCopy,
  missing: missingCopy,
  short: shortCopy,
  orphaned_fence: orphanedFenceCopy,
  unknown: unknownCopy,
  behind: behindCopy,
  stray: strayCopy,
  bad_index: badIndex,
  good_after_settle: goodAfterSettleCopy,
  good: goodCopy,
};
