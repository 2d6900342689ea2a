/* Formats the view of a diagnosis as text. */
import { safeText } from '../../basics/safe-text.js';
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import type { Advice, Losses, Runbook } from '../../report-viewer/data/diagnosis-model.js';
import { renderAlternatives } from '../next.js';
import { renderNotes } from '../notes.js';
import { indented, joinSections, listEntry, paragraph } from '../prose.js';
import { renderResult } from '../result-page.js';
import type { Style } from '../style.js';
import { renderCopies } from './copy-table.js';
import type { Headline } from './headline.js';
import { omittedLosses, type PlanAttempt } from './losses.js';
import { viewOf, type ViewOptions } from './view.js';

export interface PageOptions extends Omit<ViewOptions, 'plan'> {
  /** Show one row per copy instead of grouping similar copies. */
  readonly copies: boolean;
}

/** The part of the output that describes a plan. */
export interface PlanText extends PlanAttempt {
  readonly text: string;
  readonly mayLoseData: boolean;
}

/** Text output of `diagnose`. */
export function renderDiagnosis(
  diagnosis: Diagnosis,
  options: PageOptions,
  style: Style,
  plan?: PlanText,
): string {
  const parts = diagnosisParts(diagnosis, options, style, plan);

  // A healthy cluster gets only a few sentences, which need no blank lines between them.
  const { verdict, rows, exceptions, steps } = parts;
  if (diagnosis.summary.isHealthy && rows === '')
    return renderResult({ verdict }, { style }) + exceptions + steps;

  return renderResult(parts, { style });
}

/** The headline, the affected copies, the losses and remarks, and the recovery steps or next commands. */
export function diagnosisParts(
  diagnosis: Diagnosis,
  options: PageOptions,
  style: Style,
  plan?: PlanText,
): Record<'verdict' | 'rows' | 'exceptions' | 'steps', string> {
  const view = viewOf(diagnosis, {
    ...options,
    ...(plan && { plan, mayLoseData: plan.mayLoseData }),
  });
  const losses = view.isTentative && !options.copies ? '' : renderLosses(view.losses, style);
  const remarks = renderNotes(view.remarks, style) + (plan ? plan.text : '');
  return {
    verdict: renderHeadline(view.headline, view.copies.length > 0, style),
    rows: renderCopies(view, options.copies, style),
    exceptions: joinSections([losses, remarks]).replace(/\n+$/, '\n'),
    steps: renderAdvice(view.advice, style),
  };
}

function renderHeadline(headline: Headline, hasCopies: boolean, { chalk }: Style): string {
  const { tone, verdict, loss, noLoss } = headline;
  const byTone = tone === 'good' ? chalk.green : tone === 'bad' ? chalk.red : chalk.yellow;
  const line = (hasCopies ? chalk.bold : byTone)(`${verdict}.`);
  if (loss !== undefined) return `${line} ${chalk.red(`${loss}.`)}`;
  return noLoss === undefined ? line : `${line}\n${chalk.green(`${noLoss}.`)}`;
}

export function renderLosses({ first, more }: Losses, style: Style): string {
  const rest = more.length > 0 ? [omittedLosses(more.length)] : [];
  return renderNotes([...first, ...rest], style);
}

export function renderAdvice({ notes, runbook, next }: Advice, style: Style): string {
  const steps = runbook ? renderRunbook(runbook, style) : '';
  return joinSections([renderNotes(notes, style) + steps, renderAlternatives(next, style)]);
}

/** A single step has neither a title nor a number. */
function renderRunbook({ title, steps, offers }: Runbook, style: Style): string {
  const isNumbered = steps.length > 1;
  const indent = isNumbered ? `${steps.length}. `.length : 0;
  const entries = steps.map(({ text, commands, choices }, at) => {
    const label = isNumbered ? `${at + 1}.`.padEnd(indent) : '';
    return (
      listEntry(label, safeText(text), style) +
      indented(commands, indent + 2) +
      renderNotes(choices, style, indent)
    );
  });

  const head = isNumbered ? paragraph(`${title}:`, style) : '';
  return joinSections([head + entries.join(''), renderAlternatives(offers, style)]);
}
