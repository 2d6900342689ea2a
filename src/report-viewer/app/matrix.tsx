import type { JSX } from 'preact';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import { count } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import type { Overview } from '../data/model.js';
import { nodeLabels } from '../data/node-labels.js';
import { columnSizes } from './column-sizes.js';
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

/** A grid of segments by nodes. Only the visible rows and the focused row are in the DOM. */
export function Matrix({ overview, table, rows, selector, openRow }: MatrixProps): JSX.Element {
  const { nodes } = overview;
  const { open, isDismissed } = selector;
  const labels = useMemo(() => nodeLabels(nodes), [nodes]);
  const sizes = useMemo(() => columnSizes(overview, table, labels), [overview, table, labels]);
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
      style={sizes}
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

interface HeadProps extends Pick<Overview, 'nodes'> {
  readonly labels: readonly string[];
}

function MatrixHead({ nodes, labels }: HeadProps): JSX.Element {
  return (
    <div role="rowgroup" class="grid-head">
      <div role="row" class="grid-row" aria-rowindex={1}>
        {['Segment', 'To do', 'Records', ...labels].map((label, column) => (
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
