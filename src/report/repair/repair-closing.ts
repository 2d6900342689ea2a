import { dirname } from 'node:path';
import type { RepairEnd, RepairOutcome } from '../../operations/repair/repair-answer.js';
import { REPAIR_OUTCOMES, mendsIn } from '../../operations/repair/repair-answer.js';
import type { CommandCall, GivenOption } from '../../policy/command-call.js';
import { optionsOf } from '../../policy/command-call.js';
import { groupBy, itemAt } from '../../basics/lists.js';
import { isCarried } from '../../policy/holdings/piece-calls.js';
import { limitThatPasses } from '../../policy/repair/mend-limit.js';
import { applyingLine, hasOption, valuesOf, restoringLine } from '../command-line.js';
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
const ADVICE: Partial<Record<RepairOutcome, string>> = {
  healed:
    'healed: one flipped bit was found in each record named above, by its checksum. That can be wrong, if rarely: ' +
    'malachi explain healed.',
  spliced:
    'spliced: the records named above were put together from damaged versions, and passed their checksum. That can ' +
    'be wrong, if rarely: malachi explain spliced.',
  filled:
    'filled: readers get an empty record at each offset named above; tell whoever parses their values. A --donor that has the real one takes its place back.',
  incomplete:
    'incomplete: look for the missing records elsewhere (a backup, a quarantine entry, a replica not given) and ' +
    'give them with --donor. Without them these copies stay as they are, and this stays a finding. Where nothing else ' +
    'is left, --heal-bits and --splice try to make them from what is damaged; at last --fill-lost gives them up, ' +
    'and keeps all behind them.',
  conflict:
    'conflict: the same offset holds different records, and how many copies agree does not tell which is right. ' +
    'Look at them with the commands above, and decide with --prefer NODE.',
  unsettled: 'unsettled: malachi settle brings them down to their recorded end.',
  stale: 'stale: the files were changed meanwhile. Run it again, with the nodes stopped.',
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
    const advice = isTold ? ADVICE[outcome] : undefined;
    if (advice !== undefined) remarks.push(advice);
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
  if (applied) return text + undoText(tally.entries) + next;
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
  if (copies === summary.skipped) return 'No copy to repair was found.';
  const head = `${count(copies, 'copy', 'copies')} of ${count(segments, 'segment')}`;
  return `${dryRunHead(view, ':')}${head}${outcomesText(REPAIR_OUTCOMES, MENDS, summary, view)}.`;
}

function undoText(entries: readonly string[]): string {
  const [first] = entries;
  if (first === undefined) return '';
  const areFew = entries.length <= PASTED_ENTRIES;
  const purpose = `To undo${areFew ? '' : ' the first of them'}`;
  return `What was replaced is kept in ${safeText(dirname(first))}. ${purpose}:\n  ${restoringLine(areFew ? entries : [first])}\n`;
}
