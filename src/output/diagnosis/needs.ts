import type { Tone } from '../../report-viewer/data/tone.js';
import type { Need } from '../../policy/model/need.js';
import { sentenceList } from '../../basics/counting.js';
import type { Style } from '../style.js';

interface NeedText {
  readonly tone: Tone;
  /** The action as shown in tables. JSON output uses the `Need` value. */
  readonly label: string;
  /** Describes a segment whose most severely affected copy has this need. */
  readonly meaning: string;
  /** Advice for one copy. `from` lists the nodes that have its missing records. */
  readonly advice: (from: readonly string[]) => string | null;
  /** The legend for `compare`, which only checks each copy against the seal. */
  readonly atSeal?: string;
}

export const NEED_TEXT: Readonly<Record<Need, NeedText>> = {
  finish: {
    tone: 'bad',
    label: 'resume',
    meaning: 'A command was interrupted while changing a copy. Run the command again.',
    advice: () => 'Rerun the command that was interrupted while changing this copy.',
  },
  keep: {
    tone: 'lost',
    label: 'back up',
    meaning: 'No copy is complete. Back up every copy: each may contain records that no other has.',
    advice: () => 'Back up this copy. It may contain the only surviving version of some records.',
    atSeal:
      'no copy that was read is complete. Run malachi diagnose to check whether the copies together have every record.',
  },
  decide: {
    tone: 'bad',
    label: 'resolve conflict',
    meaning:
      'Replicas have different records at the same offset, or a copy may belong to an earlier segment of the same name. Choose which records to keep.',
    advice: () => 'Choose which records of this segment to keep.',
  },
  retake: {
    tone: 'unknown',
    label: 'refresh metadata',
    meaning: 'The copies agree with each other but not with the metadata. Refresh the metadata.',
    advice: () =>
      'Refresh the metadata. It does not match the copies, which agree with each other.',
  },
  look: {
    tone: 'unknown',
    label: 'investigate',
    meaning:
      'A copy was not supplied or could not be read, or the metadata does not list its segment.',
    advice: () => 'Supply this copy, or fix the error that prevents reading it.',
    atSeal: 'the copy was not supplied or could not be read.',
  },
  repair: {
    tone: 'bad',
    label: 'repair',
    meaning: 'A copy has missing or corrupt records, all of which are intact on other replicas.',
    advice: (from) =>
      `Repair this copy${from.length === 0 ? '' : ` using the intact records on ${sentenceList(from)}`}.`,
    atSeal:
      'the listed node has every record. Run malachi repair to copy the missing records from it. ' +
      'A node also backfills a short or missing copy when it starts.',
  },
  settle: {
    tone: 'work',
    label: 'settle',
    meaning: 'A copy is longer than the sealed length. Settling truncates the overrun.',
    advice: () => 'Settle this copy: it is longer than the sealed length.',
    atSeal: 'the copy has every sealed record, followed by an overrun.',
  },
  seal: {
    tone: 'work',
    label: 'seal',
    meaning: 'The primary refuses appends until the control plane seals the segment.',
    advice: () =>
      'Let the control plane seal the segment: this copy is fenced and refuses appends.',
  },
  backfill: {
    tone: 'work',
    label: 'backfill',
    meaning: 'The node fetches its copy from another replica after it starts.',
    advice: () =>
      'The node fetches this copy from another replica after it starts. See the steps above.',
  },
  nothing: {
    tone: 'good',
    label: 'nothing',
    meaning: 'All copies have the same records and match the metadata.',
    advice: () => null,
  },
};

const REMOVAL_TEXT: Pick<NeedText, 'label' | 'advice'> = {
  label: 'remove',
  advice: () =>
    'Remove this copy with a plan. The node could serve it in place of the live records.',
};

export function copyNeedText({ need, toRemove }: { need: Need; toRemove?: true | undefined }) {
  return toRemove ? REMOVAL_TEXT : NEED_TEXT[need];
}

export function paintNeed(need: Need, { chalk }: Style): (text: string) => string {
  const { tone } = NEED_TEXT[need];
  return tone === 'good' ? chalk.green : tone === 'work' ? chalk.yellow : chalk.red;
}
