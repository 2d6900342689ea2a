/* Decides the next command while the peers of the stopped nodes keep serving. Such a cluster would outdate a plan. */
import { count, sentenceList } from '../../basics/counting.js';
import { does, type Choice, type Step } from '../runbook/step.js';
import { correctionOf, runnable, type Advice, type NextFacts } from './after-diagnosis.js';
import { rank } from './candidates.js';
import { renumbered } from '../runbook/step-list.js';

/** `operatorSteps` has every step, with commands that the operator can run on this host. */
export function adviseRejoin(facts: Pick<NextFacts, 'steps' | 'onHost'>): Advice {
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
  const actions = work.flatMap((step) => actionOf(step) ?? []);
  if (work.length === 0 || actions.length < work.length) return { next: [], operatorSteps };
  // `settle` ends with the command for the next diagnosis.
  const settles = work.some(does('settle'));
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
