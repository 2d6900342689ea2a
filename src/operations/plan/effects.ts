import { MAX_U64 } from '../../basics/bigints.js';
import { groupBy, itemAt, sumOf } from '../../basics/lists.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Diagnosis } from '../diagnose/diagnose.js';
import type { Examination } from '../diagnose/examine.js';
import type { RepairResult, RepairedSegment } from '../repair/repair-result.js';
import type { SealResult } from '../settle/seal-result.js';
import { EMPTY_REPAIR_PREVIEW } from '../../policy/assess/repair-preview.js';
import {
  countOffsets,
  intersectRanges,
  mergeRanges,
  subtractRanges,
} from '../../policy/common/offset-ranges.js';
import { recoveredOffsets } from '../../policy/repair/span-findings.js';
import type { CopyPlan, PlannedLoss, SegmentOffsets } from '../../policy/plan/plan.js';

export interface StagedDiagnosis {
  readonly examination: Examination;
  readonly diagnosis: Diagnosis;
}

type CopyEffect = Pick<CopyPlan, 'action' | 'copiedRecords' | 'overrunRecords'>;

const REWRITTEN = ['mended', 'healed', 'spliced', 'filled'];
export const NO_EFFECT: CopyEffect = { action: 'none', copiedRecords: 0n, overrunRecords: 0n };

/** Records what the staged repairs did to the records, which a list of files cannot show. */
export class Effects {
  readonly reconstructed: SegmentOffsets[] = [];
  /** Reasons for which the engine left segments unchanged. */
  readonly problems: Problem[] = [];
  readonly #losses: PlannedLoss[] = [];
  readonly #copies = new Map<string, CopyEffect>();

  of(segment: string, node: string): CopyEffect {
    return this.#copies.get(`${segment}/${node}`) ?? NO_EFFECT;
  }

  /** Equal losses on several nodes are listed once. */
  get losses(): PlannedLoss[] {
    const keyOf = ({ segment, kind, offsets, reason }: PlannedLoss): string =>
      [segment, kind, reason, ...offsets.flatMap(({ first, last }) => [first, last])].join();
    return [...groupBy(this.#losses, keyOf).values()].map((group) => ({
      ...itemAt(group, 0),
      nodes: [...new Set(group.flatMap(({ nodes }) => nodes))],
    }));
  }

  /** Returns the number of copies that changed. */
  addRepairs({ segments, errors }: RepairResult, before: StagedDiagnosis): number {
    this.problems.push(...errors.filter(({ code }) => code === 'EMETADATA'));
    return sumOf(segments, (segment) => this.#addRepair(segment, before));
  }

  /** Returns the number of copies that changed. */
  addSettling(results: readonly SealResult[], { diagnosis }: StagedDiagnosis): number {
    const settled = results.filter(({ changedFiles }) => changedFiles > 0);
    const unowned = new Map(diagnosis.segments.map((one) => [one.segment, one.unowned]));
    for (const { segment, replica: node, droppedRecords } of settled) {
      const effect = this.of(segment, node);
      this.#copies.set(`${segment}/${node}`, {
        ...effect,
        action: effect.action === 'none' ? 'truncate' : effect.action,
        overrunRecords: effect.overrunRecords + (droppedRecords ? BigInt(droppedRecords) : 0n),
      });
      const offsets = unowned.get(segment) ?? [];
      const reason = 'the metadata assigns these offsets to no segment';
      if (offsets.length > 0 && droppedRecords)
        this.#losses.push({ segment, kind: 'discarded', nodes: [node], offsets, reason });
    }
    return settled.length;
  }

  addRemoval(segment: string, node: string): void {
    const reason = 'the copy is removed, because this node is not a replica of the segment';
    this.#losses.push({ segment, kind: 'removed', nodes: [node], offsets: [], reason });
  }

  #addRepair(result: RepairedSegment, { examination, diagnosis }: StagedDiagnosis): number {
    const { segment, healed, spliced, rejected, control, endOffset } = result;
    const copies = result.copies.filter(({ outcome }) => REWRITTEN.includes(outcome));
    if (copies.length === 0) return 0;
    const earlierPlaceholders = diagnosis.filled.filter((range) => range.segment === segment);
    const placeholders = subtractRanges(result.filled, earlierPlaceholders);
    const { copies: previews, differing } =
      examination.cluster.repairPreviews.get(segment) ?? EMPTY_REPAIR_PREVIEW;
    const isRejected = (node: string) => rejected?.some((source) => source.in === node);
    const chosenOffsets = [...previews].flatMap(([node, { intact }]) =>
      isRejected(node) ? [] : intact,
    );
    // A rejected copy loses nothing where the chosen history has the same records.
    const shared = subtractRanges(mergeRanges(chosenOffsets), differing);
    const end = control?.state === 'sealed' && endOffset !== null ? endOffset : MAX_U64;
    for (const { replica: node, taken, reason } of copies) {
      if (node === null) continue;
      const loss = { segment, nodes: [node] };
      const intact = previews.get(node)?.intact ?? [];
      this.#copies.set(`${segment}/${node}`, {
        action: 'repair',
        copiedRecords: this.of(segment, node).copiedRecords + countOffsets(taken),
        overrunRecords: countOffsets(intersectRanges(intact, { first: end, last: MAX_U64 })),
      });
      const first = rejected?.find((source) => source.in === node)?.fromOffset;
      if (first !== undefined) {
        const offsets = subtractRanges(intersectRanges(intact, { first, last: end - 1n }), shared);
        this.#losses.push({ ...loss, kind: 'discarded', offsets, reason });
      } else if (reason !== null)
        this.#losses.push({ ...loss, kind: 'removed', offsets: [], reason });
      if (placeholders.length > 0)
        this.#losses.push({ ...loss, kind: 'placeholders', offsets: placeholders, reason: null });
    }
    const offsets = [...healed, ...spliced].map(recoveredOffsets);
    if (offsets.length > 0) this.reconstructed.push({ segment, offsets: mergeRanges(offsets) });
    return copies.length;
  }
}
