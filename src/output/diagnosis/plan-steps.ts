/* The text of the steps that create, extend and apply a plan. */
import { suspectSentence } from '../../policy/segment/findings/segments.js';
import type { ConflictCause } from '../../policy/segment/model/choice.js';
import type { Step } from '../../policy/advice/steps/step.js';
import { count } from '../words.js';
import type { StepTexts } from './step-phrases.js';

const UNCHECKED = 'A node that was not checked may have the only copy of some records.';

export const CAUSE_TEXT: Readonly<Record<ConflictCause, string>> = {
  unproven: 'they follow corruption, and nothing proves that they belong to this segment',
  manifest: 'they do not match the hash in their manifest',
  expired:
    'healing may have copied them from an expired segment of the same name, although live records with old timestamps would look the same',
};

/** Follows the text of a `fill` step. */
export function unprovenRemark({ unprovenRecords }: Pick<Step<'fill'>, 'unprovenRecords'>): string {
  if (!unprovenRecords) return '';
  return ` This keeps ${count(unprovenRecords, 'unproven record')}, unless you add --discard-unproven SEGMENT.`;
}

export const PLAN_STEP_TEXT = {
  create_plan: () => 'Plan the repair, with the nodes stopped. This changes no log directory.',
  apply_plan: () => 'Apply the plan before any node starts. To review it first, omit --apply.',
  plan_prefer: ({ suspects, conflictCause }, { segments }) =>
    conflictCause
      ? `The plan leaves ${segments} unresolved. Choose whether to keep the records that the commands below show: ${CAUSE_TEXT[conflictCause]}.`
      : suspects
        ? `The plan leaves ${segments} unresolved. ${suspectSentence('records', suspects)} ` +
          'The commands below show the records. Choose whether to keep them, and plan again with --prefer.'
        : `The plan leaves ${segments} unresolved: the replicas have diverged, and both versions may have been acknowledged. ` +
          "The commands below show each node's records. Choose which to keep, and plan again with --prefer.",
  plan_fill: ({ lostRecords, keptRecords, purgedRecords, ...step }, { segments }) =>
    step.unwrittenOffsets && !lostRecords
      ? `The plan leaves ${segments} unresolved: its seal covers offsets that never had a record. Planning again with --fill-lost replaces the expired copy, and inserts empty placeholders there.`
      : `The plan leaves ${segments} unresolved: ` +
        (lostRecords || !purgedRecords
          ? `${lostRecords ? count(lostRecords, 'record is', 'records are') : 'records are'} not intact on any replica. `
          : 'purged records are corrupt on every replica. ') +
        `${lostRecords || !purgedRecords ? 'Unless --donor supplies them from a backup,' : 'Planning again with'} --fill-lost inserts empty placeholders${keptRecords ? `, so that ${count(keptRecords, 'later record becomes', 'later records become')} readable` : ''}.${unprovenRemark(step)}`,
  plan_trust: ({ needsConfirmation }, { segments }) =>
    `The plan leaves ${segments} unchanged: ${needsConfirmation ? 'the records beyond the seal may have been acknowledged' : 'the metadata may be stale'}.`,
  finish_plan: () => 'Finish the interrupted plan, with the nodes stopped.',
  abandon_plan: (_, { at }) => `Abandon the interrupted plan${at}, with the nodes stopped.`,
  add_nodes: (_, { nodes }) =>
    `Add ${nodes} to the targets, as HOST:PATH for another host. If the nodes come from a cluster file, edit that instead. ${UNCHECKED}`,
  reach_hosts: (_, { nodes }) => `Fix the error that prevents the check of ${nodes}. ${UNCHECKED}`,
} satisfies Partial<StepTexts>;

export function usesPlan(steps: readonly Step[]): boolean {
  return steps.some(({ action }) => action in PLAN_STEP_TEXT);
}
