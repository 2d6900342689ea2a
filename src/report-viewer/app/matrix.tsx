import type { JSX } from 'preact';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import { count } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import type { Overview } from '../data/model.js';
import { nodeLabels } from '../data/node-labels.js';
import { COLUMNS_BEFORE_NODES, MatrixRow } from './matrix-row.js';
import type { SegmentTable } from './segment-table.js';
import type { Selector } from './use-selection.js';
import { useVirtualGrid } from './use-virtual-grid.js';

interface MatrixProps {
  readonly overview: Overview;
  readonly table: SegmentTable;
  /** Table indexes in display order. */
  readonly rows: Uint32Array;
  readonly selector: Selector;
  /** Table index of the selected segment, or -1. */
  readonly openRow: number;
}

/** The characters that a copy's cell needs besides its state: the symbol and an overrun. */
const COPY_CELL_EXTRA = 5;

/** A grid of segments by nodes. Only the visible rows and the focused row are in the DOM. */
export function Matrix({ overview, table, rows, selector, openRow }: MatrixProps): JSX.Element {
  const { nodes } = overview;
  const { open, isDismissed } = selector;
  const labels = useMemo(() => nodeLabels(nodes), [nodes]);
  const columns = COLUMNS_BEFORE_NODES + nodes.length;
  const { scroller, virtual, renderedRows, scrolled, setScrolled, cursor, moveTo, onKeyDown } =
    useVirtualGrid(rows.length, columns);

  const openNode = nodes.findIndex(({ name }) => name === open?.node);
  const column = openNode < 0 ? 0 : COLUMNS_BEFORE_NODES + openNode;
  useLayoutEffect(() => {
    moveTo({ row: Math.max(0, rows.indexOf(openRow)), column }, 'none');
  }, [rows]);
  useLayoutEffect(() => {
    const row = rows.indexOf(openRow);
    if (row >= 0) moveTo({ row, column }, 'reveal');
    else if (isDismissed) moveTo(cursor, 'focus');
  }, [open]);

  return (
    <div
      ref={scroller}
      class="grid"
      style={columnSizes(overview, table, labels)}
      role="grid"
      aria-label={`${count(rows.length, 'segment')}, and each node's copy`}
      aria-rowcount={rows.length + 1}
      aria-colcount={columns}
      onScroll={(event) => setScrolled(event.currentTarget.scrollTop)}
      onKeyDown={onKeyDown}
    >
      <MatrixHead nodes={nodes} labels={labels} />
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
              focusedColumn={at === cursor.row ? cursor.column : null}
              open={open?.segment === row.name ? open : null}
              onOpen={selector.show}
            />
          );
        })}
      </div>
    </div>
  );
}

/** The variables from which matrix.css sizes the columns. Rows are too many to be measured. */
function columnSizes(
  { copyStates, lostRecords }: Overview,
  table: SegmentTable,
  labels: readonly string[],
): Record<string, string> {
  const cells = copyStates
    .filter((_, at) => table.problemCopies[at])
    .map(({ word }) => word.length + COPY_CELL_EXTRA);
  return {
    '--nodes': String(labels.length),
    '--name-length': String(table.longestName),
    '--node-length': String(Math.max(0, ...cells, ...labels.map(({ length }) => length))),
    '--state-width': lostRecords.length > 0 ? '250px' : '156px',
  };
}

interface HeadProps extends Pick<Overview, 'nodes'> {
  readonly labels: readonly string[];
}

function MatrixHead({ nodes, labels }: HeadProps): JSX.Element {
  return (
    <div role="rowgroup" class="grid-head">
      <div role="row" class="grid-row" aria-rowindex={1}>
        {['Segment', 'Status', 'Records', ...labels].map((label, column) => (
          <div
            key={column}
            role="columnheader"
            aria-colindex={column + 1}
            title={nodes[column - COLUMNS_BEFORE_NODES]?.name}
          >
            {label}
          </div>
        ))}
      </div>
    </div>
  );
}
