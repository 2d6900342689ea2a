/* What a diagnosis says about the nodes that run. `rejoin-text.ts` has the verdicts on stopped nodes. */
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import { FULL_STOP_REASONS } from '../../policy/nodes/rejoin/reasons.js';
import { does, type Step } from '../../policy/advice/steps/step.js';
import { copiesThatNeed } from '../../policy/advice/steps/target-copies.js';
import { hasOnlyOverruns } from '../../policy/advice/steps/running-faults.js';
import type { Tone } from '../../report-viewer/data/tone.js';
import { sentenceList, shortList } from '../words.js';
import { FULL_STOP, catchUpText, keepRunningText } from './rejoin-text.js';
import type { StepTexts } from './step-phrases.js';
import { isServingStop, mayBeServing } from '../../policy/nodes/rejoin/situation.js';
import { WITH_SUDO } from '../../policy/advice/next/after-diagnosis.js';

const SHOWN = 3;
const IN_USE = 'A copy cannot be changed while its node is running.';
/** A hang during which nothing was committed leaves no trace in the files. */
const CONFIRM_PEERS =
  'First confirm that the other nodes answer: a majority must keep working, and the files do not show every hang.';

const namesOf = (nodes: readonly string[]): string => shortList([...new Set(nodes)], SHOWN);

interface Action {
  readonly tone?: Tone;
  readonly verdict: string;
}

export const SITUATION_TEXT = {
  stop: ({ obstacles, keepRunning }, { nodes }) => {
    if (keepRunning)
      return `${CONFIRM_PEERS} Stop only ${nodes}, and keep it from restarting by itself.`;
    // A primary that stops before its peers fails over. The seal then excludes the records that no follower has.
    if (obstacles)
      return `Stop all nodes at the same time, so that no failover runs. ${obstacles.join('. ')}.`;
    return `Stop ${nodes} and any other running node at the same time. ${IN_USE}`;
  },
  revive_nodes: (_, { nodes }) =>
    `Check ${nodes}. If a node has just started, let it catch up. If it is cut off, restore its network. If it hangs, stop it, and keep it from restarting by itself.`,
  reindex: (_, { segments, at }) => `Correct the indexes and manifests of ${segments}${at}.`,
  observe_nodes: (_, { nodes }) =>
    `Run malachi as root or as the node's user on the host of ${nodes} (over SSH, use --sudo). Without that, --running can check nodes that all run. For a repair, you must then ${FULL_STOP}.`,
  confirm_stopped: ({ commands }, { nodes }) =>
    commands.length > 0
      ? `${WITH_SUDO} The other steps apply only if no node runs.`
      : `Check on each host that no node runs: the open files of ${nodes} are not visible. If one does, start no other node, and diagnose the hosts as HOST:PATH.`,
} satisfies Partial<StepTexts>;

/** Whether the result is about running nodes, which resolve their lag by themselves. */
export function hasLiveAdvice({ situation }: Diagnosis): boolean {
  return situation !== undefined && situation.kind !== 'offline' && situation.running.length > 0;
}

/**
 * Says what the steps do to the nodes. Returns `null` if the headline of the findings is enough.
 *
 * @param findings that headline.
 */
export function situationHeadline(diagnosis: Diagnosis, findings: string): Action | null {
  const { situation, steps, rejoin, start, summary } = diagnosis;
  if (!situation || !start || rejoin) return null;
  const { running, stopped, unobserved } = situation;
  const stop = steps.find(does('stop'));
  const keepsRunning = { verdict: `Do not stop a node yet. ${findings}` };
  if (start.order.kind === 'forbidden' && stop)
    return { tone: 'bad', verdict: `Stop all nodes together. ${findings}` };
  if (start.order.kind === 'forbidden') return running.length > 0 ? keepsRunning : null;
  if (stop) return { tone: 'bad', verdict: stopText(stop, diagnosis, findings) };
  const question = steps.length > 0 && openQuestion(diagnosis);
  if (question) return { tone: 'unknown', verdict: `Do not start or stop a node yet: ${question}` };
  if (situation.kind === 'unwritable')
    return {
      tone: 'bad',
      verdict: `Do not stop a node yet: ${namesOf(situation.nodes)} cannot write`,
    };
  if (situation.kind === 'behind')
    return {
      tone: 'bad',
      verdict: `Check ${namesOf(situation.nodes)} first. Do not stop another node yet`,
    };
  const raftAction = running.length > 0 && raftHeadline(diagnosis);
  if (raftAction) return { tone: 'bad', verdict: `${raftAction}. ${findings}` };
  const isMinority = situation.kind === 'offline' && situation.reason === 'no_majority';
  if (
    isMinority &&
    stopped.length > 0 &&
    unobserved.length === 0 &&
    steps.every(does('start', 'check'))
  )
    return { tone: 'work', verdict: `Start ${namesOf(stopped)}. No copy needs a repair` };
  if (stopped.length > 0 || running.length === 0 || summary.isHealthy) return null;
  if (steps.every(does('seal', 'check')) && diagnosis.errors.length === 0)
    return waitingHeadline(diagnosis);
  return situation.kind === 'all_running' ? keepsRunning : null;
}

