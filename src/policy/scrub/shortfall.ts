import type { TailClass } from '../../format/scan/tail.js';
import { isDamage } from '../../format/scan/tail.js';
import type { Seal } from '../seal-decision.js';
import { standingOfSize } from '../seal-standing.js';
import type { ScrubFinding } from './finding.js';

/**
 * Where the records of a sealed file end, as far as that is known:
 *
 * - `seal`: the last file of a copy that is to hold this seal, behind files of so many bytes
 * - `next_segment`: the last file of a copy, by where the next segment of its range begins
 * - `bound`: whatever it lacks is no matter of this file: the next one of its log tells it, or the copy is no replica
 */
export type DueEnd =
  | {
      readonly kind: 'seal';
      readonly endOffset: bigint;
      readonly seal: Seal;
      readonly bytesBefore: number;
    }
  | { readonly kind: 'next_segment' | 'bound'; readonly endOffset: bigint };

/** What a read found of a file. Sizes in bytes. */
interface FileEnd {
  readonly classification: TailClass;
  readonly countsBySize: boolean;
  readonly sizeBytes: number;
  readonly validBytes: number;
  readonly nextOffset: bigint;
}

/**
 * What a copy lacks at its end. It is held against its seal by the sizes that a plan goes by, too. What stands behind that is
 * no finding: settling gives it up.
 */
export function shortfallOf(file: FileEnd, due: DueEnd): ScrubFinding | null {
  if (due.kind === 'bound') return null;
  const { classification, sizeBytes, validBytes, nextOffset } = file;
  const isWhole = !isDamage(classification);
  const endsEarly = isWhole && nextOffset < due.endOffset;
  let reason = `${due.kind === 'seal' ? 'it is sealed' : 'the next segment begins'} at ${due.endOffset}`;
  if (due.kind === 'seal' && file.countsBySize) {
    const { seal, bytesBefore } = due;
    const stored = BigInt(bytesBefore + (isWhole ? validBytes : sizeBytes));
    const { standing } = standingOfSize(stored, seal, null);
    reason = `the copy has ${stored} of the ${seal.byteSize} bytes that are recorded of it`;
    if (!endsEarly && (standing === 'short' || standing === 'missing')) {
      return { kind: 'short', position: null, offset: null, detail: reason };
    }
  }
  if (!endsEarly) return null;
  const detail = `offsets ${nextOffset} to ${due.endOffset - 1n} are missing at its end: ${reason}`;
  return { kind: 'short', position: validBytes, offset: nextOffset, detail };
}
