/* Selects the copies of `settle --plan`, from a batch that `plan-overrun` has saved. Writes nothing. */
import { exceptCopies } from '../../control-plane/copy-key.js';
import { evidenceBySegment } from '../../control-plane/lost-safeguards.js';
import {
  parseOverrunPlan,
  type SavedOverrunPlan,
  type SavedRefusal,
} from '../../documents/overrun-plan-document.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { Disk } from '../../disk/disk.js';
import { blankTailsOfPeers } from '../../engine/overruns/blank-tails.js';
import { markStrayOverruns } from '../../engine/overruns/mark-strays.js';
import { measureLocalNodes } from '../../engine/overruns/measure-copies.js';
import { runningAndPeers } from '../../engine/overruns/observe-cluster.js';
import type { OverrunInputs } from '../../engine/overruns/overrun-inputs.js';
import { readClusterState } from '../../engine/cluster/cluster-state.js';
import { readText } from '../../engine/cluster/metadata.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { InvalidInputError } from '../../errors.js';
import { savedFindings } from '../../policy/metadata/batch-findings.js';
import { isTrusted } from '../../policy/metadata/staleness.js';
import { standingFindings } from '../../policy/metadata/standing-findings.js';
import { unreadPeersIn } from '../../policy/metadata/unread-copies.js';
import type { CopyName } from '../../policy/overruns/orphaned-fence.js';
import {
  selectSaved,
  withoutCopies,
  type SavedSelection,
} from '../../policy/overruns/select-copies.js';
import { unresolvedCopies } from '../../policy/overruns/unresolved-copies.js';
import { planningProblems } from './planning-problems.js';
import type {
  AccessByNode,
  Blocker,
  CopiesOfNode,
  SelectedBatch,
  SelectedCopy,
} from './selected-batch.js';

/**
 * Selects the copies of a saved batch that are on the given nodes.
 *
 * @param limit an explicit `--batch-size`.
 * @throws InvalidInputError if the batch is invalid, only covers other nodes, or exceeds `limit`.
 */
export async function selectSavedBatch(
  disk: Disk,
  path: string,
  inputs: OverrunInputs,
  accessByNode: AccessByNode,
  limit = Infinity,
): Promise<SelectedBatch> {
  const batch = parseOverrunPlan({ name: path, text: readText(disk, path) });
  requireCopyOnGivenNodes(path, batch, accessByNode);

  // The batch says what to change, and the volumes say what remains to be done.
  const state = readClusterState(disk, inputs, inputs.nodes);
  const local = await measureLocalNodes(disk, inputs);
  const listed = { state, listings: local.listings };
  const measured = [...(inputs.remoteMeasurement?.nodes ?? []), ...local.nodes];
  const nodes = await markStrayOverruns(disk, inputs, listed, measured);
  const standing = standingFindings(batch, nodes, state);

  // As without a batch, the blank space of serving peers is neither selected nor counted.
  const overruns = [...(batch.overruns ?? batch.actions), ...standing.skippedOverruns];
  const { peers } = runningAndPeers(disk, inputs, state);
  const cluster = { ...listed, supplied: nodes };
  const blankTails = await blankTailsOfPeers(disk, inputs, cluster, peers, overruns);
  const work = withoutCopies(batch, blankTails);

  const { trustMetadata = [] } = inputs;
  const trusts = (segment: string) => isTrusted(segment, trustMetadata, state.snapshot);
  const { copies, withoutSeal, remaining } = selectSaved(work, nodes, state.snapshot, trusts);
  requireWithinLimit(path, copies, limit);

  const findings = savedFindings(
    { ...batch, fencedFollowers: standing.fencedFollowers },
    ({ replica }) => accessByNode.has(replica),
  );
  const hostErrors = inputs.remoteMeasurement?.errors ?? [];
  const { nextAfter, isLast } = batch;
  const { short, orphanedFences, unreached, unnamedOverruns } = standing;
  const skipped = [...withoutSeal, ...exceptCopies(standing.skippedOverruns, blankTails)];
  const unresolved = { short, orphaned_fence: orphanedFences, overrun: skipped };
  return {
    source: { kind: 'saved', findings, unreached },
    ...cluster,
    copies: withSavedSeals(copies, batch, accessByNode),
    counts: { nextAfter, isLast, remaining, measured: null, waiting: 0 },
    sizeFindings: {
      shortCopies: short.length,
      orphanedFences: orphanedFences.length,
      skipped: [],
      skippedByReason: {},
      skippedOverruns: skipped.length + unnamedOverruns,
      ...(blankTails.length > 0 && { blankTails }),
      ...unresolvedCopies(unresolved),
      elsewhere: copiesElsewhere(batch, accessByNode),
    },
    reading: { running: [], peers: [], overruns: [], unreached: [] },
    errors: [
      ...hostErrors,
      ...withoutSeal.map(missingSealProblem),
      ...planningProblems(path, batch, nodes),
    ],
  };
}

