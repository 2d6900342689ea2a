import { schemaOf } from '../../basics/json-output.js';
import { safeText } from '../../basics/safe-text.js';
import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import { consumerSentences } from '../../policy/findings/consumer-groups.js';
import { lacksPrimary } from '../../policy/findings/segments.js';
import type { SegmentUnproven } from '../../policy/model/unproven.js';
import { segmentOutcome, type PlanEffects } from '../../policy/plan/segment-outcome.js';
import { offeredBan } from '../../policy/runbook/rebuild-offer.js';
import { does, takesInventory, type Choice, type Step } from '../../policy/runbook/step.js';
import { indented, joinSections, listEntry, paragraph, paragraphs } from '../prose.js';
import { renderResult, type ResultParts } from '../result-page.js';
import type { Style } from '../style.js';
import { renderUnproven, unprovenWithinSeal } from '../unproven-text.js';
import { renderCopies } from './copy-table.js';
import { headlineOf } from './headline.js';
import { renderNext } from './next-text.js';
import { remarksOf, ageSentence, lossSentences } from './remarks.js';
import { healthyStartSentences, startBan } from './start-text.js';
import { stepDocument } from './step-document.js';
import { shownStep, stepText, stepsTitle, withPrerequisites } from './step-text.js';
import { nextWithTemplates, stepsWithTemplates } from './template-text.js';
import { renderCommand } from '../../policy/common/command-call.js';
import { keepsServing } from '../../policy/next/after-rejoin.js';
import { WITH_SUDO } from '../../policy/next/after-diagnosis.js';
import { sentenceList } from '../words.js';
import { CHECK_AFTER_START } from './rejoin-text.js';

export interface DiagnosisView {
  /** Show one row per copy instead of grouping similar copies. */
  readonly copies: boolean;
  /** Agents took the inventories just now, so their age is of no interest. */
  readonly isFresh?: boolean;
  /** The operator is answering an earlier diagnosis, and has seen its copies. */
  readonly isFollowUp?: boolean;
  /** List every recovery step instead of the next commands. */
  readonly showsSteps?: boolean;
}

/** The part of the output that describes a plan. */
export interface PlanText {
  readonly text: string;
  /** Null if no plan could be written. */
  readonly effects: PlanEffects | null;
}

/** Text output of `diagnose`. */
export function renderDiagnosis(
  diagnosis: Diagnosis,
  view: DiagnosisView,
  style: Style,
  plan?: PlanText,
): string {
  const parts = diagnosisParts(diagnosis, view, style, plan);

  // A healthy cluster gets only a few sentences, which need no blank lines between them.
  const { verdict, rows, exceptions, next } = parts;
  if (diagnosis.summary.isHealthy && rows === '')
    return renderResult({ verdict }, { style }) + exceptions + next;

  return renderResult(parts, { style });
}

/** The headline, the affected copies, the losses and remarks, and the recovery steps or next commands. */
export function diagnosisParts(
  complete: Diagnosis,
  { copies, isFresh, isFollowUp, showsSteps }: DiagnosisView,
  style: Style,
  plan?: PlanText,
): Required<Omit<ResultParts, 'undo' | 'hasChanges'>> {
  const diagnosis = withoutUnreachable(complete);
  const { steps, next, takenAt } = diagnosis;
  // The findings may be the unfinished work of a lock's holder, so the copies are listed only on request.
  const isLocked = steps.some(does('wait'));
  const age = isFresh || takenAt === null ? '' : paragraph(ageSentence(takenAt), style);
  const start = healthyStartSentences(diagnosis).join(' ');
  return {
    verdict: headline(diagnosis, style),
    rows:
      (isLocked || isFollowUp || isUnobserved(diagnosis)) && !copies
        ? ''
        : renderCopies(diagnosis, copies, style, plan?.effects),
    exceptions: age + (isLocked ? '' : renderFindings(diagnosis, style, plan)),
    next: keepsServing(diagnosis)
      ? renderRejoinSteps(diagnosis, showsSteps === true, style)
      : renderSudoCheck(diagnosis, showsSteps === true, style) +
        (start && paragraphs([start], style)) +
        (isLocked || showsSteps === true || !next
          ? renderSteps(stepsWithTemplates(diagnosis), style)
          : joinSections([
              renderOperatorSteps(diagnosis, style) +
                paragraphs(stagedStartHints(diagnosis), style),
              renderNext(
                nextWithTemplates(diagnosis),
                style,
                diagnosis.operatorSteps?.some(does('rejoin')),
              ),
            ])),
  };
}

/** The findings then assume stopped nodes, and most of them are normal for running ones. */
function isUnobserved({ steps, running, nodes }: Diagnosis): boolean {
  return running.length < nodes.length && steps.some(does('observe_nodes'));
}

