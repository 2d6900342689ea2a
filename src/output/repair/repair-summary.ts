import { DATA_LOSS } from '../../basics/next-command.js';
import {
  REPAIR_OUTCOMES,
  countCopies,
  countRepaired,
  type RepairEnd,
  type RepairOutcome,
} from '../../operations/repair/repair-result.js';
import {
  optionsOf,
  hasOption,
  valuesOf,
  type CommandCall,
  type GivenOption,
} from '../../policy/commands/command-call.js';
import { carriedDonors } from '../../policy/commands/carried-inputs.js';
import { countBlockingProblems } from '../../engine/runtime/problem.js';
import { itemAt } from '../../basics/lists.js';
import { offer, type Candidate } from '../../policy/commands/candidate.js';
import { applyingCall } from '../../policy/commands/next-calls.js';
import { surplus } from '../../policy/segment/findings/copies.js';
import { legendOf, type Legend } from '../../policy/segment/findings/finding.js';
import { filledRecords } from '../../policy/segment/findings/placeholders.js';
import { SEGMENT_FINDINGS } from '../../policy/segment/findings/kinds.js';
import { isStagedPath } from '../../policy/segment/digests/export-commands.js';
import { limitThatPasses } from '../../policy/segment/repair/repair-limit.js';
import { staleCopy } from '../explanations/copies.js';
import { OUTCOME_TERMS } from '../explanations/repairing.js';
import type { ChangeView } from '../page.js';
import { separateParagraphs } from '../prose.js';
import { count, number, sentenceList } from '../words.js';
import { noBackupWarning, outcomesText } from '../pages/change-lines.js';
import { labelOf } from '../labels.js';
import type { ConflictCause } from '../../policy/segment/model/choice.js';
import { applyLabel, beforeStart, waitingOffers } from '../pages/follow-ups.js';

/** Explanations for the outcomes that need the operator's attention. */
const LEGENDS: Partial<Record<RepairOutcome, Legend>> = {
  ...OUTCOME_TERMS,
  filled: filledRecords,
  unsettled: surplus,
  stale: staleCopy,
};

/** Totals accumulated over the segments for the summary. */
export interface RepairTally {
  segments: number;
  /** Segments that cause a nonzero exit code even after the repair. */
  unresolvedSegments: number;
  /** Whether the repaired copies are written to a separate log directory. */
  areNew: boolean;
  /** The kinds of conflict between records. Conflicts with the metadata are reported per copy. */
  readonly conflicts: Set<'conflict' | 'reusedName' | ConflictCause>;
  /** Nodes whose copies of active segments are unavailable. */
  readonly absent: Set<string>;
  absentSegments: number;
  /** The recommended --prefer node for each segment, from `nodeToPrefer`. */
  readonly preferences: { readonly segment: string; readonly node: string }[];
}

/** The sentences that apply to the whole run. */
export function remarksOf(end: RepairEnd, tally: RepairTally, run: ChangeView): string[] {
  const { summary, overLimit, foreign } = end;
  const { call, style, quarantineDisabled } = run;
  const remarks: string[] = [];
  if (quarantineDisabled && !tally.areNew && countRepaired(summary) > 0) {
    remarks.push(noBackupWarning('the replaced data'));
  }
  for (const { node, mends, segments } of overLimit) {
    const copies = `${number(mends)} of ${count(segments, 'copy', 'copies')}`;
    remarks.push(`${node}: ${copies} to repair. Check that the correct volume is mounted.`);
  }
  for (const outcome of REPAIR_OUTCOMES) {
    if (summary[outcome] === 0) continue;
    const legends =
      outcome === 'conflict'
        ? [...tally.conflicts].map((kind) => SEGMENT_FINDINGS[kind])
        : [LEGENDS[outcome]];
    for (const legend of legends) if (legend) remarks.push(legendOf(labelOf(outcome), legend));
    if (outcome === 'healed' || outcome === 'spliced')
      remarks.push(`For the risk of a wrong result, see malachi explain ${outcome}.`);
  }
  const omittedNodes = valuesOf(call, '--without');
  if (summary.filled > 0 && omittedNodes.length > 0) {
    remarks.push(
      `If a copy still exists on ${sentenceList(omittedNodes)}, repair it with this copy as --donor. ` +
        'Do not run --fill-lost there separately: the placeholders could differ in size.',
    );
  }
  if (tally.absentSegments > 0) remarks.push(absentText(tally));
  if (foreign.length > 0) {
    const segments = count(foreign.length, 'segment');
    remarks.push(
      `Not checked, because the directory name cannot be derived from the segment ID: ${segments}.`,
    );
  }
  if (tally.areNew) {
    remarks.push(
      'The repaired copies go to a separate log directory. The source copies are unchanged.',
    );
  }
  return separateParagraphs(remarks, style);
}

