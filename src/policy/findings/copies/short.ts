import { FORMATS } from '../../../format/frame-format.js';
import { isDamage } from '../../../format/scan/tail.js';
import { standingOfSize } from '../../seal/seal-standing.js';
import { sealStatusOf, type CopyFinding } from '../copy-facts.js';
import type { FileFacts } from '../file-facts.js';
import type { SealedFinding } from '../finding.js';
import { changesIn } from '../logs/changed.js';
import type { ExpectedEnd, Flaw, SealedFacts } from '../sealed-facts.js';

export const shortCopy: CopyFinding & SealedFinding = {
  term: 'short',
  aliases: ['short copy', 'under-filled'],
  summary: 'a copy that lacks records which others have',
  what:
    'For a sealed segment, the log files are smaller than the sealed size or absent. ' +
    'For an active segment, the copy is shorter than another and cannot be resynced while a replica is unavailable, ' +
    'or it ends before an offset that a consumer group has committed.',
  node: 'A running node backfills sealed segments from another replica, but not active segments.',
  next:
    'Stop the nodes and run "malachi repair --node NAME=LOG_DIR --node NAME=LOG_DIR ' +
    '--metadata FILE". Alternatively, let the node backfill once "malachi diagnose" reports that starting is safe.',
  tone: 'bad',
  meaning: 'The copy ends before the sealed length or a committed offset.',
  dependsOnSeal: true,
  describeCopy: (records) => `ends after ${records}`,
  appliesToCopy: (facts) =>
    facts.kind === 'unsealed'
      ? startsLate(facts.copy.firstOffset, facts.startOffset)
      : sealStatusOf(facts) === 'short',
  // A file truncated since the last check is already reported as changed.
  flaws: (facts) => (changesIn(facts).length > 0 ? [] : shortfallOf(facts)),
};

/** Whether a copy is known to lack the first records of its segment. */
function startsLate(firstOffset: bigint | null, startOffset: bigint | null): boolean {
  return firstOffset !== null && startOffset !== null && firstOffset > startOffset;
}

/** Checks a copy's last file for missing records. Overruns are left to settle. */
function shortfallOf({ file, end }: SealedFacts): Flaw[] {
  if (end?.kind !== 'seal' && end?.kind !== 'next_segment') return [];
  const { classification, validBytes, nextOffset } = file;
  const lack = end.kind === 'seal' ? shortfallAgainstSeal(file, end) : null;
  if (isDamage(classification) || nextOffset >= end.endOffset) {
    return lack === null ? [] : [{ position: null, offset: null, detail: lack }];
  }
  const bound = `${end.kind === 'seal' ? 'it is sealed' : 'the next segment begins'} at ${end.endOffset}`;
  const detail = `offsets ${nextOffset} to ${end.endOffset - 1n} are missing at its end: ${lack ?? bound}`;
  return [{ position: validBytes, offset: nextOffset, detail }];
}

/** Checks the sealed size and start offset. File sizes are not comparable in the batch format. */
function shortfallAgainstSeal(
  file: FileFacts,
  { seal, firstOffset, bytesBefore }: ExpectedEnd & { readonly kind: 'seal' },
): string | null {
  if (file.format === null || FORMATS[file.format].countsBySize) {
    const bytes = bytesBefore + (isDamage(file.classification) ? file.fileBytes : file.validBytes);
    const { standing } = standingOfSize(BigInt(bytes), seal, null);
    if (standing === 'short' || standing === 'missing')
      return `the copy has ${bytes} bytes, but the sealed size is ${seal.byteSize}`;
  }
  return startsLate(firstOffset, seal.startOffset)
    ? `the copy starts at offset ${firstOffset}, its segment at ${seal.startOffset}`
    : null;
}
