import type { State } from '../../report-viewer/data/model.js';
import { NEEDS, type Need } from '../../policy/model/need.js';
import { COPY_FINDINGS } from '../../policy/findings/kinds.js';
import { displayName } from '../../policy/findings/finding.js';
import { NEED_TEXT } from '../diagnosis/needs.js';

/** Labels for the needs whose names would mislead as a segment status. */
const LABELS: Partial<Record<Need, string>> = { keep: 'data at risk', nothing: 'nothing to do' };

/** Segment states, most severe first. */
export const needStates = NEEDS.map((need): State => {
  const { tone, meaning } = NEED_TEXT[need];
  return { word: LABELS[need] ?? need, tone, meaning };
});
/** Copy states, most severe first. */
export const copyStates = Object.values(COPY_FINDINGS).map((kind): State => ({
  word: displayName(kind),
  tone: kind.tone,
  meaning: kind.meaning,
}));
