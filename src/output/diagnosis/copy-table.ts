/* The table of copies in text output. */
import { itemAt } from '../../basics/lists.js';
import type { Style } from '../style.js';
import {
  READABLE_OF_SEALED,
  READABLE_RECORDS,
  renderTable,
  type Column,
  type Row,
} from '../table.js';
import { number } from '../words.js';
import { paintNeed } from './actions.js';
import { actionWithSources, type CopyRow, type SegmentCopy } from './copy-rows.js';
import type { DiagnosisView } from './view.js';

/** Above this count, the copies of a segment share a row if all are alike. */
const SHOWN_COPIES = 8;
/** Above this count, similar copies of different segments share a row too. */
const SHOWN_ROWS = 20;

/** The columns after the segment's name. */
export function copyColumns(copies: readonly SegmentCopy[]): Column[] {
  const hasSeals = copies.some(({ hasSealedLength }) => hasSealedLength);
  return [
    { head: 'COPY', nodes: true },
    hasSeals ? READABLE_OF_SEALED : READABLE_RECORDS,
    { head: 'STATE' },
    { head: 'TO DO', nodes: true },
  ];
}

/**
 * Renders the copies that need attention, most severe first.
 * @param showAll lists every such copy in a row of its own.
 */
export function renderCopies(view: DiagnosisView, showAll: boolean, style: Style): string {
  const copies = showAll ? view.copies : view.mainCopies;
  if (copies.length === 0) return '';

  const isShort = showAll || copies.length <= SHOWN_COPIES;
  const bySegment = isShort ? copies.map((one) => [one]) : groupedBySegment(copies);
  const byNode = Map.groupBy(
    copies,
    ({ state, action, node }) => `${action.word} ${state.word} ${node}`,
  );
  const isListed = isShort || (!view.isLive && bySegment.length <= SHOWN_ROWS && byNode.size > 1);
  const rows = [...(isListed ? bySegment : byNode.values())].map((group) =>
    rowOf(group, showAll, style),
  );
  const segmentColumn: Column = { head: 'SEGMENT', flexible: true, title: true };
  return renderTable([segmentColumn, ...copyColumns(copies)], rows, style);
}

function groupedBySegment(copies: readonly CopyRow[]): CopyRow[][] {
  const keyOf = ({ records, state, action }: CopyRow): string =>
    `${records} ${state.word} ${action.word}`;
  return [...Map.groupBy(copies, ({ segment }) => segment).values()].flatMap((group) =>
    group.length === itemAt(group, 0).segmentCopies && new Set(group.map(keyOf)).size === 1
      ? [group]
      : group.map((one) => [one]),
  );
}

/** @param group copies of one segment, or of one node. */
function rowOf(group: readonly CopyRow[], showAll: boolean, style: Style): Row {
  const first = itemAt(group, 0);
  const { segment, node, need, records, state } = first;
  const others = group.filter((one) => one.segment !== segment).length;
  return [
    others > 0 ? `${segment} and ${number(others)} more` : segment,
    others === 0 && group.length > 1 ? `all ${group.length}` : node,
    group.every((other) => other.records === records) ? records : 'various',
    { text: state.word, paint: paintNeed(need, style) },
    showAll ? actionWithSources(first) : first.action.word,
  ];
}
