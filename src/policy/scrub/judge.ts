import type { TailClass } from '../../format/scan/tail.js';
import type { UnreadableFrame } from '../../format/scan/walk.js';
import type { SegmentGap } from '../findings/logs/gap.js';
import type { ScrubFinding } from './finding.js';
import type { DueEnd } from './shortfall.js';
import { shortfallOf } from './shortfall.js';
import { isDamage } from '../../format/scan/tail.js';

/** A stretch of bytes that holds no whole record. */
export interface DamagedStretch {
  readonly position: number;
  readonly bytes: number;
  /** Offset of the record that is due there. */
  readonly offset: bigint;
}

/** What one read of a sealed file found. Sizes in bytes. */
export interface SealedScan {
  readonly sizeBytes: number;
  /** Its size can be held against a seal. */
  readonly countsBySize: boolean;
  readonly unreadable: readonly UnreadableFrame[];
  readonly validBytes: number;
  readonly nextOffset: bigint;
  readonly classification: TailClass;
  /** Of a torn or rotten file, in order. */
  readonly damages: readonly DamagedStretch[];
  /** Those that were left out of `damages`. */
  readonly furtherDamages: number;
  /** SHA-256 of the valid bytes. */
  readonly digest: Buffer;
  /** SHA-256 of as many of them as the baseline has; `null` if they are fewer, or there is no baseline. */
  readonly baselineDigest: Buffer | null;
  readonly outOfSequence: number;
  readonly firstOutOfSequencePosition: number | null;
  /** Behind the last record that its index tells of, if that is behind the good ones; else `null`. */
  readonly namedEnd: bigint | null;
  /** What is wrong with its sidecar index; `null` if nothing is. */
  readonly badIndex: { readonly detail: string; readonly position: number | null } | null;
  /** In front of the next file of the log. */
  readonly gap: SegmentGap | null;
}

/** What was seen of a file when its frames were whole. */
export interface Baseline {
  readonly validBytes: number;
  /** SHA-256 of those bytes. */
  readonly digest: Buffer;
}

/**
 * Judges a read of a sealed file.
 *
 * @param baseline `null` if the file, or the copy that it is in, was not there when the last check was made.
 * @param due where its records have to end, if that is known.
 * @param marked whether it has a `.sealed` marker: a node cuts off blank room before it makes that.
 */
export function judgeScan(
  scan: SealedScan,
  baseline: Baseline | null,
  due: DueEnd | null,
  marked: boolean,
): ScrubFinding[] {
  const { gap, badIndex, classification } = scan;
  const findings: ScrubFinding[] = isDamage(classification)
    ? damageFindings(scan, classification)
    : wholeFindings(scan, baseline, due?.endOffset ?? null);
  for (const { position, firstOffset: offset, records } of scan.unreadable) {
    findings.push({
      kind: 'rot',
      position,
      offset,
      detail: `the checksum of a batch holds, and its ${records} records cannot be read`,
    });
  }
  // Of a file that was cut, it says the same once more.
  const isChanged = findings.some(({ kind }) => kind === 'changed');
  const missing = isChanged ? null : due ? shortfallOf(scan, due) : lostEndOf(scan, marked);
  if (missing) findings.push(missing);
  // An index of what was lost is the proof of it, and not to be made anew.
  const isProof = scan.namedEnd !== null && (!due || scan.nextOffset < due.endOffset);
  if (badIndex && !isProof) {
    const { position, detail } = badIndex;
    findings.push({ kind: 'bad_index', position, offset: null, detail });
  }
  if (scan.outOfSequence > 0) {
    const detail = `${scan.outOfSequence} records carry another offset than their place in the file has`;
    const position = scan.firstOutOfSequencePosition;
    findings.push({ kind: 'gaps', position, offset: null, detail });
  }
  if (gap) {
    const what = gap.kind === 'missing' ? 'missing in front of' : 'also in';
    const detail = `offsets ${gap.first} to ${gap.last} are ${what} ${gap.before.replace(/^.*\//, '')}`;
    findings.push({ kind: 'gaps', position: scan.validBytes, offset: gap.first, detail });
  }
  return findings;
}

/**
 * Where nothing else tells where a sealed file ends, two things tell that it lost its end at a record's bound: its index has
 * records behind it, or blank room is there, which a node cuts off when it seals.
 */
function lostEndOf(scan: SealedScan, marked: boolean): ScrubFinding | null {
  const { classification, namedEnd, nextOffset, sizeBytes, validBytes } = scan;
  if (isDamage(classification)) return null;
  const found = { kind: 'gaps', position: validBytes, offset: nextOffset } as const;
  if (namedEnd !== null) {
    const lost = `offsets ${nextOffset} to ${namedEnd - 1n} or more`;
    return {
      ...found,
      detail: `${lost} are missing at its end: its index tells of them, or its manifest`,
    };
  }
  if (!marked || classification !== 'blank') return null;
  const zeros = `${sizeBytes - validBytes} zeros stand at its end`;
  return { ...found, detail: `${zeros}, which sealing cuts off: records stood there` };
}

function damageFindings(scan: SealedScan, kind: 'torn' | 'rot'): ScrubFinding[] {
  const last = scan.damages.length - 1;
  return scan.damages.map(({ position, bytes, offset }, at) => {
    const more = at === last && scan.furtherDamages > 0 ? `; ${scan.furtherDamages} more` : '';
    const detail = `${bytes} bytes hold no whole record${more}`;
    return { kind: at === 0 ? kind : 'rot', position, offset, detail };
  });
}

/**
 * A sealed file may grow, by a backfill, and may be cut down to its seal; all else that was there before has to
 * be there still.
 */
function wholeFindings(
  scan: SealedScan,
  baseline: Baseline | null,
  dueEnd: bigint | null,
): ScrubFinding[] {
  if (!baseline) return [];
  const { validBytes, nextOffset, baselineDigest } = scan;
  if (validBytes < baseline.validBytes) {
    if (nextOffset === dueEnd) return [];
    const detail = `its records ended at byte ${baseline.validBytes}, now at byte ${validBytes}`;
    return [{ kind: 'changed', position: validBytes, offset: nextOffset, detail }];
  }
  if (baselineDigest?.equals(baseline.digest) === true) return [];
  const detail = `its frames hold, and are not those that were there before: SHA-256 ${scan.digest.toString('hex')}`;
  return [{ kind: 'changed', position: null, offset: null, detail }];
}
