/*
 * Everything that a diagnosis says, in the words that it uses. Text, Markdown, HTML and `explain SEGMENT` only format
 * this view. A format may shorten a list, and then says where the rest is.
 */
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import type { CopyDiagnosis } from '../../policy/segment/assess/diagnose-segment.js';
import { does } from '../../policy/advice/steps/step.js';
import type { Advice, Losses, Note } from '../../report-viewer/data/diagnosis-model.js';
import { adviceOf } from './advice.js';
import { CopyRows, type CopyRow } from './copy-rows.js';
import { headlineOf, type Headline } from './headline.js';
import { lossesOf, noLossSentence, type PlanAttempt } from './losses.js';
import { ageRemarks, remarksOf, selectionRemarks } from './remarks.js';
import { hasLiveAdvice } from './situation-text.js';

export interface DiagnosisView {
  readonly headline: Headline;
  /** The copies that need attention, most severe first. */
  readonly copies: readonly CopyRow[];
  /** Those of `copies` that a short page lists. */
  readonly mainCopies: readonly CopyRow[];
  /** Describes any copy, including those that need no attention. */
  readonly rows: CopyRows;
  /** Nodes are running, so the advice concerns nodes rather than segments. */
  readonly isLive: boolean;
  /** The files may be changing, so a short page omits the copies and the losses. */
  readonly isTentative: boolean;
  readonly losses: Losses;
  readonly remarks: readonly Note[];
  readonly advice: Advice;
}

export interface ViewOptions {
  /** Agents took the inventories just now, so their age is of no interest. */
  readonly isFresh?: boolean;
  /** The operator is answering an earlier diagnosis, and has seen its copies. */
  readonly isFollowUp?: boolean;
  /** List every recovery step instead of the next commands. */
  readonly showsSteps?: boolean;
  /** Only selected segments were diagnosed. */
  readonly isSelection?: boolean;
  /** A plan that was just written or applied gives up records, which the files do not show. */
  readonly mayLoseData?: boolean;
  readonly plan?: PlanAttempt | undefined;
}

export function viewOf(complete: Diagnosis, options: ViewOptions = {}): DiagnosisView {
  const { isFresh, isFollowUp, showsSteps = false, isSelection = false, plan } = options;
  const { steps: individualSteps, stepsWithPlan = individualSteps } = complete;
  const steps = showsSteps ? individualSteps : stepsWithPlan;
  const rows = new CopyRows({ ...complete, steps }, plan?.effects ?? null);

  // The copies on hosts that did not answer would bury the findings on the others.
  const omitsUnread = steps.some(does('reach_hosts'));
  const isListed = ({ need, status }: Pick<CopyDiagnosis, 'need' | 'status'>): boolean =>
    need !== 'nothing' && !(omitsUnread && status === null);
  const segments = omitsUnread
    ? complete.segments.filter((segment) => segment.copies.some(isListed))
    : complete.segments;
  const diagnosis = { ...complete, steps, segments };
  const copies = segments.flatMap((segment) => rows.of(segment)).filter(isListed);

  // A remark counts the copies that a running or returning node fetches by itself.
  const isLive = diagnosis.rejoin !== undefined || hasLiveAdvice(diagnosis);
  const notFetched = copies.filter(({ need }) => !isLive || need !== 'backfill');

  // The findings may be the unfinished work of a lock's holder.
  const isLocked = steps.some(does('wait'));
  const findings = [...remarksOf(diagnosis), ...(isSelection ? selectionRemarks(diagnosis) : [])];
  const isTentative = isLocked || isUnobserved(diagnosis);

  const noLoss = options.mayLoseData ? null : noLossSentence(diagnosis, isSelection);
  return {
    headline: { ...headlineOf(diagnosis), ...(noLoss !== null && { noLoss }) },
    copies,
    mainCopies: isTentative || isFollowUp ? [] : notFetched,
    rows,
    isLive,
    isTentative,
    losses: lossesOf(diagnosis, plan),
    remarks: [...(isFresh ? [] : ageRemarks(diagnosis)), ...(isLocked ? [] : findings)],
    advice: adviceOf(diagnosis, showsSteps),
  };
}

/** The findings then assume stopped nodes, and most of them are normal for running ones. */
function isUnobserved({ steps, running, nodes }: Diagnosis): boolean {
  return running.length < nodes.length && steps.some(does('observe_nodes'));
}
