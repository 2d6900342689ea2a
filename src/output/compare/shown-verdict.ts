/* The word that `compare` prints for a segment. JSON output has the verdict, which is coarser than the states of the copies. */
import { comparedCopies } from '../../policy/assess/compared-copies.js';
import { hasAllRecords } from '../../policy/assess/copy-state.js';
import type { ComparedSegment } from '../../policy/model/compare-verdict.js';
import type { State } from '../../report-viewer/data/diagnosis-model.js';
import { GOOD, SHOWN_COPY_STATES, stateOfCopy } from '../diagnosis/copy-states.js';

export interface StateInPlaceOfVerdict {
  readonly state: State;
  /** The nodes whose copies have that state. */
  readonly nodes: readonly string[];
}

/**
 * Returns the most severe state of the copies, if the verdict would contradict a diagnosis; otherwise `null`.
 * `damaged` covers every failed verification, even a torn tail. `lagging` means only that the record counts differ,
 * although no copy lags behind an overrun.
 */
export function stateInPlaceOfVerdict(
  compared: ComparedSegment,
  isUncertain: boolean,
): StateInPlaceOfVerdict | null {
  const { verdict, control } = compared;
  if (verdict !== 'damaged' && verdict !== 'lagging') return null;

  const copies = comparedCopies(compared, isUncertain).filter(({ status }) => status !== null);
  const isComplete = copies.every(hasAllRecords);
  if (verdict === 'lagging' && (!isComplete || isUncertain)) return null;
  // These states say that the records are right, which a difference between them contradicts.
  if (isComplete && differsInExpectedRecords(compared)) return null;

  const states = copies.map((copy) => stateOfCopy(copy, isUncertain || control === null));
  const state = SHOWN_COPY_STATES.find((one) => states.includes(one));
  if (!state || state === GOOD) return null;
  return { state, nodes: copies.filter((_, at) => states[at] === state).map(({ node }) => node) };
}

function differsInExpectedRecords({ differs, control }: ComparedSegment): boolean {
  if (control?.state !== 'sealed') return differs.length > 0;
  return differs.some(({ first }) => first < control.startOffset + control.length);
}
