import type { State } from '../data/diagnosis-model.js';
import type { CopyFilter, Filter } from './filter.js';

/** The current values of the filter controls. */
export interface FilterChoice {
  readonly search: string;
  /** `attention`, `all`, or an index into the segment states. */
  readonly state: string;
  readonly topic: string;
  /** An index into the copy states, or empty for any state. */
  readonly copyState: string;
  /** A node index, or empty for any node. */
  readonly node: string;
  readonly order: 'worst' | 'name';
}

/** The values of the dropdowns that hide no segment. */
export const UNFILTERED = { state: 'all', topic: '', copyState: '', node: '' } as const;

export function filterOf(choice: FilterChoice, copyStates: readonly State[]): Filter {
  const { search, state, topic } = choice;
  return {
    search: search.trim(),
    state: state === 'all' ? null : state === 'attention' ? state : Number(state),
    topic: topic === '' ? null : topic,
    copy: copyFilterOf(choice, copyStates),
  };
}

/** A node without a state selects every problem on that node. */
function copyFilterOf(
  { copyState, node }: FilterChoice,
  copyStates: readonly State[],
): CopyFilter | null {
  if (copyState === '' && node === '') return null;
  const problems = copyStates.flatMap(({ tone }, at) => (tone === 'good' ? [] : [at]));
  return {
    node: node === '' ? null : Number(node),
    states: copyState === '' ? problems : [Number(copyState)],
  };
}
