/* The findings that `plan-overrun` and `settle` share, and the commands that supply what was not read. */
import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import { listOrCount, namesText } from '../../basics/counting.js';
import { sealWarningSentences } from '../../control-plane/lost-safeguards.js';
import type { Advised } from '../../engine/runtime/problem.js';
import { offer, type Candidate } from '../../policy/commands/candidate.js';
import {
  hasNodesFromClusterFile,
  hasOption,
  hasSnapshotFile,
  withoutOptions,
  type CommandCall,
} from '../../policy/commands/command-call.js';
import { segmentsOf, type BatchFindings } from '../../policy/metadata/batch-findings.js';
import { diagnosisAfterCall } from '../../policy/commands/diagnose-call.js';
import { freshDryRun, snapshotCalls, replacingOptions } from '../../policy/commands/next-calls.js';
import { addingTargets, type GuessedTargets } from '../../policy/advice/next/missing-nodes.js';
import type { SkippedCopy } from '../../policy/overruns/skipped-copies.js';
import type { RunView } from '../page.js';
import { count, sentenceList } from '../words.js';
import { expiredSentences } from '../expiry-text.js';

export type BatchView = RunView & { readonly peers?: GuessedTargets | undefined };
type Findings = BatchFindings & {
  readonly skipped: readonly SkippedCopy[];
  readonly skippedOverruns: number;
};

/** The part of the verdict that limits what it claims. */
export function unverifiedClauses({ unverifiedCopies, hiddenOverruns }: BatchFindings): string[] {
  const clauses: string[] = [];
  if (hiddenOverruns) {
    const subject = count(hiddenOverruns.length, 'overrun has', 'overruns have');
    clauses.push(`${subject} no seal in the metadata`);
  }
  if (unverifiedCopies) {
    const subject = count(unverifiedCopies.length, 'copy has', 'copies have');
    clauses.push(`${subject} no known seal, and may be overrun`);
  }
  return clauses;
}

export function hiddenOverrunRows({ hiddenOverruns = [] }: BatchFindings) {
  return hiddenOverruns.map((copy) => ({ ...copy, state: 'overrun, no seal' }));
}

export function findingSentences(findings: Findings, call: CommandCall): string[] {
  const { unverifiedCopies, fencedFollowers, fencesUnconfirmed } = findings;
  const sentences = expiredSentences(findings);
  const { skippedExpired } = findings;
  if (skippedExpired)
    sentences.push(
      `Skipped ${count(skippedExpired.length, 'expired segment')}: ${namesText(skippedExpired)}.`,
    );
  sentences.push(...sealWarningSentences(findings));
  if (unverifiedCopies)
    sentences.push(
      `The metadata comes from a Raft minority, which may have missed a failover. It has no seal for ${namesText(segmentsOf(unverifiedCopies))}.`,
    );
  else if (reliesOnSnapshot(findings, call))
    sentences.push(
      'Active segments were not compared. A snapshot from before a failover hides its overruns.',
    );
  if (fencedFollowers) {
    const segments = listOrCount(segmentsOf(fencedFollowers), 'segment');
    sentences.push(
      fencesUnconfirmed
        ? `The followers of ${segments} are fenced. That is normal if a failover has finished since the metadata was saved, so first check with a newer snapshot. If the finding remains, writes are blocked. ${REPAIR_FENCES}`
        : `Fenced followers block every write to ${segments}, unless a failover is in progress. ${REPAIR_FENCES}`,
    );
  }
  return sentences;
}

/**
 * Without the peers, neither their fences nor their newer segments can show that a snapshot is old. Inventories
 * show the newer segments, but not the overruns before them.
 */
function reliesOnSnapshot({ missingNodes, skipped }: Findings, call: CommandCall): boolean {
  const hasUnreadSegments =
    hasOption(call, '--inventory') && skipped.some(({ reason }) => reason === 'not_in_metadata');
  return (
    hasSnapshotFile(call) &&
    (missingNodes !== undefined || hasUnreadSegments) &&
    skipped.some(({ reason }) => reason === 'active')
  );
}

const REPAIR_FENCES = `The plan of malachi diagnose --plan-out repairs that. ${BEFORE_A_STOP}.`;

/**
 * Whether a refusal follows the result, on stderr. Its remedy is then the next step, because any other command
 * would rely on the same doubtful metadata.
 */
export function endsWithRemedy(errors: readonly Advised[]): boolean {
  return errors.some((error) => error.advice !== undefined);
}

/** The warning of a result that leaves the next step to its errors. Empty if their remedy gives it. */
export function beforeStartWarnings(errors: readonly Advised[]): Candidate[] {
  const remedies = errors.map((error) => error.advice?.wayOut);
  if (remedies.includes('diagnose') || remedies.includes('committed_majority')) return [];
  return [offer('Before you start a stopped node, run malachi diagnose on all volumes.')];
}

