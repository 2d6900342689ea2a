import type { State } from '../../report-viewer/data/model.js';
import { NEEDS, type Need } from '../../policy/model/need.js';
import { COPY_FINDINGS } from '../../policy/findings/kinds.js';
import { COPY_STATES, type ShownState } from '../../policy/assess/copy-state.js';
import { stateLabel } from '../diagnosis/copy-table.js';
import { NEED_TEXT } from '../diagnosis/needs.js';

/** Labels for the needs whose usual labels would mislead as a segment status. */
const LABELS: Partial<Record<Need, string>> = {
  keep: 'data at risk',
  look: 'to investigate',
  nothing: 'nothing to do',
};

/** Segment states, most severe first. */
export const needStates = NEEDS.map((need): State => {
  const { tone, label, meaning } = NEED_TEXT[need];
  return { word: LABELS[need] ?? label, tone, meaning };
});

const COPY_VARIANTS = COPY_STATES.flatMap((state) =>
  (COPY_FINDINGS[state].dependsOnSeal ? [false, true] : [false]).map((isUncertain) => ({
    state,
    isUncertain,
  })),
);

/** Copy states, most severe first. A state that depends on the seal has a variant for an uncertain seal. */
export const copyStates = COPY_VARIANTS.map(({ state, isUncertain }): State => {
  const { tone, meaning } = COPY_FINDINGS[state];
  return {
    word: stateLabel(state, isUncertain),
    tone,
    meaning: isUncertain
      ? 'The copy seems to have the wrong length, but the seal is uncertain or unknown.'
      : meaning,
  };
});

/** The index of a state in `copyStates`. */
export function copyStateIndex(state: ShownState, isUncertain: boolean): number {
  return COPY_VARIANTS.findLastIndex(
    (variant) => variant.state === state && (isUncertain || !variant.isUncertain),
  );
}
