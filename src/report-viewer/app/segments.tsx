import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import type { Overview, SegmentDetails } from '../data/model.js';
import { SegmentPanel } from '../panel/segment-panel.js';
import { readBlock } from './data-blocks.js';
import { FilterBar } from './filter-bar.js';
import { filterOf, UNFILTERED, type FilterChoice } from './filter-choice.js';
import { selectRows } from './filter.js';
import { Matrix } from './matrix.js';
import type { SegmentTable } from './segment-table.js';
import { useSelection } from './use-selection.js';

interface SegmentsProps {
  readonly overview: Overview;
  readonly table: SegmentTable;
}

/** The filters, the matrix, and the details panel for the segment in the URL fragment. */
export function Segments({ overview, table }: SegmentsProps): JSX.Element {
  const selector = useSelection(table);
  const { open } = selector;
  const at = useMemo(() => (open ? table.find(open.segment) : -1), [table, open]);
  const row = at < 0 ? null : table.row(at);
  const details = useDetails(row?.name ?? null, row?.details ?? null);
  const [choice, setChoice] = useState<FilterChoice>({
    ...UNFILTERED,
    search: '',
    // A link to a healthy segment must show its row.
    state: table.hasFindings && row?.rank !== null ? 'attention' : 'all',
    order: 'worst',
  });
  const matches = useMemo(
    () => selectRows(table, filterOf(choice, overview.copyStates), choice.order === 'worst'),
    [table, choice, overview],
  );
  useLayoutEffect(() => {
    if (row) document.getElementById('segments')?.scrollIntoView();
  }, []);

  return (
    <>
      <FilterBar
        overview={overview}
        table={table}
        choice={choice}
        onChoose={setChoice}
        matches={matches}
      />
      <div class="split">
        <Matrix
          overview={overview}
          table={table}
          rows={matches.rows}
          selector={selector}
          openRow={at}
        />
        {row && open && (
          <SegmentPanel
            key={row.name}
            overview={overview}
            row={row}
            details={details}
            selection={open}
            onClose={selector.close}
            onLeave={selector.leave}
          />
        )}
      </div>
    </>
  );
}

/** Loads a segment's details. Returns `undefined` while loading, `null` if there are none. */
function useDetails(name: string | null, block: number | null): SegmentDetails | null | undefined {
  const [read, setRead] = useState<{ name: string; details: SegmentDetails | null } | null>(null);
  useEffect(() => {
    if (name === null || block === null) return;
    let isWanted = true;
    void readBlock<SegmentDetails[]>(`data-details-${block}`).then((items) => {
      if (isWanted) setRead({ name, details: items?.find((one) => one.name === name) ?? null });
    });
    return () => {
      isWanted = false;
    };
  }, [name, block]);
  if (block === null) return null;
  return read?.name === name ? read.details : undefined;
}
