/* The findings that `plan-overrun` and `settle` share, and the commands that supply what was not read. */
import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import { listOrCount, namesText } from '../../basics/counting.js';
import { sealWarningSentences } from '../../control-plane/lost-safeguards.js';
import {
  hasNodesFromClusterFile,
  hasOption,
  hasSnapshotFile,
  renderCommand,
  withOptions,
  withoutOptions,
  type CommandCall,
} from '../../policy/common/command-call.js';
import { segmentsOf, type BatchFindings } from '../../policy/metadata/batch-findings.js';
import { carriedInputs } from '../../policy/common/carried-inputs.js';
import type { Candidate } from '../../policy/next/candidates.js';
import { addingTargets, type GuessedTargets } from '../../policy/next/missing-nodes.js';
import type { SkippedCopy } from '../../policy/seal/skipped-copies.js';
import { commandWithOptions, freshDryRun, inputsOf, snapshotLines } from '../command-line.js';
import type { RunView } from '../page.js';
import { indented, paragraphs, suggestCommand, suggestCommands } from '../prose.js';
import type { Style } from '../style.js';
import { count, sentenceList } from '../words.js';
import { expiredSentences } from '../expiry-text.js';

export type BatchView = RunView & { readonly peers?: GuessedTargets | undefined };
type Findings = BatchFindings & { readonly skipped: readonly SkippedCopy[] };

/** The part of the verdict that limits what it claims. */
export function unverifiedSentences({ unverifiedCopies, hiddenOverruns }: BatchFindings): string[] {
  const sentences: string[] = [];
  if (hiddenOverruns)
    sentences.push(
      `Found ${count(hiddenOverruns.length, 'overrun')} for which the metadata has no seal.`,
    );
  if (unverifiedCopies)
    sentences.push(
      `${count(unverifiedCopies.length, 'copy has', 'copies have')} no known seal, and may be overrun.`,
    );
  return sentences;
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

/** The commands that complete the result. Empty if it needs no further input. */
export function missingInputText(findings: Findings, view: BatchView): string {
  const { missingNodes = [], unverifiedCopies, fencedFollowers = [], skipped } = findings;
  const { style } = view;
  const call = freshDryRun(view.call);
  if (hasOption(call, '--plan'))
    return (unverifiedCopies ?? findings.hiddenOverruns) ? paragraphs([PLAN_AGAIN], style) : '';
  if (needsPeers(findings)) {
    const partial = withOptions(withoutOptions(call, ['--partial']), [PARTIAL]);
    return (
      includingRaftText(call, missingNodes, view) +
      suggestCommands(
        'Or use a current snapshot from a running node',
        snapshotLines(partial, missingNodes),
        style,
      )
    );
  }
  if (findings.fencesUnconfirmed) {
    const followers = fencedFollowers.map(({ replica }) => replica);
    return suggestCommands(
      'To check with a newer snapshot, if a node is running',
      snapshotLines(call, followers),
      style,
    );
  }
  const isWaiting = skipped.some(({ reason }) => reason === 'replica_not_supplied');
  if (!isWaiting || hasOption(call, '--partial')) return '';
  return (
    includingText(call, missingNodes, view) +
    suggestCommand(
      'Or check only the nodes that were read',
      commandWithOptions(call, [PARTIAL]),
      style,
    )
  );
}

function needsPeers({ unverifiedCopies, missingNodes }: BatchFindings): boolean {
  return unverifiedCopies !== undefined && missingNodes !== undefined;
}

/** Whether `missingInputText` has the command that fetches a snapshot, which the refusals then omit. */
export function offersSnapshot(findings: BatchFindings, call: CommandCall): boolean {
  return (
    !hasOption(call, '--plan') && (needsPeers(findings) || findings.fencesUnconfirmed === true)
  );
}

const PLAN_AGAIN = 'Run plan-overrun again, with all nodes or with a current snapshot.';
const PARTIAL = { flag: '--partial' };

function includingText(
  call: CommandCall,
  nodes: readonly string[],
  { peers, style }: BatchView,
): string {
  const names = sentenceList(nodes);
  const complete = withoutOptions(call, ['--partial']);
  const [candidate] = peers ? addingTargets(complete, peers, `Include ${names}.`) : [];
  const place = hasNodesFromClusterFile(call) ? 'in the cluster file' : 'among the inputs';
  if (!candidate)
    return paragraphs(
      [
        `Run this command again once ${names} ${nodes.length === 1 ? 'is' : 'are'} ${place} and reachable.`,
      ],
      style,
    );
  return candidateText(candidate, style);
}

/** Asks for the peers' Raft state. With --ra-dir or --metadata, that state may not be on their volumes. */
function includingRaftText(call: CommandCall, nodes: readonly string[], view: BatchView): string {
  const isNamed = call.options?.some(
    ({ flag, spelling }) => flag === '--metadata' && spelling !== null,
  );
  if (!isNamed) return includingText(call, nodes, view);
  return paragraphs(
    [
      `Include ${sentenceList(nodes)}, and use the Raft state of every node: give one --ra-dir for each, or omit --ra-dir and --metadata if the state is on the volumes.`,
    ],
    view.style,
  );
}

/** One volume cannot show whether its node may start. Empty unless the peers' targets can be guessed. */
export function diagnosingPeersText(
  { missingNodes }: BatchFindings,
  { call, peers, style }: BatchView,
): string {
  if (!missingNodes || !peers) return '';
  const diagnose = { name: 'diagnose', options: carriedInputs(inputsOf(call)) };
  const purpose = `Before starting a stopped node, check it together with ${sentenceList(missingNodes)}.`;
  return addingTargets(diagnose, peers, purpose)
    .map((candidate) => candidateText(candidate, style))
    .join('');
}

function candidateText({ reason, commands }: Candidate, style: Style): string {
  return paragraphs([reason], style) + indented(commands.map(renderCommand));
}
