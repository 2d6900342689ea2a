import { dirname } from 'node:path';
import type { RepairEnd, RepairOutcome } from '../../operations/repair/repair-answer.js';
import { REPAIR_OUTCOMES, mendsIn } from '../../operations/repair/repair-answer.js';
import type { CommandCall, GivenOption } from '../../policy/command-call.js';
import { optionsOf } from '../../policy/command-call.js';
import { groupBy } from '../../basics/lists.js';
import { isCarried } from '../../policy/holdings/piece-calls.js';
import { limitThatPasses } from '../../policy/repair/mend-limit.js';
import { applyingLine, diagnosingLine, restoringLine } from '../command-line.js';
import type { ChangeView } from '../page.js';
import { safeText } from '../safe-text.js';
import { proseColumns } from '../style.js';
import { count, number, sentenceList, wrap } from '../words.js';

/** More entries than these make no command line that one would paste. */
const PASTED_ENTRIES = 3;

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
export interface ToldSegments {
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

export function renderRepairClosing(end: RepairEnd, told: ToldSegments, run: ChangeView): string {
  const { summary, overLimit, foreign } = end;
  const { applied, call, style, asks = false, keepsNothing } = run;
  const paragraphs = [summaryLine(end, told, applied, asks)];
  if (!applied && keepsNothing && mendsIn(summary) > 0) {
    paragraphs.push('Nothing is kept: what is replaced is gone for good.');
  }
  for (const { node, mends, segments } of overLimit) {
    const copies = `${number(mends)} of ${count(segments, 'copy', 'copies')}`;
    paragraphs.push(`${node}: ${copies} to mend: is the right volume mounted?`);
  }
  for (const outcome of REPAIR_OUTCOMES) {
    const isTold = summary[outcome] > 0 && (outcome !== 'conflict' || told.differ);
    const advice = isTold ? ADVICE[outcome] : undefined;
    if (advice !== undefined) paragraphs.push(advice);
  }
  if (told.absentSegments > 0) paragraphs.push(absentText(told));
  if (foreign.length > 0) {
    const segments = count(foreign.length, 'segment');
    paragraphs.push(`Not looked at, the directories cannot be told by name: ${segments}.`);
  }
  if (told.areNew) {
    paragraphs.push(
      'These are new copies, in a log root of their own; the given ones are as they were.',
    );
  }
  const text = paragraphs
    .flatMap((paragraph) => wrap(paragraph, proseColumns(style)))
    .map((line) => `${safeText(line)}\n`)
    .join('');
  const next = told.areNew ? '' : nextText(call);
  if (applied) return text + undoText(told) + next;
  if (mendsIn(summary) === 0) return text + next;
  if (asks) return text;
  const condition = overLimit.length > 0 ? ', if it is' : '';
  const lines = applyingLines(call, limitThatPasses(overLimit), told);
  return `${text}To do it${condition}:\n${lines.map((line) => `  ${line}\n`).join('')}`;
}

/** With the preference that the text recommends; for its segments alone where it would decide something in others. */
function applyingLines(
  call: CommandCall,
  limit: readonly GivenOption[],
  { preferences, differ }: ToldSegments,
): string[] {
  const isGiven = call.options?.some(({ flag }) => flag === '--prefer') === true;
  const byNode = groupBy(isGiven ? [] : preferences, ({ node }) => node);
  if (byNode.size <= 1 && !differ)
    return [applyingLine(call, [...limit, ...optionsOf('--prefer', byNode.keys())])];
  const preferring = [...byNode].map(([node, due]) => {
    const segments = optionsOf(
      '--segment',
      due.map(({ segment }) => segment),
    );
    return applyingLine(call, [...limit, ...segments, ...optionsOf('--prefer', [node])]);
  });
  return [...preferring, applyingLine(call, limit)];
}

/** A copy that is not at hand may be the longest: levelling the others does not help against it. */
function absentText({ absent, absentSegments }: ToldSegments): string {
  const nodes = [...absent];
  const segments = count(absentSegments, 'active segment');
  const options = nodes.map((node) => `--without ${node}`).join(' ');
  const isLost = nodes.length === 1 ? 'it is lost' : 'they are lost';
  return (
    `Not at hand: the copies of ${segments} on ${sentenceList(nodes)}. They may have more records than the others, ` +
    `which a start would then cost. Give them too, with --node ${nodes[0] ?? ''}=LOG_ROOT; if ${isLost} for good, ` +
    `level the others with ${options}.`
  );
}

/** What is repaired is no reason to start a node: that may cost records of other segments, or of copies left as they are. */
export const BEFORE_START = 'Before a node is started, see what else there is to do:';

/** Copies that were brought from other hosts tell nothing of what stands there now. */
function nextText(call: CommandCall): string {
  const hasGuests = call.options?.some(
    ({ flag, value = '' }) => flag === '--node' && isCarried(value),
  );
  if (hasGuests)
    return "The other hosts' own copies are as they were. Start no node: go on with the\nsteps of the diagnosis.\n";
  return `${BEFORE_START}\n  ${diagnosingLine(call)}\n`;
}

const MENDS: ReadonlySet<RepairOutcome> = new Set(['mended', 'healed', 'spliced', 'filled']);

function summaryLine(
  { summary }: RepairEnd,
  { segments, copies }: ToldSegments,
  applied: boolean,
  asks: boolean,
): string {
  const parts = REPAIR_OUTCOMES.filter((outcome) => summary[outcome] > 0).map((outcome) => {
    const would = !applied && MENDS.has(outcome) ? 'would be ' : '';
    return `${number(summary[outcome])} ${would}${outcome}`;
  });
  if (copies === summary.skipped) return 'No copy to repair was found.';
  const head = `${count(copies, 'copy', 'copies')} of ${count(segments, 'segment')}`;
  return `${applied || asks ? '' : 'Dry run, nothing was changed: '}${head}: ${sentenceList(parts)}.`;
}

function undoText({ entries }: ToldSegments): string {
  const [first] = entries;
  if (first === undefined) return '';
  const place = safeText(dirname(first));
  const shown = entries.length <= PASTED_ENTRIES ? entries : [first];
  const which = entries.length <= PASTED_ENTRIES ? '' : ' the first of them';
  return `What was replaced is kept in ${place}. To undo${which}:\n  ${restoringLine(shown)}\n`;
}
