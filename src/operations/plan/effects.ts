import { MAX_U64 } from '../../basics/bigints.js';
import { itemAt, sumOf } from '../../basics/lists.js';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { unrecoverableIn } from '../../policy/segment/assess/diagnose-segment.js';
import { EMPTY_REPAIR_PREVIEW, foreignKindOf } from '../../policy/segment/assess/repair-preview.js';
import {
  countOffsets,
  commonRanges,
  intersectRanges,
  mergeRanges,
  subtractRanges,
  edgesOf,
  type OffsetRange,
} from '../../basics/offset-ranges.js';
import type { ReconstructionOptions } from '../../policy/segment/model/reconstructed-record.js';
import { unprovenOf, type SegmentUnproven } from '../../policy/segment/model/unproven.js';
import { whyOverrunIsLoss, type SealOrigin } from '../../policy/advice/plan/overrun-loss.js';
import type {
  CopyPlan,
  PlannedLoss,
  SegmentOffsets,
  NodeOffsets,
} from '../../policy/advice/plan/plan.js';
import type { Taken } from '../../policy/segment/repair/layout.js';
import { recoveredOffsets } from '../../policy/segment/repair/span-findings.js';
import type { Diagnosis } from '../diagnose/diagnosis.js';
import type { Examination } from '../diagnose/examine.js';
import type { RepairResult, RepairedSegment } from '../repair/repair-result.js';
import type { CopyResult } from '../settle/copy-result.js';
import type { SegmentDiscards } from './discarded-records.js';
import { sealOf } from '../../control-plane/seal.js';

export interface StagedDiagnosis {
  readonly examination: Examination;
  readonly diagnosis: Diagnosis;
}

type CopyEffect = Pick<CopyPlan, 'action' | 'copiedRecords' | 'overrunRecords'>;

const REWRITTEN = ['mended', 'healed', 'spliced', 'filled'];
const FOREIGN = 'this node is not a replica of the segment, and its copy has another history';
export const NO_EFFECT: CopyEffect = { action: 'none', copiedRecords: 0n, overrunRecords: 0n };

/** Records what the staged repairs did to the records, which a list of files cannot show. */
export class Effects {
  readonly reconstructed: SegmentOffsets[] = [];
  readonly donated: NodeOffsets[] = [];
  readonly unproven: SegmentUnproven[] = [];
  discardedRecords = 0n;
  expiredRecords = 0n;
  /** Intact records that are dropped although no seal excludes them. Each entry has one node. */
  readonly dropped: NodeOffsets[] = [];
  readonly #overruns: NodeOffsets[] = [];
  readonly #expired: NodeOffsets[] = [];
  /** By segment, the result of the last attempt. */
  readonly #notReconstructed = new Map<string, readonly OffsetRange[]>();
  /** Copies that lose records through the operator's choice, with the reason. */
  readonly #rejected = new Map<string, string | null>();
  /** Removed copies of another history. No seal applies to their records. */
  readonly #foreign = new Set<string>();
  /** Reasons for which the engine left segments unchanged. */
  readonly problems: Problem[] = [];
  readonly #losses: PlannedLoss[] = [];
  readonly #copies = new Map<string, CopyEffect>();

  of(segment: string, node: string): CopyEffect {
    return this.#copies.get(`${segment}/${node}`) ?? NO_EFFECT;
  }

