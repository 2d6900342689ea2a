import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Overview, SegmentDetails } from '../data/model.js';
import { SegmentPanel } from '../panel/segment-panel.js';
import { readBlock } from './data-blocks.js';
import { FilterBar, type FilterChoice } from './filter-bar.js';
import { selectRows, type Filter } from './filter.js';
import { Matrix } from './matrix.js';
import { selectionHash, parseSelection, type SegmentSelection } from './selection.js';
import type { SegmentTable } from './segment-table.js';

/** The topic dropdown is hidden above this many topics. */
const MAX_TOPICS = 300;

interface SegmentsProps {
  readonly overview: Overview;
  readonly table: SegmentTable;
}

/** The filters, the matrix, and the details panel for the segment in the URL fragment. */
export function Segments({ overview, table }: SegmentsProps): JSX.Element {
  const badStates = problemStateIndexes(overview.segmentStates);
  const hasFindings = overview.counts.some((count, at) => count > 0 && badStates.has(at));
  const [choice, setChoice] = useState<FilterChoice>({
    search: '',
    state: hasFindings ? 'attention' : 'all',
    topic: '',
    node: '',
    order: 'worst',
  });
  const [open, setOpen] = useState(() => parseSelection(location.hash));
  const topics = useMemo(() => [...new Set(table.groups.map(({ topic }) => topic))], [table]);
  const rows = useMemo(
    () => selectRows(table, filterOf(choice, overview), choice.order === 'worst'),
    [table, choice, overview],
  );
  useEffect(() => {
    const follow = (): void => {
      const selection = parseSelection(location.hash);
      // Ignore fragments that link to other parts of the page, such as a step.
      if (selection === null || table.find(selection.segment) >= 0) setOpen(selection);
    };
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, [table]);

  const show = (selection: SegmentSelection | null): void => {
    setOpen(selection);
    history.replaceState(null, '', selection ? selectionHash(selection) : '#');
  };
  const at = useMemo(() => (open ? table.find(open.segment) : -1), [table, open]);
  const row = at < 0 ? null : table.row(at);
  const details = useDetails(row?.name ?? null, row?.details ?? null);
  useEffect(() => {
    if (row) document.getElementById('segments')?.scrollIntoView();
  }, []);

  return (
    <>
      <FilterBar
        overview={overview}
        topics={topics.length > MAX_TOPICS ? null : topics}
        choice={choice}
        onChoose={setChoice}
        matches={rows.length}
        size={table.size}
      />
      <div class="split">
        <Matrix
          overview={overview}
          table={table}
          rows={rows}
          open={open}
          openRow={at}
          onOpen={show}
        />
        {row && open && (
          <SegmentPanel
            overview={overview}
            row={row}
            details={details}
            node={open.node}
            onClose={() => {
              show(null);
              document.querySelector<HTMLElement>('.grid [tabindex="0"]')?.focus();
            }}
          />
        )}
      </div>
    </>
  );
}

function problemStateIndexes(states: Overview['segmentStates']): Set<number> {
  return new Set(states.flatMap(({ tone }, at) => (tone === 'good' ? [] : [at])));
}

function filterOf({ search, state, topic, node }: FilterChoice, overview: Overview): Filter {
  const one = (): Set<number> => new Set([Number(state)]);
  return {
    search: search.trim(),
    states:
      state === 'all'
        ? null
        : state === 'attention'
          ? problemStateIndexes(overview.segmentStates)
          : one(),
    topic: topic === '' ? null : topic,
    node:
      node === ''
        ? null
        : { number: Number(node), states: problemStateIndexes(overview.copyStates) },
  };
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
