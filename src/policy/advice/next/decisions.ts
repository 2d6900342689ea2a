/* Combines the open decisions of a plan, so that one more plan can resolve every segment. */
import { count, firstOf, listOrCount } from '../../../basics/counting.js';
import { itemAt } from '../../../basics/lists.js';
import type { Remedy } from '../../commands/remedy.js';
import type { Decision, DecisionChoice } from '../plan/plan-steps.js';

const MAX_LISTED = 3;

type Selection = readonly (DecisionChoice & { readonly segments: readonly string[] })[];

/**
 * Returns every segment's first choice, and one alternative for each node whose records can be kept.
 * Where that node has no version of its own, the alternative takes the segment's first choice.
 * Trusting metadata that looks stale is an alternative of its own. Confirming a seal that a majority exceeds is not:
 * it only accepts a loss, so every alternative includes it.
 */
export function combineDecisions(decisions: readonly Decision[]): Remedy[] {
  const open = decisions.filter(({ choices }) => choices.length > 0);
  const doubts = open.filter(isDoubt);
  const losses = open.filter((decision) => !isDoubt(decision));
  const versions = losses.flatMap(({ choices }) => choices.flatMap(({ history }) => history ?? []));
  const keepers = [null, ...versions.map(({ nodes }) => nodes[0])];
  const selections = [...keepers.map((node) => select(losses, node)), select(doubts, undefined)];
  const remedies = selections.filter(({ length }) => length > 0).map(remedyOf);
  const distinct = Map.groupBy(remedies, ({ options }) => JSON.stringify(options)).values();
  return [...distinct].map((same) => itemAt(same, 0));
}

function isDoubt({ step }: Decision): boolean {
  return step.action === 'plan_trust' && !step.needsConfirmation;
}

/** @param node `undefined` selects the choices that keep no node's version, and `null` the first choices. */
function select(decisions: readonly Decision[], node: string | undefined | null): Selection {
  const keeps = ({ history }: DecisionChoice): boolean =>
    node === null ||
    (node === undefined ? !history?.nodes.length : history?.nodes.includes(node) === true);
  return decisions.map(({ step: { segments }, choices }) => ({
    ...(choices.find(keeps) ?? itemAt(choices, 0)),
    segments,
  }));
}

function remedyOf(selection: Selection): Remedy {
  const sentences = firstOf(
    selection.map(({ segments, effect }) => `For ${listOrCount(segments, 'segment')}, ${effect}.`),
    MAX_LISTED,
    (rest) => `The dry run of apply lists ${count(rest, 'more decision')}.`,
  );
  return {
    options: selection.flatMap(({ options }) => options),
    dataLoss: selection.some(({ loss }) => loss),
    reason: sentences.join(' '),
  };
}
