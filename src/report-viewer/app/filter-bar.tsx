import type { JSX } from 'preact';
import { number } from '../../basics/counting.js';
import type { Overview } from '../data/model.js';

/** The current values of the filter controls. */
export interface FilterChoice {
  readonly search: string;
  /** `attention`, `all`, or an index into the segment states. */
  readonly state: string;
  readonly topic: string;
  /** A node index, or empty for any node. */
  readonly node: string;
  readonly order: 'worst' | 'name';
}

interface FilterBarProps {
  readonly overview: Overview;
  /** `null` hides the dropdown when there are too many topics. Search still finds them. */
  readonly topics: readonly string[] | null;
  readonly choice: FilterChoice;
  readonly onChoose: (choice: FilterChoice) => void;
  readonly matches: number;
  readonly size: number;
}

export function FilterBar(props: FilterBarProps): JSX.Element {
  const { overview, topics, choice, onChoose, matches, size } = props;
  const { segmentStates, counts, nodes } = overview;
  const select = (
    label: string,
    key: 'state' | 'topic' | 'node' | 'order',
    options: readonly (readonly [value: string, text: string])[],
  ): JSX.Element => (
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
  return (
    <form class="filters" role="search" onSubmit={(event) => event.preventDefault()}>
      <label class="search">
        <span>Find</span>
        <input
          type="search"
          placeholder="Part of a segment’s name"
          value={choice.search}
          onInput={(event) => onChoose({ ...choice, search: event.currentTarget.value })}
        />
      </label>
      {select('Show', 'state', [
        ['attention', 'Needs attention'],
        ['all', 'All segments'],
        ...segmentStates.flatMap(({ word }, at): [string, string][] =>
          counts[at] ? [[String(at), `${word} (${number(counts[at])})`]] : [],
        ),
      ])}
      {topics &&
        select('Topic', 'topic', [['', 'Any'], ...topics.map((one) => [one, one] as const)])}
      {select('Problem on node', 'node', [
        ['', 'Any node'],
        ...nodes.map(({ name }, at) => [String(at), name] as const),
      ])}
      {select('Order', 'order', [
        ['worst', 'Worst first'],
        ['name', 'By name'],
      ])}
      <output aria-live="polite">
        {number(matches)} of {number(size)}
      </output>
    </form>
  );
}