/** Empty if the page shows that command among the steps or the next ones. */
function renderSudoCheck(
  { sudoCheck, steps, next = [] }: Diagnosis,
  showsSteps: boolean,
  style: Style,
): string {
  if (!sudoCheck || (showsSteps ? steps : next).length > 0) return '';
  return paragraphs([WITH_SUDO], style) + indented([renderCommand(sudoCheck)]);
}

/** The next command with its undo, or the steps if the operator has more to do than to run it. */
function renderRejoinSteps(
  { steps, operatorSteps = steps, next = [], finalCheck, rejoin }: Diagnosis,
  showsSteps: boolean,
  style: Style,
): string {
  if (operatorSteps.every(does('start', 'check')) && finalCheck && rejoin) {
    const start = `Start ${sentenceList(rejoin.stopped)}. ${CHECK_AFTER_START}:`;
    return paragraphs([start], style) + indented([renderCommand(finalCheck)]);
  }
  if (showsSteps || next.length === 0) return renderSteps(operatorSteps, style);
  const undos = operatorSteps
    .flatMap((step) => shownStep(step).choices)
    .map(({ text, commands }) => paragraphs([text], style) + indented(commands));
  const corrections = operatorSteps.filter(
    (step) => !does('set_aside', 'settle', 'reindex', 'observe_nodes', 'diagnose')(step),
  );
  return paragraphs(corrections.map(stepText), style) + renderNext(next, style) + undos.join('');
}

function renderFindings(diagnosis: Diagnosis, style: Style, plan?: PlanText): string {
  // The risks of a segment that the plan resolves need no description.
  const segments = diagnosis.segments.filter(
    (one) =>
      segmentOutcome(one, plan?.effects ?? null) !== 'resolved' ||
      lacksPrimary(one) ||
      one.fencedFollowers,
  );
  const ban = offeredBan(diagnosis.steps);
  const text = [
    isUnobserved(diagnosis)
      ? ''
      : renderLosses({ ...diagnosis, segments }, style, plan !== undefined),
    // A plan lists them itself, and so does the diagnosis after a stop.
    plan || diagnosis.steps.some(does('stop')) ? '' : renderOwnUnproven(diagnosis, style),
    paragraphs([...remarksOf(diagnosis), ...(ban === null ? [] : [ban])], style),
    plan?.text,
  ].join('');
  return text.replace(/\n+$/, diagnosis.steps.length > 0 ? '\n\n' : '\n');
}

/** Omits the copies on hosts that did not answer. They would bury the findings on the others. */
function withoutUnreachable(diagnosis: Diagnosis): Diagnosis {
  if (!diagnosis.steps.some(does('reach_hosts'))) return diagnosis;
  const segments = diagnosis.segments
    .map((one) => ({ ...one, copies: one.copies.filter(({ status }) => status !== null) }))
    .filter(({ copies }) => copies.some(({ need }) => need !== 'nothing'));
  return { ...diagnosis, segments };
}

function headline(diagnosis: Diagnosis, { chalk }: Style): string {
  const { tone, verdict, loss } = headlineOf(diagnosis);
  if (diagnosis.segments.length > 0)
    return `${chalk.bold(`${verdict}.`)}${loss === undefined ? '' : ` ${chalk.red(`${loss}.`)}`}`;
  const paint = tone === 'good' ? chalk.green : tone === 'bad' ? chalk.red : chalk.yellow;
  return paint(`${verdict}.`);
}

/** Lists the records that are lost or at risk. Empty if there are none. */
export function renderLosses(
  { segments, steps, consumerGroups }: Diagnosis,
  style: Style,
  hasPlan = false,
): string {
  const text = paragraphs(
    [...lossSentences(segments, steps, hasPlan), ...consumerSentences(consumerGroups)],
    style,
  );
  return text === '' ? '' : `${text}\n`;
}

function renderOwnUnproven({ segments }: Diagnosis, style: Style): string {
  const placeOf = ({ segment }: SegmentUnproven, node: string) => {
    const path = segments
      .find((one) => one.segment === segment)
      ?.copies.find((copy) => copy.node === node)?.directory;
    return path ? { path, isRemote: false } : null;
  };
  const text = renderUnproven(segments.flatMap(unprovenWithinSeal), { style, placeOf });
  return text === '' ? '' : `${text}\n`;
}

/** Every step, numbered. The offer of a rebuild replaces them, so it comes last. */
export function renderSteps(steps: readonly Step[], style: Style): string {
  const isOffer = ({ rebuildsRaft }: Choice): boolean => rebuildsRaft === true;
  const offers = steps.flatMap((step) =>
    shownStep({ ...step, host: null, choices: step.choices?.filter(isOffer) ?? [] }).choices.map(
      ({ text, commands }) => `\n${paragraphs([text], style)}${indented(commands)}`,
    ),
  );
  const head = steps.length > 1 ? paragraph(`${stepsTitle(steps)}:`, style) : '';
  const body = steps.map(({ choices = [], ...step }) =>
    renderStep(
      { ...step, choices: choices.filter((one) => !isOffer(one)) },
      steps,
      steps.length > 1,
      style,
    ),
  );
  return [head, ...body, ...offers].join('');
}

