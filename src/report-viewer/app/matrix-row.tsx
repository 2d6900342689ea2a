import type { ComponentChildren, JSX } from 'preact';
import { number } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import type { CopyCell, Overview, SegmentRow } from '../data/model.js';
import { overrunText } from '../data/overrun.js';
import { SegmentLabel } from '../parts/findings.js';
import { StateMark } from '../parts/mark.js';
import type { SegmentSelection } from './selection.js';

/** Segment, state and records. */
export const COLUMNS_BEFORE_NODES = 3;

interface RowProps {
  /** Index among the filtered rows. */
  readonly at: number;
  /** Vertical position in pixels. */
  readonly top: number;
  readonly row: SegmentRow;
  readonly overview: Overview;
  readonly focusedColumn: number | null;
  readonly open: SegmentSelection | null;
  readonly onOpen: (place: SegmentSelection) => void;
}

export function MatrixRow(props: RowProps): JSX.Element {
  const { at, top, row, overview, focusedColumn, open, onOpen } = props;
  const { nodes } = overview;
  const cell = (
    column: number,
    node: string | null,
    kind: 'rowheader' | 'gridcell',
    children: ComponentChildren,
    name = '',
  ): JSX.Element => (
    <div
      key={column}
      role={kind}
      class={name}
      aria-colindex={column + 1}
      tabIndex={focusedColumn === column ? 0 : -1}
      aria-selected={open !== null && open.node === node && (node !== null || column === 0)}
      onClick={() => onOpen({ segment: row.name, node })}
      onKeyDown={(event) => {
        if (event.key !== 'Enter' && event.key !== ' ') return;
        event.preventDefault();
        onOpen({ segment: row.name, node });
      }}
    >
      {children}
    </div>
  );
  return (
    <div
      role="row"
      class={open ? 'grid-row open' : 'grid-row'}
      aria-rowindex={at + 2}
      style={{ transform: `translateY(${top}px)` }}
    >
      {cell(0, null, 'rowheader', <bdi title={row.name}>{row.name}</bdi>)}
      {cell(1, null, 'gridcell', <SegmentLabel row={row} overview={overview} />)}
      {cell(2, null, 'gridcell', row.length === null ? '–' : number(row.length), 'number')}
      {nodes.map(({ name }, node) => {
        const copy = row.copies.find((one) => one.node === node);
        return cell(
          COLUMNS_BEFORE_NODES + node,
          name,
          'gridcell',
          copy ? <CopyInCell copy={copy} row={row} overview={overview} /> : '–',
        );
      })}
    </div>
  );
}

interface CopyProps extends Pick<RowProps, 'row' | 'overview'> {
  readonly copy: CopyCell;
}

/**
 * Shows a copy's state and its overrun in records. A shortfall is left to the details panel: one
 * corrupt record makes all later records unreadable, so a bare number would overstate the loss.
 */
function CopyInCell({ copy, row, overview }: CopyProps): JSX.Element {
  const state = itemAt(overview.copyStates, copy.state);
  const overrun = overrunText(copy, row);
  return (
    <>
      <StateMark state={state} />
      {overrun !== '' && <span class="held">{overrun}</span>}
    </>
  );
}