export function nextSteps(end: RepairEnd, tally: RepairTally, run: ChangeView): Candidate[] {
  const { summary, overLimit, errors } = end;
  const waiting = waitingOffers(errors);
  if (waiting) return waiting;
  // The refusal says what to check. The same command with --apply would only repeat it.
  if (errors.some(({ code }) => code === 'EWANTSYES')) return [];

  if (run.applied || countRepaired(summary) === 0) {
    const isResolved = tally.unresolvedSegments + errors.length === 0;
    return tally.areNew ? [] : afterRepair(run.call, isResolved);
  }

  const condition = overLimit.length > 0 ? ', once you have checked the volume' : '';
  const calls = applyingCalls(run.call, limitThatPasses(overLimit), tally);
  return [offer(`${applyLabel(errors)}${condition}:`, ...calls)];
}

/**
 * Returns the --apply commands, including the recommended --prefer. If a preference could also
 * resolve conflicts in other segments, --segment restricts it to the intended ones.
 */
function applyingCalls(
  call: CommandCall,
  limit: readonly GivenOption[],
  { preferences, conflicts }: RepairTally,
): CommandCall[] {
  const isGiven = hasOption(call, '--prefer');
  const byNode = Map.groupBy(isGiven ? [] : preferences, ({ node }) => node);
  if (byNode.size <= 1 && conflicts.size === 0)
    return [applyingCall(call, [...limit, ...optionsOf('--prefer', byNode.keys())])];
  const preferring = [...byNode].map(([node, group]) => {
    const segments = optionsOf(
      '--segment',
      group.map(({ segment }) => segment),
    );
    return applyingCall(call, [...limit, ...segments, ...optionsOf('--prefer', [node])]);
  });
  return [...preferring, applyingCall(call, limit)];
}

/** Warns that an unavailable copy may be the longest, so resyncing the others is not enough. */
function absentText({ absent, absentSegments }: RepairTally): string {
  const nodes = [...absent];
  const segments = count(absentSegments, 'active segment');
  const options = nodes.map((node) => `--without ${node}`).join(' ');
  const isLost = nodes.length === 1 ? 'the node is' : 'the nodes are';
  return (
    `Not available: the copies of ${segments} on ${sentenceList(nodes)}. They may have additional records, ` +
    `which would be lost when the nodes start. Include them with --node ${itemAt(nodes, 0)}=LOG_DIR. ${DATA_LOSS}only if ${isLost} permanently lost, ` +
    `resync the other copies with ${options}.`
  );
}

/** Suggests `diagnose`, except for transferred copies, which do not reflect their hosts' state. */
function afterRepair(call: CommandCall, isResolved: boolean): Candidate[] {
  if (!valuesOf(call, '--node').some(isStagedPath))
    return [beforeStart(call, [], carriedDonors(call, isResolved))];
  return [
    offer('The copies on the other hosts are unchanged. Do not start any node yet.'),
    offer('Continue with the recovery steps from diagnose.'),
  ];
}

const REPAIRED_OUTCOMES: readonly RepairOutcome[] = ['mended', 'healed', 'spliced', 'filled'];

export function verdictOf(
  { summary, errors }: RepairEnd,
  { segments, unresolvedSegments }: RepairTally,
  view: ChangeView,
): string {
  const copies = countCopies(summary);
  if (copies === 0) return 'No copy to repair was found.';
  const head = `${count(copies, 'copy', 'copies')} of ${count(segments, 'segment')}`;
  const failures = countBlockingProblems(errors);
  return [
    `${head}${outcomesText(REPAIR_OUTCOMES, REPAIRED_OUTCOMES, summary, view)}.`,
    ...(unresolvedSegments > 0
      ? [`${count(unresolvedSegments, 'segment needs', 'segments need')} attention.`]
      : []),
    ...(failures > 0 ? [`${count(failures, 'error')} occurred.`] : []),
  ].join(' ');
}
