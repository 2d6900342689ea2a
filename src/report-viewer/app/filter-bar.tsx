import type { JSX } from 'preact';
import { useMemo, useRef } from 'preact/hooks';
import { count, number } from '../../basics/counting.js';
import type { State } from '../data/diagnosis-model.js';
import type { Overview } from '../data/model.js';
import { nodeLabels } from '../data/node-labels.js';
import { UNFILTERED, type FilterChoice } from './filter-choice.js';
import type { Matches } from './filter.js';
import type { SegmentTable } from './segment-table.js';

/** The topic dropdown is hidden above this many topics. Search still finds them. */
const MAX_TOPICS = 300;

type Option = readonly [value: string, text: string];

interface FilterBarProps {
  readonly overview: Overview;
  readonly table: SegmentTable;
  readonly choice: FilterChoice;
  readonly onChoose: (choice: FilterChoice) => void;
  readonly matches: Matches;
}

export function FilterBar(props: FilterBarProps): JSX.Element {
  const { overview, table, choice, onChoose, matches } = props;
  const { segmentStates, copyStates, counts, nodes } = overview;
  const searchBox = useRef<HTMLInputElement>(null);
  const topics = useMemo(() => [...new Set(table.groups.map(({ topic }) => topic))], [table]);
  const select = (label: string, key: keyof FilterChoice, options: readonly Option[]) => (
    <label>
      <span>{label}</span>
      <select
        value={choice[key]}
        onChange={(event) => onChoose({ ...choice, [key]: event.currentTarget.value })}
      >
        {options.map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
  const clearFilters = (): void => {
    onChoose({ ...choice, ...UNFILTERED });
    searchBox.current?.focus();
  };
  return (
    <form class="filters" role="search" onSubmit={(event) => event.preventDefault()}>
      <label class="search">
        <span>Find</span>
        <input
          ref={searchBox}
          type="search"
          placeholder="Part of a segment’s name"
          value={choice.search}
          onInput={(event) => onChoose({ ...choice, search: event.currentTarget.value })}
        />
      </label>
      {select('Show', 'state', [
        ['attention', 'Needs attention'],
        ['all', 'All segments'],
        ...stateOptions(segmentStates, counts),
      ])}
      {topics.length <= MAX_TOPICS &&
        select('Topic', 'topic', [['', 'Any'], ...topics.map((one): Option => [one, one])])}
      {select('Copy state', 'copyState', [
        ['', 'Any'],
        ...stateOptions(copyStates, table.problemCopies),
      ])}
      {select('Problem on node', 'node', [
        ['', 'Any node'],
        ...nodeLabels(nodes).map((label, at): Option => [String(at), label]),
      ])}
      {select('Order', 'order', [
        ['worst', 'Worst first'],
        ['name', 'By name'],
      ])}
      <output aria-live="polite">
        {number(matches.rows.length)} of {number(table.size)}
      </output>
      <MatchNotice matches={matches} onClear={clearFilters} />
    </form>
  );
}

/** Lists the states that occur, with their counts. */
function stateOptions(states: readonly State[], counts: readonly number[]): Option[] {
  return states.flatMap(({ word }, at): Option[] =>
    counts[at] ? [[String(at), `${word} (${number(counts[at])})`]] : [],
  );
}

interface NoticeProps {
  readonly matches: Matches;
  readonly onClear: () => void;
}

/** Explains missing matches. The element always exists, so that screen readers announce changes. */
function MatchNotice({ matches: { rows, hidden }, onClear }: NoticeProps): JSX.Element {
  return (
    <p class="match-notice" role="status">
      {hidden === 0 && rows.length === 0 && 'No segment matches.'}
      {hidden > 0 && (
        <>
          The filters hide {count(hidden, 'matching segment')}.{' '}
          <button type="button" onClick={onClear}>
            Clear filters
          </button>
        </>
      )}
    </p>
  );
}