  /** Equal losses on several nodes are listed once. */
  get losses(): PlannedLoss[] {
    return byNodes(this.#losses, ({ kind, reason }) => `${kind} ${reason}`);
  }

  get overruns(): NodeOffsets[] {
    return byNodes(this.#overruns);
  }

  get expired(): NodeOffsets[] {
    return byNodes(this.#expired);
  }

  /** Accounts for the records of a segment that the Raft log deletes. They are no loss. */
  addExpired(
    segment: string,
    nodes: readonly string[],
    { records, byNode }: SegmentDiscards,
  ): void {
    this.expiredRecords += records;
    for (const node of nodes)
      this.#expired.push({ segment, nodes: [node], offsets: byNode.get(node) ?? [] });
  }

  /** Records what these repairs, which may be dry runs, failed to reconstruct. */
  addAttempts(
    results: readonly RepairedSegment[],
    { diagnosis }: { readonly diagnosis: Diagnosis },
  ): void {
    for (const result of results) {
      // Records that an earlier pass replaced with placeholders no longer appear corrupt.
      const earlier = this.#notReconstructed.get(result.segment) ?? [];
      const replaced = commonRanges(earlier, result.filled);
      const offsets = mergeRanges([...replaced, ...stillCorrupt(result, diagnosis)]);
      this.#notReconstructed.set(result.segment, offsets);
    }
  }

  get notReconstructed(): SegmentOffsets[] {
    return [...this.#notReconstructed].flatMap(([segment, offsets]) =>
      offsets.length > 0 ? { segment, offsets } : [],
    );
  }

  /** Accounts for the records that the final copies of a segment lack. */
  addDiscards(
    segment: string,
    { records, byNode }: SegmentDiscards,
    entry: ListedSegment | undefined,
    origin: SealOrigin,
  ): void {
    this.discardedRecords += records;
    const end = entry?.state === 'sealed' ? sealOf(entry).endOffset : MAX_U64;
    const longer = [...byNode.values()].filter((ranges) => ranges.some(({ last }) => last >= end));
    const doubt = whyOverrunIsLoss(origin, longer.length);
    for (const [node, discarded] of byNode) {
      const place = { segment, nodes: [node] };
      if (this.#foreign.has(`${segment}/${node}`)) {
        this.#losses.push({ ...place, kind: 'discarded', offsets: discarded, reason: FOREIGN });
        continue;
      }
      const overrun = intersectRanges(discarded, { first: end, last: MAX_U64 });
      const offsets = subtractRanges(discarded, overrun);
      const reason = this.#rejected.get(`${segment}/${node}`);
      if (overrun.length > 0) this.#overruns.push({ ...place, offsets: overrun });
      if (offsets.length > 0) this.dropped.push({ ...place, offsets });
      if (doubt !== null)
        this.#losses.push({ ...place, kind: 'discarded', offsets: discarded, reason: doubt });
      else if (reason !== undefined && offsets.length > 0)
        this.#losses.push({ ...place, kind: 'discarded', offsets, reason });
    }
  }

  /** Returns the number of copies that changed. */
  addRepairs(
    { segments, errors }: RepairResult,
    before: StagedDiagnosis,
    { healBits, splice }: ReconstructionOptions,
  ): number {
    if (healBits || splice) this.addAttempts(segments, before);
    this.problems.push(...errors.filter(({ code }) => code === 'EMETADATA'));
    return sumOf(segments, (segment) => this.#addRepair(segment, before));
  }

  /** Returns the number of copies that changed. */
  addSettling(results: readonly CopyResult[]): number {
    const settled = results.filter(({ changedFiles }) => changedFiles > 0);
    for (const { segment, replica: node, droppedRecords } of settled) {
      const effect = this.of(segment, node);
      this.#copies.set(`${segment}/${node}`, {
        ...effect,
        action: effect.action === 'none' ? 'truncate' : effect.action,
        overrunRecords: effect.overrunRecords + (droppedRecords ? BigInt(droppedRecords) : 0n),
      });
    }
    return settled.length;
  }

  addUnlisted(segment: string, node: string): void {
    this.#rejected.set(`${segment}/${node}`, 'the segment stays unlisted');
  }

  addRemoval(segment: string, node: string, { examination }: StagedDiagnosis): void {
    const preview = examination.cluster.repairPreviews.get(segment) ?? EMPTY_REPAIR_PREVIEW;
    const kind = foreignKindOf(preview, node);
    if (kind === 'expired') return;
    if (kind !== null) {
      this.#foreign.add(`${segment}/${node}`);
      return;
    }
    const reason = 'the copy is removed, because this node is not a replica of the segment';
    this.#losses.push({ segment, kind: 'removed', nodes: [node], offsets: [], reason });
  }

  #addRepair(result: RepairedSegment, { examination, diagnosis }: StagedDiagnosis): number {
    const { segment, healed, spliced, rejected, control, endOffset } = result;
    const copies = result.copies.filter(({ outcome }) => REWRITTEN.includes(outcome));
    if (copies.length === 0) return 0;
    const earlierPlaceholders = diagnosis.filled.filter((range) => range.segment === segment);
    const { copies: previews, unwritten = [] } =
      examination.cluster.repairPreviews.get(segment) ?? EMPTY_REPAIR_PREVIEW;
    const placeholders = subtractRanges(
      subtractRanges(result.filled, earlierPlaceholders),
      unwritten,
    );
    const end = control?.state === 'sealed' && endOffset !== null ? endOffset : MAX_U64;
    for (const { replica: node, taken, reason, reasonCode } of copies) {
      if (node === null) continue;
      const loss = { segment, nodes: [node] };
      const intact = previews.get(node)?.intact ?? [];
      this.#copies.set(`${segment}/${node}`, {
        action: 'repair',
        copiedRecords: this.of(segment, node).copiedRecords + countOffsets(taken),
        overrunRecords: countOffsets(intersectRanges(intact, { first: end, last: MAX_U64 })),
      });
      if (rejected?.some((source) => source.in === node))
        this.#rejected.set(`${segment}/${node}`, reason);
      else if (reasonCode === 'data_loss')
        this.#losses.push({ ...loss, kind: 'removed', offsets: [], reason });
      if (placeholders.length > 0)
        this.#losses.push({ ...loss, kind: 'placeholders', offsets: placeholders, reason: null });
    }
    const offsets = [...healed, ...spliced].map(recoveredOffsets);
    if (offsets.length > 0) this.reconstructed.push({ segment, offsets: mergeRanges(offsets) });
    this.unproven.push(...unprovenOf(result));
    const isDonor = ({ from }: Taken): boolean =>
      !previews.has(from) && result.copies.every(({ replica }) => replica !== from);
    const donations = copies.flatMap(({ taken }) => taken.filter(isDonor));
    for (const [from, parts] of Map.groupBy(donations, (part) => part.from))
      this.donated.push({ segment, nodes: [from], offsets: mergeRanges(parts) });
    return copies.length;
  }
}

/** The offsets that were lost before a repair, and that it could not reconstruct. */
function stillCorrupt(
  { segment, healed, spliced }: RepairedSegment,
  { segments }: Diagnosis,
): OffsetRange[] {
  const before = segments.find((one) => one.segment === segment);
  return subtractRanges(
    mergeRanges(before ? unrecoverableIn(before) : []),
    mergeRanges([...healed, ...spliced].map(recoveredOffsets)),
  );
}

/** Merges the entries that differ only in their nodes. */
function byNodes<T extends NodeOffsets>(
  entries: readonly T[],
  detailOf?: (entry: T) => string,
): T[] {
  const keyOf = (entry: T): string =>
    [entry.segment, detailOf?.(entry), ...entry.offsets.flatMap(edgesOf)].join();
  return [...Map.groupBy(entries, keyOf).values()].map((group) => ({
    ...itemAt(group, 0),
    nodes: [...new Set(group.flatMap(({ nodes }) => nodes))],
  }));
}
