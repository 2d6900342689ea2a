/* Everything that a diagnosis says about stopped nodes whose peers run. The decision is in policy/nodes/rejoin. */
import { DATA_LOSS } from '../../basics/next-command.js';
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import { obstaclesWith, type Rejoin } from '../../policy/nodes/rejoin/decide-rejoin.js';
import { reasonsFor } from '../../policy/nodes/rejoin/reasons.js';
import { copiesThatNeed, copiesWhere } from '../../policy/advice/steps/target-copies.js';
import type { Note, State } from '../../report-viewer/data/diagnosis-model.js';
import { note, warning } from '../notes.js';
import { count, sentenceList, shortList } from '../words.js';
import { ACTIONS } from './actions.js';
import { lossy, type StepTexts } from './step-phrases.js';
import { VERDICT_OF, type Cause, type Verdict } from '../../policy/nodes/rejoin/verdicts.js';
import { isFault } from '../../policy/advice/steps/running-faults.js';
import { nodesIn } from '../../policy/nodes/start/decide-start.js';

const SHOWN = 3;
export const FULL_STOP = 'stop all nodes together and diagnose with --plan-out';

export const CHECK_AFTER_START = 'Once the copies have caught up, verify the cluster';

const FETCHES_LIVE = 'The node fetches the live records after its start.';

export const REJOIN_TEXT = {
  await_seal: (_, { segments }) =>
    `Wait until the running nodes have sealed ${segments}, which normally takes seconds. If nothing changes for several minutes, ${FULL_STOP}.`,
  review_unlisted: (_, { segments, nodes }) =>
    `Review ${segments} on ${nodes} with malachi dump. If a directory was renamed, restore its name. If the metadata should list the records, ${FULL_STOP}.`,
  review_stray_files: (_, { segments, nodes }) =>
    `Review the stray files of ${segments} on ${nodes} with malachi dump. To restore their records, ${FULL_STOP}. ${DATA_LOSS}to go on without those records, move the files out of the log directory.`,
  make_writable: (_, { nodes }) => `Make the volume of ${nodes} writable.`,
  set_aside: ({ lostRecords }, { segments, at }) =>
    lostRecords
      ? lossy(
          `Set aside ${segments}${at}, with up to ${count(lostRecords, 'record')} that the running nodes lack. ${FETCHES_LIVE}`,
        )
      : `Set aside ${segments}${at}. ${FETCHES_LIVE}`,
} satisfies Partial<StepTexts>;

const ACTION_OF: Readonly<Partial<Record<Verdict, State>>> = {
  wait: ACTIONS.awaitSeal,
  stop_cluster: ACTIONS.stopCluster,
  set_aside: ACTIONS.setAside,
};

/** The entry in the table of copies, unless the copy's need describes it. */
export function rejoinAction(cause: Cause): State | undefined {
  return cause === 'changing' ? ACTIONS.diagnoseAgain : ACTION_OF[VERDICT_OF[cause]];
}

/** The headline, without a final period. */
export function rejoinVerdict(
  { verdict, stopped, running }: Rejoin,
  { steps, situation }: Diagnosis,
): string {
  const nodes = shortList(stopped, SHOWN);
  if (verdict === 'stop_cluster')
    return `Stop all nodes together: ${nodes} cannot start without a repair of the cluster`;
  if (steps[0]?.action === 'revive_nodes')
    return `Check ${shortList(steps[0].nodes, SHOWN)} first. ${nodes} cannot start yet`;
  const isReady = steps[0] === undefined || steps[0].action === 'start';
  const answer =
    verdict !== 'start'
      ? 'cannot start yet'
      : isReady
        ? 'can start'
        : 'can start only as described below';
  const state = situation?.down.length ? ` ${stopped.length === 1 ? 'is' : 'are'} down, and` : '';
  return `${verdict === 'wait' ? 'Wait: ' : ''}${nodes}${state} ${answer}. ${keepRunningText(running)}`;
}

export function keepRunningText(running: readonly string[]): string {
  return `Keep ${running.length > 2 ? `the other ${running.length} nodes` : sentenceList(running)} running`;
}

/** The reasons for the verdict, and the work that the running nodes have left. */
export function rejoinNotes(rejoin: Rejoin, diagnosis: Diagnosis): Note[] {
  const { segments, running, start } = diagnosis;
  const lagging = copiesThatNeed(segments, 'backfill').map(({ copy }) => copy.node);
  const onRunning = lagging.filter((node) => running.includes(node));
  const onStopped = lagging.filter((node) => !running.includes(node));
  const { verdict } = rejoin;
  // The step that stops the cluster has its own reasons.
  if (verdict === 'stop_cluster') return [];
  const fragile = start ? nodesIn(start, 'damaged').filter((node) => running.includes(node)) : [];
  const faults = copiesWhere(segments, (copy) => isFault(copy) && running.includes(copy.node));

  const notes = reasonsFor(obstaclesWith(verdict, rejoin)).map((reason) => note(`${reason}.`));
  if (verdict === 'unknown' && diagnosis.steps.length === 1)
    notes.push(note(`If the next diagnoses give the same result, ${FULL_STOP}.`));
  if (onStopped.length > 0) notes.push(note(`Once started, ${catchUpText(onStopped)}.`));
  if (onRunning.length > 0) notes.push(note(`Of the running nodes, ${catchUpText(onRunning)}.`));
  if (fragile.length > 0)
    notes.push(
      warning(
        `Do not restart ${sentenceList(fragile)} until a diagnosis allows it: the Raft state there is damaged.`,
      ),
    );
  if (faults.length > 0)
    notes.push(
      note(
        `${count(faults.length, 'copy on a running node needs', 'copies on running nodes need')} attention too. Bring back ${shortList(rejoin.stopped, SHOWN)} first.`,
      ),
    );
  return notes;
}

/** @param nodes one entry for each lagging copy. */
export function catchUpText(nodes: readonly string[]): string {
  return `${shortList([...new Set(nodes)], SHOWN)} will fetch the records that ${count(nodes.length, 'copy lacks', 'copies lack')}`;
}