/** For the steps that replace a node's Raft state. They have no `stop` step, even if that node runs. */
function raftHeadline({ steps, running }: Diagnosis): string | null {
  const nodes = steps.filter(does('rejoin')).flatMap((step) => step.nodes);
  const live = nodes.filter((node) => running.includes(node));
  if (live.length > 0) return `Follow the steps to restart ${namesOf(live)}`;
  return nodes.length > 0 ? `Do not start ${namesOf(nodes)} yet` : null;
}

function stopText(
  { nodes, keepRunning }: Step<'stop'>,
  diagnosis: Diagnosis,
  findings: string,
): string {
  const isAlone =
    diagnosis.nodes.length === 1 && !diagnosis.steps.some(({ kind }) => kind === 'look');
  const who = keepRunning
    ? `only ${namesOf(nodes)}`
    : isAlone
      ? namesOf(nodes)
      : 'all nodes together';
  // The server trims no copy of a segment while one of its replicas is down.
  if (awaitsTrim(diagnosis))
    return diagnosis.without.length > 0 && !keepRunning
      ? `Wait until the lost node is replaced, or stop ${who} to settle the overruns`
      : `The server normally trims overruns. If these remain, stop ${who}`;
  return `Stop ${who}. ${keepRunning ? keepRunningText(keepRunning) : findings}`;
}

/** Whether every fault is an overrun that the server can trim. */
function awaitsTrim({ segments, start, situation }: Diagnosis): boolean {
  if (!situation || !start || situation.awaited.length > 0) return false;
  return isServingStop(situation) && hasOnlyOverruns(segments, start);
}

function doubtsMetadata({ kind, manualCopySign }: Step): boolean {
  return (kind === 'retake' || kind === 'metadata') && !manualCopySign;
}

/** What must be known before any advice on the nodes. */
function openQuestion({ situation, steps, unobservedNodes, privileges }: Diagnosis): string | null {
  if (situation?.kind === 'unread')
    return `${namesOf(steps.find(does('reach_hosts'))?.nodes ?? situation.nodes)} could not be checked`;
  if (situation && mayBeServing(situation) && steps.some(doubtsMetadata))
    return 'the metadata may be outdated';
  const isUnobserved =
    steps.some(does('observe_nodes', 'confirm_stopped')) || (unobservedNodes && privileges);
  return isUnobserved ? 'it is not known which nodes run' : null;
}

/** For running nodes that have only their own work left. */
function waitingHeadline(diagnosis: Diagnosis): Action | null {
  const { sealed, active } = laggingNodes(diagnosis);
  const behind = diagnosis.situation?.behind ?? [];
  // A node that hangs never finishes that work.
  if (behind.length > 0)
    return { tone: 'work', verdict: `Check ${namesOf(behind)}. No copy needs a repair` };
  if (diagnosis.steps.some(does('seal')))
    return { tone: 'work', verdict: 'Wait for the server to finish a seal. No node has to stop' };
  if (sealed.length > 0)
    return {
      tone: 'work',
      verdict: `Wait for ${namesOf(sealed)} to catch up. No node has to stop`,
    };
  if (active.length > 0)
    return {
      tone: 'work',
      verdict: `Nothing to do: ${namesOf(active)} will catch up with the next writes`,
    };
  return diagnosis.steps.length === 0
    ? { tone: 'good', verdict: 'Nothing to do: no copy needs a repair' }
    : null;
}

/** One entry for each lagging copy on a running node. */
function laggingNodes({ segments, running }: Diagnosis): Record<'sealed' | 'active', string[]> {
  const nodesOf = (state: 'sealed' | 'active'): string[] =>
    copiesThatNeed(
      segments.filter(({ control }) => control?.state === state),
      'backfill',
    )
      .map(({ copy }) => copy.node)
      .filter((node) => running.includes(node));
  return { sealed: nodesOf('sealed'), active: nodesOf('active') };
}

