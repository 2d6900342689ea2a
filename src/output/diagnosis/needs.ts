import type { Tone } from '../../report-viewer/data/model.js';
import type { Need } from '../../policy/model/need.js';
import { sentenceList } from '../../basics/counting.js';
import type { Style } from '../style.js';

interface NeedWords {
  readonly tone: Tone;
  /** Of a segment whose worst copy has this need. */
  readonly meaning: string;
  /** To the copy itself. @param from nodes that have what it lacks. */
  readonly advice: (from: readonly string[]) => string | null;
  /** Where copies were only held against their seal, as `compare` does. */
  readonly atSeal?: string;
}

/** What pages say of each need. */
export const NEED_WORDS: Readonly<Record<Need, NeedWords>> = {
  finish: {
    tone: 'bad',
    meaning: 'A command was cut short while it changed a copy: run it again.',
    advice: () => 'Run the command again that was cut short while it changed this copy.',
  },
  keep: {
    tone: 'lost',
    meaning: 'No copy holds all the records: keep every one, it may have what no other has.',
    advice: () => 'Keep it: no copy holds all the records, and it may have what no other has.',
    atSeal: 'no copy alone can fill it. malachi diagnose tells whether all copies together do.',
  },
  decide: {
    tone: 'bad',
    meaning: 'Copies hold other records at the same offset: somebody has to say which are right.',
    advice: () => 'Another copy holds other records at the same offsets: decide which are right.',
  },
  retake: {
    tone: 'unknown',
    meaning: 'All copies agree with each other, and not with the metadata: take that anew.',
    advice: () => 'Take the metadata anew: all copies agree with each other, and not with it.',
  },
  look: {
    tone: 'unknown',
    meaning:
      'A copy was not given, or could not be read; or the metadata does not list its segment.',
    advice: () => 'Give it too, or mend what keeps it from being read.',
    atSeal: 'it was not given, or could not be read.',
  },
  repair: {
    tone: 'bad',
    meaning: 'Records are missing or damaged in a copy, and each is whole in another one.',
    advice: (from) =>
      `Repair it${from.length === 0 ? '' : `: what it lacks is whole on ${sentenceList(from)}`}.`,
    atSeal:
      'the copy on the node named has every record. malachi repair takes from there what is lacking; a copy that ' +
      'is short or missing is also filled by its node, when it starts.',
  },
  settle: {
    tone: 'work',
    meaning: 'A copy holds more than the recorded end: settling cuts it there.',
    advice: () => 'Settle it: it holds more than the recorded end.',
    atSeal: 'it has every record of the seal, and more behind them.',
  },
  seal: {
    tone: 'work',
    meaning: 'The control plane has to seal the segment: its primary refuses every append.',
    advice: () =>
      'Have the control plane seal the segment: this copy is fenced and refuses appends.',
  },
  backfill: {
    tone: 'work',
    meaning: 'A node fills its copy from another one once it is started.',
    advice: () => 'Its node fills the copy from another one once it runs: see the steps above.',
  },
  nothing: {
    tone: 'good',
    meaning: 'Every copy holds the same records, those that are recorded.',
    advice: () => null,
  },
};

export function paintNeed(need: Need, { chalk }: Style): (text: string) => string {
  const { tone } = NEED_WORDS[need];
  return tone === 'good' ? chalk.green : tone === 'work' ? chalk.yellow : chalk.red;
}
