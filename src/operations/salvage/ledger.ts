import { LOWEST_OFFSET } from '../../format/frame/frame.js';
import type { HealedBit } from '../../format/healing/heal-bits.js';
import type { FoundFrame } from '../../format/scan/find-frames.js';
import type { OffsetRange } from '../../basics/offset-ranges.js';
import type { OffsetFilter, OutOfSequenceReason } from '../../policy/segment/salvage/split-run.js';
import type { Damage } from './find-frames.js';

/** Maximum number of findings listed per kind. All findings are counted. */
const MAX_LISTED = 1000;

/** `path` is set if the copy has several files. */
interface InFile {
  readonly path?: string;
}

export interface SalvageDamage extends Damage, InFile {}

export interface OutOfSequenceFrame extends FoundFrame, InFile {
  readonly reason: OutOfSequenceReason;
}

export interface HealedInFile extends HealedBit, InFile {}

/** Counts are totals; lists contain the first 1000 items. */
export interface SalvageFindings {
  readonly records: number;
  /** Size of the salvaged frames. */
  readonly bytes: number;
  readonly firstOffset: bigint | null;
  readonly lastOffset: bigint | null;
  readonly damaged: {
    readonly count: number;
    readonly bytes: number;
    readonly list: readonly SalvageDamage[];
  };
  readonly outOfSequence: {
    readonly count: number;
    /** Whether these frames were included in the output on request. */
    readonly kept: boolean;
    readonly list: readonly OutOfSequenceFrame[];
  };
  /** Records recovered by correcting a single bit, if requested. */
  readonly healed: { readonly count: number; readonly list: readonly HealedInFile[] };
  /** Offsets missing before or between the salvaged records, or after them up to the end offset. */
  readonly missing: { readonly offsets: bigint; readonly list: readonly OffsetRange[] };
  /** Total trailing zero bytes in the files. */
  readonly blankTailBytes: number;
}

/** Tallies the frames that were found, written and skipped, in file order. */
export class SalvageLedger {
  readonly #end: bigint | null;
  #records = 0;
  #bytes = 0;
  #first: bigint | null = null;
  #last: bigint | null = null;
  #expectedOffset: bigint | null;
  #others = 0;
  #missing = 0n;
  #damages = 0;
  #damagedBytes = 0;
  #blankTailBytes = 0;
  #healed = 0;
  readonly #healedList: HealedInFile[] = [];
  readonly #otherList: OutOfSequenceFrame[] = [];
  readonly #gapList: OffsetRange[] = [];
  readonly #damageList: SalvageDamage[] = [];

  /** @param base the expected offset of the first record, if known. */
  constructor(base: bigint | null, { from, to }: OffsetFilter) {
    this.#expectedOffset = from ?? base;
    this.#end = to;
  }

  /** Advances the expected offset and records any gap before `first`. */
  addInSequence(first: bigint, last: bigint): void {
    if (this.#expectedOffset !== null && first > this.#expectedOffset)
      this.#addGap(this.#expectedOffset, first - 1n);
    this.#expectedOffset = last + 1n;
  }

  /** Counts written frames, whether in sequence or not. */
  addWritten(first: bigint, last: bigint, bytes: number): void {
    this.#records += Number(last - first) + 1;
    this.#bytes += bytes;
    this.#first ??= first;
    this.#last = last;
  }

  /** @param frames iterated lazily, only until the list is full. */
  addOutOfSequence(count: number, frames: () => Iterable<OutOfSequenceFrame>): void {
    this.#others += count;
    if (this.#otherList.length === MAX_LISTED) return;
    for (const frame of frames()) {
      this.#otherList.push(frame);
      if (this.#otherList.length === MAX_LISTED) return;
    }
  }

  addDamage(damage: SalvageDamage): void {
    this.#damages++;
    this.#damagedBytes += damage.bytes;
    list(this.#damageList, damage);
  }

  addHealed(record: HealedInFile): void {
    this.#healed += record.records ?? 1;
    list(this.#healedList, record);
  }

  addBlankTail(bytes: number): void {
    this.#blankTailBytes += bytes;
  }

  findings(keepAll: boolean): SalvageFindings {
    const nextOffset = this.#expectedOffset ?? LOWEST_OFFSET;
    if (this.#end !== null && this.#end >= nextOffset) this.#addGap(nextOffset, this.#end);
    return {
      records: this.#records,
      bytes: this.#bytes,
      firstOffset: this.#first,
      lastOffset: this.#last,
      damaged: { count: this.#damages, bytes: this.#damagedBytes, list: this.#damageList },
      outOfSequence: {
        count: this.#others,
        kept: keepAll && this.#others > 0,
        list: this.#otherList,
      },
      healed: { count: this.#healed, list: this.#healedList },
      missing: { offsets: this.#missing, list: this.#gapList },
      blankTailBytes: this.#blankTailBytes,
    };
  }

  #addGap(first: bigint, last: bigint): void {
    this.#missing += last - first + 1n;
    list(this.#gapList, { first, last });
  }
}

function list<T>(findings: T[], finding: T): void {
  if (findings.length < MAX_LISTED) findings.push(finding);
}