/**
 * Whether the missing nodes should be read before any copy is changed. With `--partial` or a saved batch,
 * the operator has already chosen to go on without them.
 */
export function awaitsNodes(findings: Findings, call: CommandCall): boolean {
  if (hasOption(call, '--partial') || hasOption(call, '--plan')) return false;
  return (
    needsPeers(findings) || findings.skipped.some(({ reason }) => reason === 'replica_not_supplied')
  );
}

/** The step that completes the result; `null` if it needs no further input. */
export function missingInput(findings: Findings, view: BatchView): Candidate | null {
  const { missingNodes = [], fencedFollowers = [] } = findings;
  const call = freshDryRun(view.call);

  if (hasOption(call, '--plan')) return planAgain(findings);
  if (needsPeers(findings)) return missingSeals(call, missingNodes, view);

  if (findings.fencesUnconfirmed) {
    const followers = fencedFollowers.map(({ replica }) => replica);
    const reason = 'To check with a newer snapshot, if a node is running:';
    return offer(reason, ...snapshotCalls(call, followers));
  }
  return awaitsNodes(findings, call) ? missingReplicas(call, missingNodes, view) : null;
}

function needsPeers({ unverifiedCopies, missingNodes }: BatchFindings): boolean {
  return unverifiedCopies !== undefined && missingNodes !== undefined;
}

function planAgain(findings: Findings): Candidate | null {
  if (findings.unverifiedCopies ?? findings.hiddenOverruns)
    return offer('Run plan-overrun again, with all nodes or with a current snapshot.');
  if (findings.skippedOverruns === 0) return null;
  return offer(
    'The batch does not cover the skipped overruns. Run plan-overrun again, with all nodes or with --partial.',
  );
}

const PARTIAL = { flag: '--partial' };

/** Asks for the replicas of the skipped segments. If their targets cannot be guessed, goes on without them. */
function missingReplicas(call: CommandCall, nodes: readonly string[], view: BatchView): Candidate {
  const reason =
    'A segment is skipped until all of its replicas are read, unless you add --partial.';
  return (
    including(call, nodes, reason, view) ??
    offer(
      `${unreachableSentence(call, nodes)} To check only the nodes that were read:`,
      replacingOptions(call, [PARTIAL]),
    )
  );
}

/** Asks for the peers' Raft state, or else for a snapshot. Either has the seals that a minority has missed. */
function missingSeals(call: CommandCall, nodes: readonly string[], view: BatchView): Candidate {
  // With --ra-dir or --metadata, the peers' Raft state may not be on their volumes.
  const isStateNamed = call.options?.some(
    ({ flag, spelling }) => flag === '--metadata' && spelling !== null,
  );
  const reason =
    'The missing seals need the other nodes, or --metadata FILE --partial with a current snapshot from malachi metadata.';
  const withNodes = isStateNamed ? null : including(call, nodes, reason, view);
  if (withNodes) return withNodes;

  const withPeers = isStateNamed
    ? `The Raft state of ${sentenceList(nodes)} was not read: it needs one --ra-dir for each node, or their volumes without --ra-dir and --metadata.`
    : unreachableSentence(call, nodes);
  return offer(
    `${withPeers} To use a current snapshot from a running node instead:`,
    ...snapshotCalls(replacingOptions(call, [PARTIAL]), nodes),
  );
}

/** Repeats the command with the missing nodes. Returns `null` if their targets cannot be guessed. */
function including(
  call: CommandCall,
  nodes: readonly string[],
  reason: string,
  { peers }: BatchView,
): Candidate | null {
  if (!peers) return null;

  const complete = withoutOptions(call, ['--partial']);
  return addingTargets(complete, peers, `${reason} Include ${sentenceList(nodes)}.`)[0] ?? null;
}

function unreachableSentence(call: CommandCall, nodes: readonly string[]): string {
  const place = hasNodesFromClusterFile(call) ? 'in the cluster file' : 'among the inputs';
  return `A complete result needs ${sentenceList(nodes)} to be ${place} and reachable.`;
}

/** One volume cannot show whether its node may start. `null` unless the peers' targets can be guessed. */
export function diagnosingPeers(
  { missingNodes }: BatchFindings,
  { call, peers }: BatchView,
): Candidate | null {
  if (!missingNodes || !peers) return null;
  const reason = `Before starting a stopped node, check it together with ${sentenceList(missingNodes)}.`;
  return addingTargets(diagnosisAfterCall(call), peers, reason)[0] ?? null;
}
