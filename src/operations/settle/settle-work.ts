import { groupBy } from '../../basics/lists.js';
import { renderCopyKey, copyName } from '../../control-plane/copy-key.js';
import type { NodeCopies } from '../../control-plane/inventory.js';
import {
  parsePlan,
  type PlannedAction,
  type SealContext,
} from '../../control-plane/plan-document.js';
import { endOffset } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, RefusedError, isExpected, orNull } from '../../errors.js';
import type { Stretch } from '../../policy/common/offset-ranges.js';
import type { CopyName } from '../../policy/seal/orphaned-fence.js';
import {
  standingOnceSettled,
  type CopyAtSeal,
  type UnreachedSegment,
} from '../../policy/seal/seal-standing.js';
import { sealOf } from '../../policy/seal/seal-decision.js';
import { findUnreached } from '../../policy/seal/unreached-segments.js';
import type { NodeGate } from '../../engine/commit/node-gates.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { ANY_FORMAT } from '../../engine/inventory/take-inventory.js';
import type { CopyToSeal } from './look-at-copy.js';
import type { SealResult } from './seal-result.js';
import { readSettlingNote } from '../../engine/commit/work-notes.js';
import { readMetadata, readText } from '../../engine/cluster/metadata.js';
import {
  type PlanAnswer,
  type PlanInputs,
  measureInputs,
  planMeasured,
} from '../../engine/assess/plan-overrun.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';

/** One copy to settle, or why that is refused from the start. */
export interface WorkItem {
  readonly copy: CopyToSeal;
  readonly obstacle: Omit<Problem, 'path'> | null;
}

/** What a plan says of copies that the run has nothing to do with. */
export interface PlanFindings {
  /** Copies below their recorded size, and fences of segments without an end; `null` with a saved plan. */
  readonly shortCopies: number | null;
  readonly orphanedFences: number | null;
  /** Offsets behind the ends of segments that the metadata, if it is given, gives to no other segment. */
  readonly unowned: readonly (Stretch & { readonly segment: string })[];
  /** Copies of a saved plan that are on nodes which are not given, by node. */
  readonly elsewhere: readonly CopiesOfNode[];
}

export interface CopiesOfNode {
  readonly replica: string;
  readonly copies: number;
}

export interface BatchCounts {
  /** Where the next batch goes on; `null` if this one is empty. */
  readonly nextAfter: string | null;
  /** Copies that this batch leaves out. */
  readonly remaining: number;
  /** Copies that were held against their seal; `null` with a saved plan. */
  readonly measured: number | null;
  /** Segments that wait for a replica whose node is not given. */
  readonly waiting: number;
}

/** What one run is to settle. */
export interface SettleWork {
  readonly items: readonly WorkItem[];
  readonly metadata: Snapshot | null;
  readonly plannedSeals: readonly SealContext[];
  /** Selected segments that were skipped because the metadata lists them as active. */
  readonly activeSegments: readonly string[];
  readonly counts: BatchCounts;
  readonly findings: PlanFindings;
  /** The segments that no copy reaches, once these were looked at; `null` with a saved plan. */
  readonly unreached: ((results: readonly SealResult[]) => UnreachedSegment[]) | null;
  /** What kept copies from being planned. */
  readonly errors: readonly Problem[];
}

type Gates = ReadonlyMap<string, NodeGate>;

/** A copy that is to be settled, before it is looked for. */
type DueCopy = Omit<CopyToSeal, 'logRoot' | 'directory'>;

/**
 * The copies of a saved plan that are on the given nodes; those on others are left to their hosts.
 *
 * @throws InvalidInputError for a bad document, and for a plan with nothing for any of the given nodes.
 */