/** A batch without any copy on the given nodes suggests that they have the wrong names. */
function requireCopyOnGivenNodes(
  path: string,
  batch: SavedOverrunPlan,
  accessByNode: AccessByNode,
): void {
  const hasCopy = copiesOf(batch).some(({ replica }) => accessByNode.has(replica));
  if (hasCopy || batch.actions.length === 0) return;

  const batchNodes = copiesElsewhere(batch, accessByNode).map(({ replica }) => replica);
  const givenNodes = [...accessByNode.keys()].map((node) => JSON.stringify(node));
  throw new InvalidInputError(
    `${path}: the batch is for ${batchNodes.join(', ')}, but the given nodes are ${givenNodes.join(', ')}. Name each log directory with --node NAME=LOG_DIR`,
  );
}

function requireWithinLimit(path: string, copies: SavedSelection['copies'], limit: number): void {
  const changes = copies.filter(({ refusal }) => !refusal).length;
  if (changes > limit) {
    throw new InvalidInputError(
      `--batch-size ${limit}: ${path} has ${changes} copies for these nodes. Plan again with that batch size, or omit the option`,
    );
  }
}

/** Gives each copy the seal and the context that the batch has saved, for `authorize` to check again. */
function withSavedSeals(
  copies: SavedSelection['copies'],
  batch: SavedOverrunPlan,
  accessByNode: AccessByNode,
): SelectedCopy[] {
  const contexts = new Map(batch.seals?.map((context) => [context.segment, context]));
  const majorities = evidenceBySegment(batch);
  const unreadPeersOf = unreadPeersIn(batch);

  // A refusal names a node to ask for newer metadata. The given nodes come last, because they are probably stopped.
  const otherNodes = batch.nodes.filter((node) => !accessByNode.has(node));
  const peers = [...otherNodes, ...accessByNode.keys()];

  return copies.map(({ copy, refusal }) => {
    const { segment } = copy;
    const majority = majorities.get(segment);
    const saved = { ...copy, context: contexts.get(segment) ?? null, peers, majority } as const;
    const unreadNodes = unreadPeersOf(copy).filter((node) => !accessByNode.has(node));
    return {
      copy,
      saved,
      unreadNodes,
      ...(refusal !== undefined && { refusal: blockerOf(refusal) }),
    };
  });
}

function missingSealProblem({ segment, message }: SavedRefusal): Problem {
  const text = `${message}. This batch lacks the seal, so run plan-overrun again for that`;
  return { path: segment, ...blockerOf(text) };
}

function blockerOf(message: string): Blocker {
  return { code: 'EMETADATA', message, exitCode: 4 };
}

function copiesOf({ actions, refused }: SavedOverrunPlan): CopyName[] {
  return [...actions, ...refused];
}

function copiesElsewhere(batch: SavedOverrunPlan, accessByNode: AccessByNode): CopiesOfNode[] {
  return [...Map.groupBy(copiesOf(batch), ({ replica }) => replica)]
    .filter(([replica]) => !accessByNode.has(replica))
    .map(([replica, copies]) => ({ replica, copies: copies.length }))
    .sort((a, b) => compareUtf8(a.replica, b.replica));
}
