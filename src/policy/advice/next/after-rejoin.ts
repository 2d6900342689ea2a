/* Decides the next command while the cluster keeps serving. Such a cluster would outdate a plan. */
import { count, sentenceList } from '../../../basics/counting.js';
import { does, type Choice, type Step } from '../steps/step.js';
import { WITH_SUDO, type Advice } from './after-diagnosis.js';
import { rank } from './candidates.js';
import { renumbered } from '../steps/step-list.js';
import type { Rejoin } from '../../nodes/rejoin/decide-rejoin.js';
import type { Situation } from '../../nodes/rejoin/situation.js';
import { correctionOf } from './corrections.js';
import { runnable, type NextFacts } from './next-facts.js';

interface Outcome {
  readonly situation?: Situation;
  readonly rejoin?: Rejoin;
  readonly steps: readonly Step[];
}

/** Whether the steps go on without a plan. An earlier finding, such as a forbidden start, can replace those of the situation. */
export function keepsServing({ situation, rejoin, steps }: Outcome): boolean {
  if (rejoin) return rejoin.verdict !== 'stop_cluster';
  if (situation?.kind === 'stop_one') return steps.some(does('stop'));
  if (situation?.kind === 'stale_metadata') return steps.some(does('omit_metadata'));
  return steps.some(does('observe_nodes', 'make_writable', 'revive_nodes'));
}

/** `operatorSteps` has every step, with commands that the operator can run on this host. */
export function adviseRejoin(
  facts: Pick<NextFacts, 'steps' | 'onHost' | 'without' | 'sudoCheck'>,
): Advice {
  const here = <T extends Step | Choice>(one: T): T => ({
    ...one,
    host: null,
    commands: runnable(one, facts),
  });
  // A host needs no files from the controller, because it has its own Raft state.
  const operatorSteps = renumbered(facts.steps.filter(({ action }) => action !== 'copy')).map(
    (step) => ({ ...here(step), choices: (step.choices ?? []).map(here) }),
  );
  const work = operatorSteps.filter(({ kind }) => kind !== 'diagnose');
  const repeating = (reason: string): Advice => {
    const commands = operatorSteps
      .filter(does('reindex', 'diagnose'))
      .flatMap((step) => step.commands);
    return { next: rank([{ commands, dataLoss: false, reason }], null), operatorSteps };
  };
  const stop = work.find(does('stop'));
  const reindex = work.some(does('reindex')) ? 'rebuild its bad indexes and ' : '';
  if (stop)
    return repeating(`Once ${sentenceList(stop.nodes)} is stopped, ${reindex}diagnose again.`);
  if (facts.sudoCheck && work.some(does('observe_nodes'))) return repeating(WITH_SUDO);
  const actions = work.flatMap((step) => actionOf(step) ?? []);
  if (work.length === 0 || actions.length < work.length) return { next: [], operatorSteps };
  // `settle` ends with the command for the next diagnosis, but does not know which nodes are lost.
  const settles = work.some(does('settle')) && facts.without.length === 0;
  const commands = (settles ? work : operatorSteps).flatMap((step) => step.commands);
  const dataLoss = work.some((step) => step.action === 'set_aside' && step.removesData);
  // Unlike `settle`, `mv` does not refuse a running node.
  const unguarded = work.filter(does('set_aside')).flatMap(({ nodes }) => nodes);
  const opening = unguarded.length > 0 ? `With ${sentenceList(unguarded)} still stopped,` : 'First';
  const reason = `${opening} ${sentenceList([...new Set(actions)])}. Then diagnose again.`;
  return { next: rank([{ commands, dataLoss, reason }], null), operatorSteps };
}

/** Returns `undefined` if the step needs more from the operator than running its commands. */
function actionOf(step: Step): string | undefined {
  const nodes = sentenceList(step.nodes);
  if (step.action === 'settle')
    return `settle ${count(step.segments.length, 'segment')} on ${nodes}`;
  if (step.action === 'omit_metadata')
    return step.clusterFile ? undefined : 'omit the supplied metadata';
  if (step.action !== 'set_aside') return correctionOf(step);
  const loss = step.lostRecords
    ? ` (up to ${count(step.lostRecords, 'record')} that the running nodes lack)`
    : '';
  return `set aside ${count(step.segments.length, 'copy', 'copies')} on ${nodes}${loss}`;
}
