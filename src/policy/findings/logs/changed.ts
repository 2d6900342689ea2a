import { isDamage } from '../../../format/scan/tail.js';
import type { SealedFinding } from '../finding.js';
import type { Flaw, SealedFacts } from '../sealed-facts.js';

export const changedFile: SealedFinding = {
  term: 'changed',
  summary: 'a sealed file whose frames are valid but changed since the last check',
  what:
    'A sealed file may only grow by backfill or be truncated to the sealed length. In this file, records were removed or ' +
    'replaced. The checksums are valid, so the cause is a write, not rot.',
  node: 'The node does not detect the change.',
  next:
    'Find out what wrote to the file, and check the replicas with "malachi compare". If the change was intended, run ' +
    '"malachi scrub --accept FILE". Pass --quarantine so that scrub recognizes changes made by repair and settle.',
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
  const detail = `the frames are valid but changed since the last check: SHA-256 ${digest.toString('hex')}`;
  return [{ position: null, offset: null, detail }];
}
