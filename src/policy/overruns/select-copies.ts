/* Selects the copies that `settle` reads. A saved batch says what to change, and the volumes say what remains. */
import { copyName, exceptCopies } from '../../control-plane/copy-key.js';
import type { NodeCopies } from '../../documents/inventory.js';
import type {
  PlannedAction,
  SavedOverrun,
  SavedOverrunPlan,
  SavedRefusal,
} from '../../documents/overrun-plan-document.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { isUnsettled } from './integrity-probe.js';
import type { CopyName } from './orphaned-fence.js';
import { isSealedAroundRot, sealOf, type Seal } from '../../control-plane/seal.js';

/** A copy to settle whose directory has not been located yet. */
export interface PendingCopy extends CopyName {
  readonly seal: Seal;
  /** Size of the log files at planning time; `null` if the copy was not selected by size. */
  readonly plannedBytes: bigint | null;
  /** Set if the copy was planned on a node outside the replica set. */
  readonly isStray?: true;
}

/** A copy with an interrupted settle, and the end in its marker; `null` if that is unreadable. */
export interface SettlingCopy {
  readonly segment: string;
  readonly endOffset: bigint | null;
}

/** Converts a copy and its seal to a batch entry. `savedSeal` reads the seal back. */
export function savedOverrun({ replica, segment }: CopyName, seal: Seal): SavedOverrun {
  const { startOffset, endOffset, byteSize: recordedBytes, lost } = seal;
  return {
    replica,
    segment,
    startOffset,
    endOffset,
    recordedBytes,
    ...(lost.length > 0 && { lost }),
  };
}

export function savedSeal({
  startOffset,
  endOffset,
  recordedBytes,
  lost = [],
}: SavedOverrun): Seal {
  return { startOffset, endOffset, byteSize: recordedBytes, lost };
}

export function plannedCopy(action: PlannedAction): PendingCopy {
  const { replica, segment, storedBytes, isStray } = action;
  return {
    replica,
    segment,
    seal: savedSeal(action),
    plannedBytes: storedBytes,
    ...(isStray && { isStray }),
  };
}

/** Selects the copy regardless of its size. Returns `null` unless the metadata has a seal to settle it to. */
function sealedCopy(snapshot: Snapshot | null, { replica, segment }: CopyName): PendingCopy | null {
  const entry = snapshot?.byName.get(segment);
  if (entry?.state !== 'sealed' || isSealedAroundRot(entry)) return null;
  return { replica, segment, seal: sealOf(entry), plannedBytes: null };
}

/**
 * Selects the interrupted settles to resume. An invalid intent marker is handled when the copy is read.
 *
 * @param failed the `SEGMENT/NODE` keys of copies to ignore.
 */
export function interruptedCopies(
  snapshot: Snapshot,
  nodes: readonly { readonly node: string; readonly settling?: readonly SettlingCopy[] }[],
  failed: ReadonlySet<string>,
): PendingCopy[] {
  return nodes.flatMap(({ node: replica, settling = [] }) =>
    settling.flatMap(({ segment, endOffset }) => {
      const copy = sealedCopy(snapshot, { replica, segment });
      if (!copy || failed.has(copyName(copy))) return [];
      return endOffset === null || endOffset === copy.seal.endOffset ? copy : [];
    }),
  );
}

/**
 * Lists the replicas of the listed segments on which a change was interrupted that no batch will finish. Their sizes
 * prove nothing. Example: a restore was killed before it appended the overrun, so the copy has its sealed size.
 */
export function otherInterruptedChanges(
  snapshot: Snapshot,
  nodes: readonly NodeCopies[],
): (CopyName & { readonly command: string })[] {
  const found = [];
  for (const { node: replica, copies } of nodes) {
    for (const [segment, copy] of copies) {
      const command = copy?.unfinished;
      if (command === undefined) continue;

      const entry = snapshot.byName.get(segment);
      const isInBatch = command === 'settle' && entry?.state === 'sealed';
      if (entry?.replicaSet.includes(replica) && !isInBatch)
        found.push({ replica, segment, command });
    }
  }
  return found;
}

/** A copy that cannot be measured, or whose node was not given, is presumed to be unchanged. */
export function isStillOverrun(
  { replica, segment }: CopyName,
  seal: Seal,
  nodes: readonly NodeCopies[],
): boolean {
  const node = nodes.find((one) => one.node === replica);
  const copy = node?.copies.get(segment);
  if (copy === undefined) return node?.complete !== true;
  return copy === null || isUnsettled(copy, seal);
}

type Batch = Pick<SavedOverrunPlan, 'actions' | 'refused' | 'overruns' | 'unsettled' | 'remaining'>;

export interface SavedSelection {
  /** A recorded refusal stands unless the segment is trusted, because its evidence may be on other hosts. */
  readonly copies: readonly { readonly copy: PendingCopy; readonly refusal?: string }[];
  /** The refusals whose seal neither the batch nor the metadata has. */
  readonly withoutSeal: readonly SavedRefusal[];
  /** The overruns that neither an action nor a refusal covers. A reviewer may have removed either. */
  readonly remaining: number;
}

/** Removes copies from the work of a batch, as if they had not been overrun. */
export function withoutCopies<T extends Batch>(batch: T, copies: readonly CopyName[]): T {
  const actions = exceptCopies(batch.actions, copies);
  const refused = exceptCopies(batch.refused, copies);
  const removed = batch.actions.length + batch.refused.length - actions.length - refused.length;
  return {
    ...batch,
    actions,
    refused,
    unsettled: batch.unsettled - BigInt(removed),
    ...(batch.overruns && { overruns: exceptCopies(batch.overruns, copies) }),
  };
}

/** @param nodes the given nodes, as they are now. */
export function selectSaved(
  batch: Batch,
  nodes: readonly NodeCopies[],
  snapshot: Snapshot | null,
  isTrusted: (segment: string) => boolean,
): SavedSelection {
  const isGiven = ({ replica }: CopyName): boolean => nodes.some(({ node }) => node === replica);
  const refusals = batch.refused.filter(isGiven).map((saved) => ({
    saved,
    copy: saved.action ? plannedCopy(saved.action) : sealedCopy(snapshot, saved),
  }));
  const refused = refusals.flatMap(({ saved, copy }) => {
    if (!copy) return [];
    if (isTrusted(copy.segment)) return { copy };
    return isStillOverrun(copy, copy.seal, nodes) ? { copy, refusal: saved.message } : [];
  });
  const planned = batch.actions.filter(isGiven).map((action) => ({ copy: plannedCopy(action) }));
  return {
    copies: [...planned, ...refused],
    withoutSeal: refusals.flatMap(({ saved, copy }) => (copy ? [] : saved)),
    remaining: countRemaining(batch, nodes),
  };
}

function countRemaining(batch: Batch, nodes: readonly NodeCopies[]): number {
  const { actions, refused, overruns, unsettled, remaining } = batch;
  const covered = new Set([...actions, ...refused].map(copyName));
  // Earlier releases saved only the counts.
  if (!overruns) return Math.max(Number(remaining), Number(unsettled) - covered.size);
  return overruns.filter(
    (copy) => !covered.has(copyName(copy)) && isStillOverrun(copy, savedSeal(copy), nodes),
  ).length;
}
