/* Everything that a diagnosis says about stopped nodes whose peers run. The decision is in policy/rejoin. */
import { DATA_LOSS } from '../../basics/next-command.js';
import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import { obstaclesWith, type Rejoin } from '../../policy/rejoin/decide-rejoin.js';
import { reasonsFor } from '../../policy/rejoin/reasons.js';
import type { NoVerdict } from '../../policy/rejoin/serving-peers.js';
import { copiesThatNeed, copiesWhere } from '../../policy/runbook/target-copies.js';
import { count, sentenceList, shortList } from '../words.js';
import type { StepTexts } from './step-phrases.js';
import { VERDICT_OF, type Cause, type Verdict } from '../../policy/rejoin/verdicts.js';
import { isMajority } from '../../basics/majority.js';
import type { CopyDiagnosis } from '../../policy/assess/diagnose-segment.js';
import { does } from '../../policy/runbook/step.js';
import { nodesIn } from '../../policy/start/decide-start.js';

const SHOWN = 3;
const FULL_STOP = 'stop all nodes and diagnose with --plan-out';

export const CHECK_AFTER_START = 'Once the copies have caught up, verify the cluster';

export const REJOIN_TEXT = {
  await_seal: (_, { segments }) =>
    `Wait until the running nodes have sealed ${segments}, which normally takes seconds. If nothing changes for several minutes, ${FULL_STOP}.`,
  review_unlisted: (_, { segments, nodes }) =>
    `Review ${segments} on ${nodes} with malachi dump. If a directory was renamed, restore its name. If the metadata should list the records, ${FULL_STOP}.`,
  set_aside: ({ lostRecords }, { segments, at }) =>
    (lostRecords
      ? `${DATA_LOSS}set aside ${segments}${at}, with up to ${count(lostRecords, 'record')} that the running nodes lack. `
      : `Set aside ${segments}${at}. `) + 'The node fetches the live records after its start.',
} satisfies Partial<StepTexts>;

const ACTIONS: Readonly<Partial<Record<Verdict, string>>> = {
  wait: 'wait for the seal',
  stop_cluster: 'stop the cluster',
  set_aside: 'set aside',
};

/** The entry in the table of copies, unless the copy's need describes it. */
export function rejoinAction(cause: Cause): string | undefined {
  return cause === 'changing' ? 'diagnose again' : ACTIONS[VERDICT_OF[cause]];
}

/** The headline, without a final period. */
export function rejoinVerdict({ verdict, stopped, running }: Rejoin, { steps }: Diagnosis): string {
  const nodes = shortList(stopped, SHOWN);
  if (verdict === 'stop_cluster')
    return `${nodes} cannot start without a stop of the whole cluster`;
  const isReady = steps[0] === undefined || steps[0].action === 'start';
  const answer =
    verdict !== 'start'
      ? 'cannot start yet'
      : isReady
        ? 'can start'
        : 'can start only as described below';
  return `${nodes} ${answer}. Keep ${running.length > 2 ? `the other ${running.length} nodes` : sentenceList(running)} running`;
}

/** The reasons for the verdict, or for its absence, and the work that the running nodes have left. */
export function rejoinRemarks(diagnosis: Diagnosis): string[] {
  const { rejoin, noVerdict, segments, running, start } = diagnosis;
  if (noVerdict)
    return [
      `It was not checked whether a node can start while the others keep running: ${causeOf(noVerdict)}.`,
    ];
  const lagging = copiesThatNeed(segments, 'backfill').map(({ copy }) => copy.node);
  const onRunning = lagging.filter((node) => running.includes(node));
  const onStopped = lagging.filter((node) => !running.includes(node));
  if (!rejoin) return [...catchUpRemarks(onRunning), ...alternativesToStop(diagnosis)];
  const { verdict } = rejoin;
  // The step that stops the cluster has its own reasons.
  if (verdict === 'stop_cluster') return [];
  const fragile = start ? nodesIn(start, 'damaged').filter((node) => running.includes(node)) : [];
  const faults = copiesWhere(segments, (copy) => isFault(copy) && running.includes(copy.node));
  return [
    ...reasonsFor(obstaclesWith(verdict, rejoin)).map((reason) => `${reason}.`),
    ...(verdict === 'unknown' && diagnosis.steps.length === 1
      ? [`If the next diagnoses give the same result, ${FULL_STOP}.`]
      : []),
    ...(onStopped.length > 0 ? [`Once started, ${catchUpText(onStopped)}.`] : []),
    ...(onRunning.length > 0 ? [`Of the running nodes, ${catchUpText(onRunning)}.`] : []),
    ...(fragile.length > 0
      ? [
          `Do not restart ${sentenceList(fragile)} until a diagnosis allows it: the Raft state there is damaged.`,
        ]
      : []),
    ...(faults.length > 0
      ? [
          `${count(faults.length, 'copy on a running node needs', 'copies on running nodes need')} attention too. Bring back ${shortList(rejoin.stopped, SHOWN)} first.`,
        ]
      : []),
  ];
}

function catchUpRemarks(nodes: readonly string[]): string[] {
  if (nodes.length === 0) return [];
  return [
    `${catchUpText(nodes)}. This is normal after a start, and an active segment catches up only with the next write. If a copy stays behind despite new writes, ${FULL_STOP}.`,
  ];
}

/** For a cluster whose nodes are all seen to run. */
function alternativesToStop(diagnosis: Diagnosis): string[] {
  const { steps, nodes, running, assumedRunning, segments, start } = diagnosis;
  if (assumedRunning || running.length < nodes.length || !steps.some(does('stop'))) return [];
  const copies = copiesWhere(segments, isFault).map(({ copy }) => copy);
  const mayLag =
    segments.every(({ atRisk, lost }) => atRisk.length + lost.length === 0) &&
    copies.some(({ state }) => state === 'missing' || state === 'short' || state === 'behind');
  const [node, ...others] = new Set(copies.map((copy) => copy.node));
  const peers = start ? nodesIn(start, 'intact').filter((one) => one !== node) : [];
  return [
    ...(mayLag
      ? [
          'If a node has just started and you have omitted --running, add that option first: it allows for lag.',
        ]
      : []),
    ...(node && others.length === 0 && isMajority(peers.length, nodes.length)
      ? [
          `To try a repair without a full stop, stop only ${node}, and diagnose again without --running.`,
        ]
      : []),
  ];
}

function isFault({ need }: CopyDiagnosis): boolean {
  return need !== 'nothing' && need !== 'backfill';
}

/** @param nodes one entry for each lagging copy. */
function catchUpText(nodes: readonly string[]): string {
  return `${shortList([...new Set(nodes)], SHOWN)} will fetch the records that ${count(nodes.length, 'copy lacks', 'copies lack')}`;
}

function causeOf(service: NoVerdict): string {
  switch (service.kind) {
    case 'unobserved':
      return `the open files of ${sentenceList(service.nodes)} are not visible. Run malachi as root on the host (over SSH, use --sudo)`;
    case 'not_given':
      return `that also requires the volume of ${sentenceList(service.nodes)}`;
    case 'no_raft_state':
      return 'that requires the Raft directories of the running nodes';
    case 'no_majority':
      return 'the running nodes are no Raft majority';
    case 'unknown_rules':
      return 'the Raft log has commands that this malachi cannot replay exactly';
  }
}
