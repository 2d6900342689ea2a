import type { State } from '../../report-viewer/data/model.js';
import { NEEDS } from '../../policy/model/need.js';
import { COPY_FINDINGS } from '../../policy/findings/kinds.js';
import { wordOf } from '../../policy/findings/finding.js';
import { NEED_WORDS } from '../diagnosis/needs.js';

/** What segments need, the gravest first. */
export const needStates = NEEDS.map((need): State => {
  const { tone, meaning } = NEED_WORDS[need];
  return { word: need === 'nothing' ? 'nothing to do' : need, tone, meaning };
});
/** What copies are, the worst first. */
export const copyStates = Object.values(COPY_FINDINGS).map((kind): State => ({
  word: wordOf(kind),
  tone: kind.tone,
  meaning: kind.meaning,
}));
