import { isDamage } from '../../../format/scan/tail.js';
import type { SealedFinding } from '../finding.js';
import type { Flaw, SealedFacts } from '../sealed-facts.js';

export const changedFile: SealedFinding = {
  term: 'changed',
  summary: 'a sealed file whose frames hold, and are not those that were there',
  what:
    'What is sealed must not change: it may only grow, by a backfill, or be cut down to its seal. The records ' +
    'that an earlier check saw are not all there any more, or others stand in their place, with checksums ' +
    'that hold. No rot does that: somebody wrote to the file.',
  node: 'It notices nothing.',
  next:
    'Find out who wrote: "malachi compare" tells whether the copies still agree. If it was on purpose, ' +
    '"malachi scrub --accept FILE" takes the file as it is now. What a repair or a settle changed is no finding ' +
    'where --quarantine names what they kept.',
  spoilsFrames: true,
  flaws: changesIn,
};

export function changesIn({ file, baseline, baselineDigest, digest, end }: SealedFacts): Flaw[] {
  const { classification, validBytes, nextOffset } = file;
  if (!baseline || isDamage(classification)) return [];
  if (validBytes < baseline.validBytes) {
    if (nextOffset === end?.endOffset) return [];
    const detail = `its records ended at byte ${baseline.validBytes}, now at byte ${validBytes}`;
    return [{ position: validBytes, offset: nextOffset, detail }];
  }
  if (baselineDigest?.equals(baseline.digest) === true) return [];
  const detail = `its frames hold, and are not those that were there before: SHA-256 ${digest.toString('hex')}`;
  return [{ position: null, offset: null, detail }];
}