/** The steps beside the next commands are findings, unless they say how to start the nodes. */
function renderOperatorSteps({ next = [], operatorSteps = [] }: Diagnosis, style: Style): string {
  if (
    next.length === 0 ||
    operatorSteps.some((step) => step.kind === 'start' || takesInventory(step))
  )
    return renderSteps(operatorSteps, style);
  return operatorSteps
    .map((step) =>
      step.action === 'keep_stopped'
        ? paragraphs([startBan(step)], style)
        : renderStep({ ...step, after: [] }, operatorSteps, false, style),
    )
    .join('');
}

/** A rebuild makes the staged start unnecessary, so the page leaves its steps out. */
function stagedStartHints({ start, steps, operatorSteps = [] }: Diagnosis): string[] {
  const hasStart = (list: readonly Step[]): boolean => list.some(({ kind }) => kind === 'start');
  return start?.order.kind === 'staged' && hasStart(steps) && !hasStart(operatorSteps)
    ? ['To start the nodes in stages without a rebuild, diagnose with --steps.']
    : [];
}

function renderStep(step: Step, steps: readonly Step[], isNumbered: boolean, style: Style): string {
  // `--apply` shows the review itself.
  const shown =
    step.action === 'apply_plan' ? { ...step, commands: step.commands.slice(-1) } : step;
  const { text, commands, choices } = shownStep(shown, steps, isNumbered);
  const indent = isNumbered ? `${steps.length}. `.length : 0;
  return [
    listEntry(
      isNumbered ? `${step.number}.`.padEnd(indent) : '',
      safeText(withPrerequisites(step, text)),
      style,
    ),
    indented(commands, indent + 2),
    ...choices.map(
      (choice) => paragraphs([choice.text], style, indent) + indented(choice.commands, indent + 2),
    ),
  ].join('');
}

export function diagnosisDocument(diagnosis: Diagnosis): object {
  const { takenAt, segments, summary, errors } = diagnosis;
  // `explain SEGMENT` uses the same schema.
  const schema = schemaOf('diagnose');
  return { schema, takenAt, segments, ...clusterDocument(diagnosis), summary, errors };
}

/** The cluster-wide JSON fields shared by `diagnose` and `report`. */
export function clusterDocument({
  running,
  assumedRunning,
  unobservedNodes,
  stoppedNodes,
  without,
  lagging,
  failingOver,
  newerThanMetadata,
  notKnown,
  activeWithoutFiles,
  tornTails,
  filled,
  kept,
  leftovers,
  reusableLeftovers,
  unlistedFolders,
  expiredSegments,
  possiblyExpired,
  earlierBackups,
  strayFiles,
  rangeGaps,
  legalHolds,
  exceededSeals,
  undecidedSeals,
  wrongSealedSizes,
  withoutRaftState,
  start,
  consumerGroups = [],
  interruptedPlan,
  steps,
  next,
}: Diagnosis): object {
  return {
    running,
    ...(assumedRunning && { assumedRunning }),
    ...(unobservedNodes && { unobservedNodes }),
    ...(stoppedNodes && { stoppedNodes }),
    without,
    lagging,
    ...(failingOver && { failingOver }),
    ...(newerThanMetadata && { newerThanMetadata }),
    ...(notKnown && { notKnown }),
    ...(activeWithoutFiles && { activeWithoutFiles }),
    ...(tornTails && { tornTails }),
    filled,
    kept,
    ...(leftovers && { leftovers }),
    ...(reusableLeftovers && { reusableLeftovers }),
    ...(unlistedFolders && { unlistedFolders }),
    ...(expiredSegments && { expiredSegments }),
    ...(possiblyExpired && { possiblyExpired }),
    ...(strayFiles && { strayFiles }),
    ...(earlierBackups && { earlierBackups }),
    ...(rangeGaps && { rangeGaps }),
    ...(legalHolds && { legalHolds }),
    ...(exceededSeals && { exceededSeals }),
    ...(undecidedSeals && { undecidedSeals }),
    ...(wrongSealedSizes && { wrongSealedSizes }),
    ...(withoutRaftState && { withoutRaftState }),
    ...(start && { startOrder: start.order.kind, raftNodes: start.nodes }),
    consumerGroups,
    interruptedPlan,
    unwritableVolumes: start?.unwritable?.length ? start.unwritable : undefined,
    steps: steps.map(stepDocument),
    next,
  };
}
