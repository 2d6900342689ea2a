import type { CopyDiagnosis, SegmentDiagnosis } from '../../policy/diagnosis/diagnose-segment.js';
import type { Need } from '../../policy/diagnosis/need.js';
import { groupBy } from '../../basics/lists.js';
import type { Style } from '../style.js';
import type { Cell, Column } from '../table.js';
import { renderTable } from '../table.js';
import { number } from '../words.js';

const COLUMNS: readonly Column[] = [
  { head: 'SEGMENT', flexible: true, title: true },
  { head: 'COPY', nodes: true },
  { head: 'RECORDS', align: 'right' },
  { head: 'STATE' },
  { head: 'TO DO', nodes: true },
];

/** More copies than these are told in groups that are alike, so that the steps are on the first screen too. */
const SHOWN_COPIES = 8;

interface DueCopy {
  readonly segment: SegmentDiagnosis;
  readonly copy: CopyDiagnosis;
}

/**
 * The copies that need something, the worst first.
 *
 * @param each also where there are many of them.
 */
export function renderCopies(
  segments: readonly SegmentDiagnosis[],
  each: boolean,
  style: Style,
): string {
  const due = segments.flatMap((segment) =>
    segment.copies.filter(({ need }) => need !== 'nothing').map((copy) => ({ segment, copy })),
  );
  if (due.length === 0) return '';
  const groups = each || due.length <= SHOWN_COPIES ? due.map((one) => [one]) : alike(due);
  return `${renderTable(
    COLUMNS,
    groups.map((group) => rowOf(group, each, style)),
    style,
  )}\n`;
}

/** Copies on one node of which the same is to be said, in the order of the first of them. */
function alike(due: readonly DueCopy[]): DueCopy[][] {
  return [
    ...groupBy(due, ({ copy: { node, state, need } }) => `${need} ${state} ${node}`).values(),
  ];
}

function rowOf(group: readonly DueCopy[], each: boolean, style: Style): (Cell | string)[] {
  const [first] = group;
  if (!first) return [];
  const { segment, copy } = first;
  const more = group.length > 1 ? ` and ${number(group.length - 1)} more` : '';
  const held = new Set(group.map(heldText));
  const paint = painter(copy.need, style);
  const state = { text: copy.state.replaceAll('_', ' '), paint };
  return [
    `${segment.segment}${more}`,
    copy.node,
    held.size === 1 ? heldText(first) : '…',
    state,
    each ? fullNeed(copy) : copy.need,
  ];
}

function heldText({ segment, copy }: DueCopy): string {
  const held = copy.records === null ? '?' : number(copy.records);
  const length = segment.control?.length ?? null;
  return length === null ? held : `${held}/${number(length)}`;
}

function fullNeed({ need, from }: CopyDiagnosis): string {
  return need === 'repair' && from.length > 0 ? `repair from ${from.join(', ')}` : need;
}

function painter(need: Need, { chalk }: Style): (text: string) => string {
  return need === 'settle' || need === 'backfill' ? chalk.yellow : chalk.red;
}
