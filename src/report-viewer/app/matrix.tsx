import type { JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { number } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import type { Overview } from '../data/model.js';
import { cellAfterKey, type GridCell } from './grid-keys.js';
import { COLUMNS_BEFORE_NODES, MatrixRow } from './matrix-row.js';
import type { SegmentSelection } from './selection.js';
import type { SegmentTable } from './segment-table.js';
import { ROW_PIXELS, VirtualRows } from './virtual-rows.js';

interface MatrixProps {
  readonly overview: Overview;
  readonly table: SegmentTable;
  /** Table indexes in display order. */
  readonly rows: Uint32Array;
  readonly open: SegmentSelection | null;
  /** Table index of the selected segment, or -1. */
  readonly openRow: number;
  readonly onOpen: (place: SegmentSelection) => void;
}

/** Above this many nodes, the node columns shrink to show only the status symbol. */
const WIDE_NODES = 6;

/** A grid of segments by nodes. Only the visible rows and the focused row are in the DOM. */
export function Matrix({ overview, table, rows, open, openRow, onOpen }: MatrixProps): JSX.Element {
  const { nodes } = overview;
  const columns = COLUMNS_BEFORE_NODES + nodes.length;
  const grid = useVirtualGrid(rows, columns, openRow);
  const { scroller, virtual, renderedRows, scrolled, setScrolled, focus, setFocus, onKeyDown } =
    grid;
  return (
    <div
      ref={scroller}
      class={nodes.length > WIDE_NODES ? 'grid narrow' : 'grid'}
      style={{
        '--nodes': String(nodes.length),
        '--state-width': overview.lostRecords.length > 0 ? '250px' : '156px',
      }}
      role="grid"
      aria-label={`${number(rows.length)} segments, and each node's copy`}
      aria-rowcount={rows.length + 1}
      aria-colcount={columns}
      onScroll={(event) => setScrolled(event.currentTarget.scrollTop)}
      onKeyDown={onKeyDown}
    >
      <MatrixHead nodes={nodes} />
      <div role="rowgroup" class="grid-rows" style={{ height: `${virtual.pixels}px` }}>
        {renderedRows.map((at) => {
          const row = table.row(itemAt(rows, at));
          return (
            <MatrixRow
              key={at}
              at={at}
              top={virtual.top(at, scrolled)}
              row={row}
              overview={overview}
              focusedColumn={at === focus.row ? focus.column : null}
              open={open?.segment === row.name ? open : null}
              onOpen={(place, column) => {
                setFocus({ row: at, column });
                onOpen(place);
              }}
            />
          );
        })}
      </div>
    </div>
  );
}

function MatrixHead({ nodes }: Pick<MatrixProps['overview'], 'nodes'>): JSX.Element {
  return (
    <div role="rowgroup" class="grid-head">
      <div role="row" class="grid-row" aria-rowindex={1}>
        {['Segment', 'Status', 'Records', ...nodes.map(({ name }) => name)].map((title, column) => (
          <div key={column} role="columnheader" aria-colindex={column + 1} title={title}>
            <span>{title}</span>
          </div>
        ))}
      </div>
    </div>
  );
}

/** Tracks the scroll position and the focused cell, and selects the rows to render. */
function useVirtualGrid(rows: MatrixProps['rows'], columns: number, openRow: number) {
  const scroller = useRef<HTMLDivElement>(null);
  const [scrolled, setScrolled] = useState(0);
  const [viewPixels, setViewPixels] = useState(600);
  const [focus, setFocus] = useState<GridCell>({ row: 0, column: 0 });
  const virtual = useMemo(() => new VirtualRows(rows.length, viewPixels), [rows, viewPixels]);

  useLayoutEffect(() => {
    const element = scroller.current;
    if (!element) return;
    const observer = new ResizeObserver(() =>
      setViewPixels(Math.max(ROW_PIXELS, element.clientHeight - ROW_PIXELS)),
    );
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => {
    const row = Math.max(0, rows.indexOf(openRow));
    scroller.current?.scrollTo({ top: virtual.reveal(row, 0) });
    setFocus({ row, column: 0 });
  }, [rows]);

  const { from, to } = virtual.window(scrolled);
  const renderedRows = Array.from({ length: Math.max(0, to - from) }, (_, n) => from + n);
  if (focus.row < rows.length && (focus.row < from || focus.row >= to))
    renderedRows.push(focus.row);

  const moveTo = (cell: GridCell): void => {
    const element = scroller.current;
    if (!element) return;
    setFocus(cell);
    const top = virtual.reveal(cell.row, element.scrollTop);
    if (top !== element.scrollTop) {
      element.scrollTop = top;
      setScrolled(element.scrollTop);
    }
    requestAnimationFrame(() =>
      element
        .querySelector<HTMLElement>('[tabindex="0"]')
        ?.focus({ preventScroll: cell.column < 1 }),
    );
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const page = Math.max(1, Math.floor(viewPixels / ROW_PIXELS) - 1);
    const next = cellAfterKey(event, focus, { rows: rows.length, columns, page });
    if (next === null) return;
    event.preventDefault();
    moveTo(next);
  };

  return { scroller, virtual, renderedRows, scrolled, setScrolled, focus, setFocus, onKeyDown };
}
