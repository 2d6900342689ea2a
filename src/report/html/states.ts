import type { State, Tone } from '../../html-report/data/model.js';
import type { Need } from '../../policy/diagnosis/need.js';
import { NEEDS } from '../../policy/diagnosis/need.js';
import { COPY_FINDINGS } from '../../policy/findings/kinds.js';
import { wordOf } from '../../policy/findings/finding.js';

type Shown = readonly [tone: Tone, meaning: string, word?: string];

const NEEDS_SHOWN: Readonly<Record<Need, Shown>> = {
  finish: ['bad', 'A command was cut short while it changed a copy: run it again.'],
  keep: ['lost', 'No copy holds all the records: keep every one, it may have what no other has.'],
  decide: [
    'bad',
    'Copies hold other records at the same offset: somebody has to say which are right.',
  ],
  retake: [
    'unknown',
    'All copies agree with each other, and not with the metadata: take that anew.',
  ],
  look: [
    'unknown',
    'A copy was not given, or could not be read; or the metadata does not list its segment.',
  ],
  repair: ['bad', 'Records are missing or damaged in a copy, and each is whole in another one.'],
  settle: ['work', 'A copy holds more than the recorded end: settling cuts it there.'],
  seal: ['work', 'The control plane has to seal the segment: its primary refuses every append.'],
  backfill: ['work', 'A node fills its copy from another one once it is started.'],
  nothing: ['good', 'Every copy holds the same records, those that are recorded.', 'nothing to do'],
};

/** What segments need, the gravest first. */
export const needStates = NEEDS.map((need) => stateOf(need, NEEDS_SHOWN[need]));
/** What copies are, the worst first. */
export const copyStates = Object.values(COPY_FINDINGS).map((kind): State => ({
  word: wordOf(kind),
  tone: kind.tone,
  meaning: kind.meaning,
}));

function stateOf(name: string, [tone, meaning, word = name.replaceAll('_', ' ')]: Shown): State {
  return { word, tone, meaning };
}
