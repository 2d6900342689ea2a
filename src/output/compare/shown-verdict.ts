/* The word that `compare` prints for a segment. JSON output has the verdict, which is coarser than the states of the copies. */
import { itemAt, sumOf } from '../../basics/lists.js';
import type { ComparisonEnd } from '../../operations/compare/compare.js';
import { comparedCopies } from '../../policy/segment/assess/compared-copies.js';
import {
  COMPARE_VERDICTS,
  passes,
  sealIn,
  type CompareVerdict,
  type ComparedSegment,
} from '../../policy/segment/model/compare-verdict.js';
import type { State } from '../../report-viewer/data/diagnosis-model.js';
import { GOOD, SHOWN_COPY_STATES, stateOfCopy } from '../diagnosis/copy-states.js';
import { damagedVerdict, missingCopy } from '../../policy/segment/findings/copies.js';
import { legendOf, type Legend } from '../../policy/segment/findings/finding.js';
import { VERDICT_TERMS } from '../explanations/comparing.js';
import { labelOf } from '../labels.js';
import type { Style } from '../style.js';
import { lowerFirst } from '../words.js';

export interface StateInPlaceOfVerdict {
  readonly state: State;
  /** The nodes whose copies have that state. */
  readonly nodes: readonly string[];
}

/**
 * Returns the most severe state of the copies, if the verdict would contradict a diagnosis; otherwise `null`.
 * `damaged` covers every failed verification, even a torn tail. `lagging` means only that the record counts differ, and
 * `benign` that the records are equal, although a copy may be short or overrun.
 */
export function stateInPlaceOfVerdict(
  compared: ComparedSegment,
  isUncertain: boolean,
): StateInPlaceOfVerdict | null {
  const { verdict, control, seal } = compared;
  const hasCertainSeal = seal !== null && !isUncertain;
  const isReplaceable =
    verdict === 'damaged' || (hasCertainSeal && (verdict === 'lagging' || passes(verdict)));
  const isSound = passes(verdict) && seal?.goodAfterSettle.length === 0;
  if (!isReplaceable || isSound) return null;

  // No state of a single copy shows that the replicas have diverged.
  if (differsInSharedRecords(compared)) return null;

  const copies = comparedCopies(compared, isUncertain).filter(({ status }) => status !== null);
  const states = copies.map((copy) => stateOfCopy(copy, isUncertain || control === null));
  const state = SHOWN_COPY_STATES.find((one) => states.includes(one));
  if (!state || state === GOOD) return null;
  return { state, nodes: copies.filter((_, at) => states[at] === state).map(({ node }) => node) };
}

/** Considers the offsets that every copy can read, up to the seal. */
function differsInSharedRecords({ differs, control, copies }: ComparedSegment): boolean {
  const ends = [...copies.values()].flatMap(({ nextOffset }) => nextOffset ?? []);
  const seal = sealIn(control);
  if (seal) ends.push(seal.endOffset);
  return differs.some(({ first }) => ends.every((end) => first < end));
}

export interface Replacement {
  readonly verdict: CompareVerdict;
  readonly state: State;
}

/** The segments that the text shows with one word. */
export interface ShownVerdict {
  readonly word: string;
  readonly amount: number;
  readonly paint: (text: string) => string;
  /** Explains a word that fails the comparison. */
  readonly legend: string | null;
}

/** Explanations for the verdicts that fail a comparison. */
const LEGENDS: Readonly<Record<CompareVerdict, Legend | null>> = {
  ...VERDICT_TERMS,
  missing: missingCopy,
  damaged: damagedVerdict,
  benign: null,
  identical: null,
};

/** Counts the segments by the word that the text shows. Omits the words that no segment has. */
export function shownVerdicts(
  { summary }: ComparisonEnd,
  replacements: readonly Replacement[],
  style: Style,
): ShownVerdict[] {
  const byState = SHOWN_COPY_STATES.map((state) => ({
    word: state.word,
    amount: replacements.filter((one) => one.state === state).length,
    paint: paintFailure(state, style),
    legend: `${state.word}: ${lowerFirst(state.meaning)}`,
  }));
  const byVerdict = COMPARE_VERDICTS.map((verdict) => {
    const [word, legend] = [labelOf(verdict), LEGENDS[verdict]];
    return {
      word,
      amount:
        summary.verdicts[verdict] - replacements.filter((one) => one.verdict === verdict).length,
      paint: paintVerdict(verdict, style),
      legend: legend && legendOf(word, legend),
    };
  });

  // A state and a verdict can share a word, such as "missing".
  const found = [...byState, ...byVerdict].filter(({ amount }) => amount > 0);
  return [...Map.groupBy(found, ({ word }) => word).values()].map((group) => ({
    ...itemAt(group, 0),
    amount: sumOf(group, ({ amount }) => amount),
  }));
}

/** Even a harmless state fails the comparison, so it is not green. */
export function paintFailure({ tone }: State, { chalk }: Style): (text: string) => string {
  return tone === 'good' || tone === 'work' ? chalk.yellow : chalk.red;
}

export function paintVerdict(verdict: CompareVerdict, style: Style): (text: string) => string {
  const { green, yellow, red } = style.chalk;
  if (verdict === 'lagging' || verdict === 'extra') return yellow;
  return passes(verdict) ? green : red;
}