export async function workFromPlan(
  disk: Disk,
  planPath: string,
  metadata: readonly string[],
  gates: Gates,
): Promise<SettleWork> {
  const plan = parsePlan({ name: planPath, text: readText(disk, planPath) });
  const elsewhere = copiesElsewhere(plan.actions, gates);
  if (plan.actions.length > 0 && !plan.actions.some(({ replica }) => gates.has(replica))) {
    const planNodes = elsewhere.map(({ replica }) => replica).join(', ');
    const ownNodes = [...gates.keys()].map((node) => JSON.stringify(node)).join(', ');
    throw new InvalidInputError(
      `${planPath}: expected a --node that the plan is for (${planNodes}), found ${ownNodes}`,
    );
  }
  const snapshot = metadata.length > 0 ? readMetadata(disk, metadata) : null;
  const ownActions = plan.actions.filter(({ replica }) => gates.has(replica));
  const items = (await locate(disk, gates, ownActions.map(plannedCopy))).map(
    ({ copy, obstacle }) => {
      return { copy, obstacle: (snapshot && disagreement(copy, snapshot)) ?? obstacle };
    },
  );
  const { nextAfter, remaining } = plan;
  return {
    items,
    metadata: snapshot,
    plannedSeals: plan.seals ?? [],
    activeSegments: [],
    counts: { nextAfter, remaining: Number(remaining), measured: null, waiting: 0 },
    findings: { shortCopies: null, orphanedFences: null, unowned: unownedIn(snapshot), elsewhere },
    unreached: null,
    errors: [],
  };
}

function unownedIn(snapshot: Snapshot | null): PlanFindings['unowned'] {
  if (!snapshot?.unowned) return [];
  return [...snapshot.unowned].map(([segment, offsets]) => ({ segment, ...offsets }));
}

function copiesElsewhere(actions: readonly PlannedAction[], gates: Gates): CopiesOfNode[] {
  return [...groupBy(actions, ({ replica }) => replica)]
    .filter(([replica]) => !gates.has(replica))
    .map(([replica, { length }]) => ({ replica, copies: length }))
    .sort((a, b) => compareUtf8(a.replica, b.replica));
}

export interface BatchOptions {
  /** No limit to the batch. */
  readonly all: boolean;
  /** Rot is to be dropped, so copies that were confirmed with it are due again. */
  readonly dropRot: boolean;
  readonly progress?: Progress | undefined;
}

/** Plans from metadata and log roots: first what an earlier run left half done, then one batch. */
export async function workFromInputs(
  disk: Disk,
  inputs: PlanInputs,
  gates: Gates,
  { all, dropRot, progress }: BatchOptions,
): Promise<SettleWork> {
  const measurement = await measureInputs(disk, inputs, progress);
  const { snapshot, supplied } = measurement;
  const failedKeys = new Set(inputs.failed.map(renderCopyKey));
  const copiesWithNotes = notedCopies(snapshot, supplied, gates).filter(
    (copy) => !failedKeys.has(copyName(copy)),
  );
  const unfinishedItems = (await locate(disk, gates, copiesWithNotes)).filter(({ copy }) =>
    isUnfinished(disk, copy),
  );
  const unfinishedKeys = new Set(unfinishedItems.map(({ copy }) => copyName(copy)));
  // Where some actions are not for this run, the batch is chosen from all.
  const plansAll = all || unfinishedKeys.size > 0 || supplied.length > gates.size;
  const batchSize = plansAll ? Number.MAX_SAFE_INTEGER : inputs.batchSize;
  const answer = planMeasured(measurement, { ...inputs, batchSize });
  const ownCopies = [
    ...answer.actions.filter((action) => !unfinishedKeys.has(copyName(action))),
    ...(dropRot ? answer.confirmed : []),
  ].filter(({ replica }) => gates.has(replica));
  const batchCopies = (all ? ownCopies : ownCopies.slice(0, inputs.batchSize)).flatMap(
    (copy: PlannedAction | CopyName) =>
      'storedBytes' in copy ? plannedCopy(copy) : sealedCopy(snapshot, copy),
  );
  const batch = await locate(disk, gates, batchCopies);
  const last = batch.at(-1);
  return {
    items: [...unfinishedItems, ...batch],
    metadata: measurement.metadata,
    plannedSeals: [],
    activeSegments: snapshot.segments.flatMap(({ state, name }) =>
      state === 'active' ? name : [],
    ),
    counts: {
      nextAfter: last ? copyName(last.copy) : null,
      remaining: answer.remaining + ownCopies.length - batch.length,
      measured: answer.measured,
      waiting: inputs.partial ? 0 : waitingSegments(answer),
    },
    findings: {
      shortCopies: answer.short.length,
      orphanedFences: answer.orphanedFences.length,
      unowned: unownedIn(snapshot),
      elsewhere: [],
    },
    unreached: (results) => {
      const nodes = new Map(supplied.map((copies) => [copies.node, copies]));
      return findUnreached(snapshot, nodes, standingsOf(snapshot, results));
    },
    errors: answer.errors,
  };
}

