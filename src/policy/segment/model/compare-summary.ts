import { countsOf } from '../../../basics/lists.js';
import {
  COMPARE_VERDICTS,
  contentOf,
  fileLayout,
  type CompareVerdict,
  type ComparedSegment,
} from './compare-verdict.js';
import type { CopyHolding } from './copy-holding.js';
import { failsComparison } from './compare-weights.js';

export interface CompareSummary {
  readonly segments: number;
  /** Whether the copies' files are byte-identical; `null` if nothing was compared. */
  readonly wholeFile: 'same' | 'differs' | null;
  /** Whether all copies hold the same records; `null` if nothing was compared. */
  readonly content: 'same' | 'differs' | null;
  /** Whether the copies match the metadata; `unavailable` without metadata. */
  readonly control: 'ok' | 'mismatch' | 'unavailable';
  /** Total number of gaps and overlaps between consecutive files. */
  readonly gaps: number;
  /** How many segments got each verdict. */
  readonly verdicts: Readonly<Record<CompareVerdict, number>>;
  readonly passed: boolean;
}

/** Accumulates per-segment results into a summary. */
export class ComparisonTally {
  readonly #verdicts = countsOf(COMPARE_VERDICTS);
  readonly #hasMetadata: boolean;
  #segments = 0;
  /** Segments with two copies or more. */
  #compared = 0;
  #sameFiles = true;
  #sameContent = true;
  #mismatch = false;
  #agree = true;
  #gaps = 0;

  constructor(hasMetadata: boolean) {
    this.#hasMetadata = hasMetadata;
  }

  add(segment: ComparedSegment): void {
    const { copies, verdict, unlisted, offSeal } = segment;
    const holdings = [...copies.values()];
    this.#segments++;
    this.#verdicts[verdict]++;
    if (holdings.length > 1) {
      this.#compared++;
      this.#sameFiles &&= allEqual(holdings, fileLayout);
      this.#sameContent &&= allEqual(holdings, contentOf);
    }
    this.#agree &&= !failsComparison(segment);
    this.#mismatch ||= offSeal.length > 0 || (unlisted && verdict !== 'benign');
    for (const { gaps } of holdings) this.#gaps += gaps.length;
  }

  /**
   * The comparison passes only if copies were compared with each other and with the metadata, and
   * no difference was found and no copy needs settling.
   *
   * @param complete whether every requested segment was compared.
   */
  summary(complete: boolean): CompareSummary {
    const wordFor = (isSame: boolean): 'same' | 'differs' | null =>
      this.#compared === 0 ? null : isSame ? 'same' : 'differs';
    const control = !this.#hasMetadata ? 'unavailable' : this.#mismatch ? 'mismatch' : 'ok';
    const isSound = this.#agree && this.#compared > 0;
    return {
      segments: this.#segments,
      wholeFile: wordFor(this.#sameFiles),
      content: wordFor(this.#sameContent),
      control,
      gaps: this.#gaps,
      verdicts: this.#verdicts,
      passed: complete && isSound && control === 'ok',
    };
  }
}

/** An unreadable copy is never equal to another copy. */
function allEqual(copies: readonly CopyHolding[], trait: (copy: CopyHolding) => string): boolean {
  const [first] = copies;
  return copies.every(
    (copy) =>
      copy.status !== 'unreadable' &&
      first !== undefined &&
      (copy === first || trait(copy) === trait(first)),
  );
}
