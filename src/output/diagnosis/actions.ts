/* The words for what a copy needs. JSON output has the `Need` value instead. */
import type { Need } from '../../policy/segment/model/need.js';
import type { State } from '../../report-viewer/data/diagnosis-model.js';
import type { Style } from '../style.js';

/** Each need has an action. The others replace one of those in a particular situation. Most severe first. */
export const ACTIONS = {
  finish: {
    word: 'resume',
    tone: 'bad',
    meaning: 'A command was interrupted while changing a copy. Run the command again.',
  },
  acceptLoss: {
    word: 'decide on loss',
    tone: 'lost',
    meaning: 'Some records are not intact on any replica. Supply a backup, or accept the loss.',
  },
  keep: {
    word: 'back up',
    tone: 'lost',
    meaning: 'The copy may contain records that no other copy has.',
  },
  stopCluster: {
    word: 'stop the cluster',
    tone: 'bad',
    meaning: 'The copy can be repaired only while all nodes are stopped.',
  },
  remove: {
    word: 'remove',
    tone: 'bad',
    meaning: 'The node could serve the copy in place of the live records. A plan removes it.',
  },
  decide: {
    word: 'resolve conflict',
    tone: 'bad',
    meaning:
      'Replicas have different records at the same offset, or a copy may belong to an earlier segment of the same name. Choose which records to keep.',
  },
  correctRaft: {
    word: 'correct Raft state',
    tone: 'unknown',
    meaning: 'The copies do not match the Raft state from which the nodes would boot.',
  },
  retake: {
    word: 'refresh metadata',
    tone: 'unknown',
    meaning: 'The copies agree with each other but not with the metadata. Refresh the metadata.',
  },
  look: {
    word: 'investigate',
    tone: 'unknown',
    meaning:
      'A copy was not supplied or could not be read, or the metadata does not list its segment.',
  },
  diagnoseAgain: {
    word: 'diagnose again',
    tone: 'unknown',
    meaning: 'The segment changed while it was read.',
  },
  setAside: {
    word: 'set aside',
    tone: 'bad',
    meaning: 'Set the copy aside before its node starts. The node then fetches the live records.',
  },
  repair: {
    word: 'repair',
    tone: 'bad',
    meaning: 'A copy has missing or corrupt data, which a repair restores or rebuilds.',
  },
  settle: {
    word: 'settle',
    tone: 'work',
    meaning: 'A copy is longer than the sealed length. Settling truncates the overrun.',
  },
  awaitSeal: {
    word: 'wait for the seal',
    tone: 'work',
    meaning: 'The running nodes must seal the segment before this node starts.',
  },
  seal: {
    word: 'seal',
    tone: 'work',
    meaning: 'The primary refuses appends until the control plane seals the segment.',
  },
  backfill: {
    word: 'backfill',
    tone: 'work',
    meaning: 'The node fetches its copy from another replica after it starts.',
  },
  nothing: { word: 'nothing', tone: 'good', meaning: 'No copy needs a change.' },
} as const satisfies Record<Need, State> & Record<string, State>;

export function paintNeed(need: Need, style: Style): (text: string) => string {
  return paintState(ACTIONS[need], style);
}

export function paintState({ tone }: State, { chalk }: Style): (text: string) => string {
  return tone === 'good' ? chalk.green : tone === 'work' ? chalk.yellow : chalk.red;
}