/** What the copies that were read are to be, by their keys. */
function standingsOf(snapshot: Snapshot, results: readonly SealResult[]): Map<string, CopyAtSeal> {
  const standings = new Map<string, CopyAtSeal>();
  for (const result of results) {
    const { outcome, heldRecords, byteSize: keptBytes, segment } = result;
    const listing = snapshot.byName.get(segment);
    if (heldRecords === null || keptBytes === null || listing?.state !== 'sealed') continue;
    const decision = { outcome, heldRecords, keptBytes };
    standings.set(copyName(result), standingOnceSettled(decision, sealOf(listing)));
  }
  return standings;
}

function waitingSegments({ skipped }: PlanAnswer): number {
  const waitingCopies = skipped.filter(({ reason }) => reason === 'replica_not_supplied');
  return new Set(waitingCopies.map(({ segment }) => segment)).size;
}

function plannedCopy(action: PlannedAction): DueCopy {
  const { replica, segment, startOffset, endOffset, recordedBytes, storedBytes } = action;
  const seal = { startOffset, endOffset, byteSize: recordedBytes };
  return { replica, segment, seal, plannedBytes: storedBytes };
}

/** The copy, whatever its size, if the metadata calls its segment sealed. */
function sealedCopy(snapshot: Snapshot, { replica, segment }: CopyName): DueCopy[] {
  const listing = snapshot.byName.get(segment);
  if (listing?.state !== 'sealed') return [];
  return [{ replica, segment, seal: sealOf(listing), plannedBytes: null }];
}

/** The copies in which a settle that was cut short has left its note. */
function notedCopies(snapshot: Snapshot, nodes: readonly NodeCopies[], gates: Gates): DueCopy[] {
  const copiesWithNotes: DueCopy[] = [];
  for (const { node: replica, copies } of nodes) {
    if (gates.get(replica)?.obstacle !== null) continue;
    for (const [segment, copy] of copies) {
      if (copy?.unfinished === 'settle')
        copiesWithNotes.push(...sealedCopy(snapshot, { replica, segment }));
    }
  }
  return copiesWithNotes;
}

/** Finds the directories of copies on the given nodes, and what stands in the way of working on each. */
async function locate(disk: Disk, gates: Gates, copies: readonly DueCopy[]): Promise<WorkItem[]> {
  const items = new Map<DueCopy, WorkItem>();
  for (const { node, realRoot: logRoot, obstacle } of gates.values()) {
    const ownCopies = copies.filter(({ replica }) => replica === node);
    if (ownCopies.length === 0) continue;
    const listing = await RootListing.of(disk, logRoot, ANY_FORMAT);
    for (const dueCopy of ownCopies) {
      const copy = { logRoot, directory: listing.directoryOf(dueCopy.segment), ...dueCopy };
      const problem = listing.obstacleOf(dueCopy.segment);
      // Nothing has failed where a copy is there twice: to choose one is refused.
      const exitCode = problem?.code === 'EDUPLICATE' ? 4 : 3;
      items.set(dueCopy, { copy, obstacle: obstacle ?? (problem && { ...problem, exitCode }) });
    }
  }
  return copies.flatMap((copy) => items.get(copy) ?? []);
}

/** A note that cannot be read, or not be understood, is told of or dropped once the copy itself is looked at. */
function isUnfinished(disk: Disk, { directory, seal }: CopyToSeal): boolean {
  const note = orNull(() => readSettlingNote(disk, directory), isExpected);
  return note === null || note.endOffset === seal.endOffset;
}

/** Why a planned action must not be carried out, by metadata that is newer than the plan. */
function disagreement(
  { segment, replica, seal }: DueCopy,
  snapshot: Snapshot,
): RefusedError | null {
  const listing = snapshot.byName.get(segment);
  const difference = !listing
    ? 'does not list the segment'
    : listing.state === 'active'
      ? 'calls it active'
      : listing.startOffset !== seal.startOffset || endOffset(listing) !== seal.endOffset
        ? `has it sealed from ${listing.startOffset} to ${endOffset(listing)}`
        : listing.byteSize !== seal.byteSize
          ? `records ${listing.byteSize} bytes`
          : !listing.replicaSet.includes(replica)
            ? `does not name ${replica} in its replica set`
            : null;
  if (difference === null) return null;
  return new RefusedError(
    'EOUTDATED',
    `${segment}: refused, planned as sealed from ${seal.startOffset} to ${seal.endOffset} with ` +
      `${seal.byteSize} bytes, the metadata ${difference}: plan again`,
  );
}
