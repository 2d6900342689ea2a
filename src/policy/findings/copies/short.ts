import { FORMATS } from '../../../format/frame-format.js';
import { isDamage } from '../../../format/scan/tail.js';
import { standingOfSize } from '../../seal/seal-standing.js';
import { standingIn, type CopyFinding } from '../copy-facts.js';
import type { FileFacts } from '../file-facts.js';
import type { SealedFinding } from '../finding.js';
import { changesIn } from '../logs/changed.js';
import type { ExpectedEnd, Flaw, SealedFacts } from '../sealed-facts.js';

export const shortCopy: CopyFinding & SealedFinding = {
  term: 'short',
  aliases: ['short copy', 'under-filled'],
  summary: 'a copy that lacks records which others have',
  what:
    'Of a sealed segment: its log files take fewer bytes than the control plane recorded, or it has no files at all. ' +
    'Of an active one: it ends before another copy, and is not levelled while a copy is not at hand.',
  node: 'It fills a copy of a sealed segment from another replica once it runs (a backfill). Of an active one it does not.',
  next:
    'Nothing is to be cut. Mend it with the nodes stopped: "malachi repair --node NAME=LOG_ROOT --node NAME=LOG_ROOT ' +
    '--metadata FILE". Or let the node do it, once "malachi diagnose" says that a start costs nothing.',
  tone: 'bad',
  meaning: 'It ends before the recorded end.',
  story: (records) => `ends after ${records}`,
  holdsOfCopy: (facts) =>
    facts.kind === 'unsealed'
      ? startsLate(facts.copy.firstOffset, facts.startOffset)
      : standingIn(facts) === 'short',
  // Of a file that was cut since its last check, it would say the same once more.
  flaws: (facts) => (changesIn(facts).length > 0 ? [] : shortfallOf(facts)),
};

/** Whether a copy is known to lack the first records of its segment. */
function startsLate(firstOffset: bigint | null, startOffset: bigint | null): boolean {
  return firstOffset !== null && startOffset !== null && firstOffset > startOffset;
}

/** What a copy lacks, as its last file shows it. What stands behind its seal is no finding: settling gives it up. */
function shortfallOf({ file, end }: SealedFacts): Flaw[] {
  if (end?.kind !== 'seal' && end?.kind !== 'next_segment') return [];
  const { classification, validBytes, nextOffset } = file;
  const lack = end.kind === 'seal' ? lackAtSeal(file, end) : null;
  if (isDamage(classification) || nextOffset >= end.endOffset) {
    return lack === null ? [] : [{ position: null, offset: null, detail: lack }];
  }
  const bound = `${end.kind === 'seal' ? 'it is sealed' : 'the next segment begins'} at ${end.endOffset}`;
  const detail = `offsets ${nextOffset} to ${end.endOffset - 1n} are missing at its end: ${lack ?? bound}`;
  return [{ position: validBytes, offset: nextOffset, detail }];
}

/** By the sizes that a plan goes by; those of batches tell nothing. */
function lackAtSeal(
  file: FileFacts,
  { seal, firstOffset, bytesBefore }: ExpectedEnd & { readonly kind: 'seal' },
): string | null {
  if (file.format === null || FORMATS[file.format].countsBySize) {
    const bytes = bytesBefore + (isDamage(file.classification) ? file.fileBytes : file.validBytes);
    const { standing } = standingOfSize(BigInt(bytes), seal, null);
    if (standing === 'short' || standing === 'missing')
      return `the copy has ${bytes} of the ${seal.byteSize} bytes that are recorded of it`;
  }
  return startsLate(firstOffset, seal.startOffset)
    ? `the copy starts at offset ${firstOffset}, its segment at ${seal.startOffset}`
    : null;
}
