/* The verdict of `settle`: what the batch changes, and what remains. */
import { sumOf } from '../../basics/lists.js';
import type { CopyResult } from '../../operations/settle/copy-result.js';
import { settleExitCode } from '../../operations/settle/settle-exit.js';
import type { SettleResult } from '../../operations/settle/settle.js';
import { hasOption } from '../../policy/commands/command-call.js';
import type { SealOutcome } from '../../policy/overruns/seal-decision.js';
import type { ChangeView } from '../page.js';
import { count, sentenceList, upperFirst } from '../words.js';
import { unverifiedClauses } from './batch-findings.js';
import {
  copies,
  nothingMeasuredSentences,
  skippedOverrunClauses,
  verdictSentence,
} from './seal-lines.js';

/** The other outcomes are findings. */
const SETTLED_OUTCOMES: readonly SealOutcome[] = ['trimmed', 'fenced', 'confirmed'];

export const isSettled = ({ outcome }: CopyResult): boolean => SETTLED_OUTCOMES.includes(outcome);

/** The text names the effect on the files: every cut is a truncation, and a confirmation is a fence. */
export function shownOutcome(copy: CopyResult): string {
  if (copy.outcomeUnknown) return 'unknown';
  if (isSettled(copy))
    return copy.changedFiles === 0 ? 'unchanged' : copy.cut ? 'trimmed' : 'fenced';
  return copy.sizeMismatch ? 'size mismatch' : copy.outcome;
}

/** Counts everything that makes the exit code non-zero. */
export function settleVerdict(result: SettleResult, view: ChangeView): string {
  const { errors, fencedFollowers, skippedOverruns } = result;
  const clauses = [
    changesClause(result, view) ?? unchangedClause(result, view),
    ...failureClauses(result),
    ...remainingClauses(result, view),
    ...unfixableClauses(result),
    ...skippedOverrunClauses(skippedOverruns),
    ...unverifiedClauses(result),
  ];
  if (fencedFollowers) clauses.push(`found ${count(fencedFollowers.length, 'fenced follower')}`);
  if (errors.length > 0) clauses.push(`see the ${errors.length === 1 ? 'error' : 'errors'} below`);
  return verdictSentence(clauses);
}

/** Returns `null` if no copy is settled. */
function changesClause({ results }: SettleResult, { applied }: ChangeView): string | null {
  const { trimmed = [], fenced = [] } = Object.fromEntries(Map.groupBy(results, shownOutcome));
  const [truncate, fence] = applied ? ['truncated', 'fenced'] : ['truncate', 'fence'];

  const changes: string[] = [];
  if (trimmed.length > 0) {
    const records = sumOf(trimmed, ({ droppedRecords }) => Number(droppedRecords));
    changes.push(`${truncate} ${copies(trimmed.length)} (${count(records, 'intact record')})`);
  }
  if (fenced.length > 0) changes.push(`${fence} ${copies(fenced.length)}`);
  if (changes.length === 0) return null;

  const text = changes.join(' and ');
  return applied ? upperFirst(text) : `Would ${text}`;
}

const NOT_COMPARED = 'No copy was compared with a sealed size';

/** Says "Nothing to settle" only if the exit code is 0. */
function unchangedClause(result: SettleResult, { applied, call }: ChangeView): string {
  if (result.results.some(({ outcomeUnknown }) => outcomeUnknown))
    return 'No copy is known to be settled';
  if (nothingMeasuredSentences(result).length > 0) return NOT_COMPARED;
  if (settleExitCode(result) !== 0) return `No copy ${applied ? 'was' : 'would be'} settled`;
  if (result.measured === 0 && result.leftovers) return NOT_COMPARED;

  // Copies in inventories are measured, but their overruns are not part of the result.
  if (hasOption(call, '--inventory')) return 'Nothing to settle on the given nodes';
  if (!result.measured || result.confirmedCopies || result.blankTails) return 'Nothing to settle';
  return `Nothing to settle: ${copies(result.measured)} compared with the sealed size, none overrun`;
}

/** By outcome or finding, the words that follow a count. */
type Wording = Readonly<Record<string, readonly [one: string, many: string]>>;

const FAILURES: Wording = {
  refused: ['copy is refused', 'copies are refused'],
  stale: ['copy is stale', 'copies are stale'],
  failed: ['copy failed', 'copies failed'],
  unknown: ['outcome is unknown', 'outcomes are unknown'],
};

const UNFIXABLE: Wording = {
  short: ['short copy', 'short copies'],
  damaged: ['corrupt copy', 'corrupt copies'],
  'size mismatch': ['size mismatch', 'size mismatches'],
  orphaned_fence: ['orphaned fence', 'orphaned fences'],
};

function countsText(states: readonly string[], wording: Wording): string {
  const counts = Object.entries(wording).flatMap(([state, [one, many]]) => {
    const { length } = states.filter((other) => other === state);
    return length > 0 ? count(length, one, many) : [];
  });
  return sentenceList(counts);
}

function failureClauses({ results }: SettleResult): string[] {
  const failures = countsText(results.map(shownOutcome), FAILURES);
  return failures === '' ? [] : [failures];
}

function unfixableClauses({ results, unresolvedCopies = [] }: SettleResult): string[] {
  const states = [...results.map(shownOutcome), ...unresolvedCopies.map(({ finding }) => finding)];
  const findings = countsText(states, UNFIXABLE);
  return findings === '' ? [] : [`settle cannot fix ${findings}`];
}

function remainingClauses(result: SettleResult, { call }: ChangeView): string[] {
  if (result.remaining === 0) return [];

  const place = placeOfRemaining(result, hasOption(call, '--after'));
  return [`${count(result.remaining, 'overrun is', 'overruns are')} left ${place}`];
}

/** `remaining` includes the overruns before the cursor, which no later batch reaches. */
function placeOfRemaining(
  { results, remaining, isLast, measured }: SettleResult,
  hasCursor: boolean,
): string {
  if (measured === null) return 'outside this batch';
  if (isLast) return 'before --after';
  return hasCursor || remaining > results.length ? 'for other batches' : 'for the next batch';
}
