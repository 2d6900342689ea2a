import { dirname } from 'node:path';
import {
  REPAIR_OUTCOMES,
  mendsIn,
  type RepairEnd,
  type RepairOutcome,
} from '../../operations/repair/repair-answer.js';
import { optionsOf, type CommandCall, type GivenOption } from '../../policy/common/command-call.js';
import { groupBy, itemAt } from '../../basics/lists.js';
import { surplus } from '../../policy/findings/copies/surplus.js';
import { legendOf, type Legend } from '../../policy/findings/finding.js';
import { filledRecords } from '../../policy/findings/given-up.js';
import { conflictingRecords } from '../../policy/findings/segments/conflict.js';
import { isCarried } from '../../policy/digests/piece-calls.js';
import { limitThatPasses } from '../../policy/repair/mend-limit.js';
import { applyingLine, hasOption, valuesOf, restoringLine } from '../command-line.js';
import { staleCopy } from '../explanations/copies.js';
import { OUTCOME_TERMS } from '../explanations/repairing.js';
import type { ChangeView, RunView } from '../page.js';
import { indented, paragraphs } from '../prose.js';
import { safeText } from '../safe-text.js';
import { count, number, sentenceList } from '../words.js';
import {
  beforeStartText,
  dryRunHead,
  goneForGood,
  outcomesText,
  PASTED_ENTRIES,
} from '../pages/change-lines.js';

/** What an outcome that is left asks of the operator. */
const LEGENDS: Partial<Record<RepairOutcome, Legend>> = {
  ...OUTCOME_TERMS,
  filled: filledRecords,
  conflict: conflictingRecords,
  unsettled: surplus,
  stale: staleCopy,
};

/** What was told of segments in front of it. */
export interface RepairTally {
  segments: number;
  copies: number;
  /** The copies are written into a log root of their own. */
  areNew: boolean;
  /** Records differ somewhere: a conflict can also be with the metadata alone, which its copies then tell. */
  differ: boolean;
  /** Nodes whose copies of active segments are not at hand, and how many these segments are. */
  readonly absent: Set<string>;
  absentSegments: number;
  /** By `nodeToPrefer`. */
  readonly preferences: { readonly segment: string; readonly node: string }[];
  /** Quarantine entries. */
  readonly entries: string[];
}

export function renderRepairClosing(end: RepairEnd, tally: RepairTally, run: ChangeView): string {
  const { summary, overLimit, foreign } = end;
  const { applied, call, style, asks, keepsNothing } = run;
  const remarks = [summaryLine(end, tally, run)];
  if (!applied && keepsNothing && mendsIn(summary) > 0) {
    remarks.push(goneForGood('what is replaced'));
  }
  for (const { node, mends, segments } of overLimit) {
    const copies = `${number(mends)} of ${count(segments, 'copy', 'copies')}`;
    remarks.push(`${node}: ${copies} to mend: is the right volume mounted?`);
  }
  for (const outcome of REPAIR_OUTCOMES) {
    const isTold = summary[outcome] > 0 && (outcome !== 'conflict' || tally.differ);
    const legend = LEGENDS[outcome];
    if (!isTold || !legend) continue;
    remarks.push(legendOf(outcome, legend));
    if (outcome === 'healed' || outcome === 'spliced')
      remarks.push(`How rarely: malachi explain ${outcome}.`);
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
    remarks.push(`Not looked at, the directories cannot be told by name: ${segments}.`);
  }
  if (tally.areNew) {
    remarks.push(
      'These are new copies, in a log root of their own; the given ones are as they were.',
    );
  }
  const text = paragraphs(remarks, style);
  const next = tally.areNew ? '' : nextText(run);
  if (applied) return text + undoText(tally.entries, call) + next;
  if (mendsIn(summary) === 0) return text + next;
  if (asks) return text;
  const condition = overLimit.length > 0 ? ', if it is' : '';
  const lines = applyingLines(call, limitThatPasses(overLimit), tally);
  return `${text}To do it${condition}:\n${indented(lines)}`;
}

/** With the preference that the text recommends; for its segments alone where it would decide something in others. */
function applyingLines(
  call: CommandCall,
  limit: readonly GivenOption[],
  { preferences, differ }: RepairTally,
): string[] {
  const isGiven = hasOption(call, '--prefer');
  const byNode = groupBy(isGiven ? [] : preferences, ({ node }) => node);
  if (byNode.size <= 1 && !differ)
    return [applyingLine(call, [...limit, ...optionsOf('--prefer', byNode.keys())])];
  const preferring = [...byNode].map(([node, group]) => {
    const segments = optionsOf(
      '--segment',
      group.map(({ segment }) => segment),
    );
    return applyingLine(call, [...limit, ...segments, ...optionsOf('--prefer', [node])]);
  });
  return [...preferring, applyingLine(call, limit)];
}

/** A copy that is not at hand may be the longest: levelling the others does not help against it. */
function absentText({ absent, absentSegments }: RepairTally): string {
  const nodes = [...absent];
  const segments = count(absentSegments, 'active segment');
  const options = nodes.map((node) => `--without ${node}`).join(' ');
  const isLost = nodes.length === 1 ? 'it is lost' : 'they are lost';
  return (
    `Not at hand: the copies of ${segments} on ${sentenceList(nodes)}. They may have more records than the others, ` +
    `which a start would then cost. Give them too, with --node ${itemAt(nodes, 0)}=LOG_ROOT; if ${isLost} for good, ` +
    `level the others with ${options}.`
  );
}

/** Copies that were brought from other hosts tell nothing of what stands there now. */
function nextText(view: RunView): string {
  if (valuesOf(view.call, '--node').some(isCarried))
    return "The other hosts' own copies are as they were. Start no node: go on with the\nsteps of the diagnosis.\n";
  return beforeStartText(view);
}

const MENDS: readonly RepairOutcome[] = ['mended', 'healed', 'spliced', 'filled'];

function summaryLine(
  { summary }: RepairEnd,
  { segments, copies }: RepairTally,
  view: ChangeView,
): string {
  if (copies === 0) return 'No copy to repair was found.';
  const head = `${count(copies, 'copy', 'copies')} of ${count(segments, 'segment')}`;
  return `${dryRunHead(view, ':')}${head}${outcomesText(REPAIR_OUTCOMES, MENDS, summary, view)}.`;
}

function undoText(entries: readonly string[], call: CommandCall): string {
  const [first] = entries;
  if (first === undefined) return '';
  const areFew = entries.length <= PASTED_ENTRIES;
  const purpose = `To undo${areFew ? '' : ' the first of them'}`;
  return `What was replaced is kept in ${safeText(dirname(first))}. ${purpose}:\n  ${restoringLine(areFew ? entries : [first], call)}\n`;
}