/** Who runs, why the stopped nodes have no verdict, and the work that the running nodes have left. */
export function situationRemarks(diagnosis: Diagnosis): string[] {
  return [
    ...stateRemarks(diagnosis),
    ...noVerdictRemarks(diagnosis),
    ...catchUpRemarks(diagnosis),
    ...overrunRemarks(diagnosis),
    ...unwritableRemarks(diagnosis),
  ];
}

function stateRemarks(diagnosis: Diagnosis): string[] {
  const { running, assumedRunning = [], unobservedNodes, privileges, situation } = diagnosis;
  const seen = running.filter((node) => !assumedRunning.includes(node));
  const remarks = seen.length > 0 ? [`Running: ${sentenceList(seen)}.`] : [];
  if (situation?.down.length) remarks.push(`Not running: ${sentenceList(situation.down)}.`);
  if (assumedRunning.length > 0)
    remarks.push(
      `Assumed to be running: ${sentenceList(assumedRunning)}. No open Raft WAL, open log file or growing copy confirms this. If the nodes are stopped, diagnose again without --running before you start them.`,
    );
  if (unobservedNodes)
    remarks.push(
      `Possibly running: ${sentenceList(unobservedNodes)}, whose open files are not visible.`,
    );
  if (diagnosis.steps.some(does('observe_nodes'))) return remarks;
  if (privileges === 'root')
    remarks.push('To see which nodes run, run malachi as root, for example with sudo.');
  if (privileges === 'sudo' && assumedRunning.length > 0)
    remarks.push('To see which nodes run, add --sudo.');
  return remarks;
}

function noVerdictRemarks({ situation }: Diagnosis): string[] {
  if (situation?.kind !== 'offline' || situation.reason === 'partial') return [];
  const reason = FULL_STOP_REASONS[situation.reason];
  const isMixed = situation.running.length > 0 && situation.stopped.length > 0;
  if (!reason || !isMixed) return [];
  if (situation.reason === 'no_majority') return [`${reason}.`];
  return [`It was not checked whether a node can start while the others keep running. ${reason}.`];
}

function catchUpRemarks(diagnosis: Diagnosis): string[] {
  const { sealed, active } = laggingNodes(diagnosis);
  if (sealed.length + active.length === 0) return [];
  const lag = `${catchUpText([...sealed, ...active])}.`;
  if (diagnosis.steps.some(does('stop')) || diagnosis.situation?.behind.length) return [lag];
  const sentences = [
    lag,
    diagnosis.without.length > 0 && sealed.length > 0
      ? 'That can take until the lost node is replaced.'
      : 'This is normal after a start.',
    ...(active.length > 0
      ? [
          'An active segment catches up only with the next write, so an idle topic needs nothing further.',
        ]
      : []),
    `If a copy still stays behind despite new writes, ${FULL_STOP}.`,
  ];
  return [sentences.join(' ')];
}

function overrunRemarks(diagnosis: Diagnosis): string[] {
  return awaitsTrim(diagnosis)
    ? [
        'An overrun is never served. Diagnose again a few minutes after all nodes are up. Take the following steps only if the overruns remain.',
      ]
    : [];
}

function unwritableRemarks({ situation }: Diagnosis): string[] {
  return situation?.kind === 'unwritable'
    ? [
        `The Raft majority needs ${namesOf(situation.nodes)} while the faulty node is stopped. If the volume cannot be made writable, ${FULL_STOP}.`,
      ]
    : [];
}

/** Names the running nodes that may hang, even if nothing else is wrong. */
export function behindRemarks({ situation, steps, rejoin }: Diagnosis): string[] {
  if (!situation?.behind.length) return [];
  const finding = `The Raft log is behind on ${namesOf(situation.behind)}. Such a node has just started, is cut off or hangs.`;
  if (steps.some(does('revive_nodes')))
    return [
      `${finding} Until it is back, ${rejoin ? 'a failover may never finish' : 'stopping another node can block writes'}.`,
    ];
  // Any other step has its own conditions on which nodes may stop.
  if (situation.kind === 'all_running' && steps.every(does('seal', 'check')))
    return [`${finding} If it hangs, stop only that node, and diagnose again.`];
  return [finding];
}
