import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import type { SegmentDiagnosis } from '../../policy/diagnosis/diagnose-segment.js';
import type { Step } from '../../policy/diagnosis/step.js';
import { safeText } from '../safe-text.js';
import type { Style } from '../style.js';
import { proseColumns } from '../style.js';
import { count, number, wrap } from '../words.js';
import { renderCopies } from './copy-table.js';
import { lossCount, lossSentences } from './loss-text.js';
import { remarksOf } from './remarks.js';
import {
  ageSentence,
  shownStep,
  stepAnswer,
  stepsTitle,
  textBehind,
  HOW_TO_START,
} from './step-text.js';

export interface DiagnosisView {
  /** A row for each copy, however many they are. */
  readonly copies: boolean;
}

/** The answer for a person: how bad it is, which copies, what is lost, and what to do. */
export function renderDiagnosis(answer: Diagnosis, view: DiagnosisView, style: Style): string {
  const { segments, steps } = answer;
  return [
    `${headline(answer, style)}\n`,
    ageText(answer, style),
    renderCopies(segments, view.copies, style),
    renderLosses(segments, style),
    paragraphs([...remarksOf(answer), ...leaveToStart(answer)], style),
    renderSteps(steps, style),
  ]
    .filter((part) => part !== '')
    .join('');
}

function leaveToStart({ summary, running }: Diagnosis): string[] {
  return summary.isHealthy && running.length === 0
    ? [`If the nodes are stopped, start them ${HOW_TO_START}.`]
    : [];
}

function paragraphs(texts: readonly string[], style: Style, indent = ''): string {
  return texts
    .flatMap((text) => wrap(safeText(text), proseColumns(style) - indent.length))
    .map((line) => `${indent}${line}\n`)
    .join('');
}

function headline({ summary, segments, steps, kept, errors }: Diagnosis, { chalk }: Style): string {
  const total = count(summary.segments, 'segment');
  if (segments.length === 0 && kept.length > 0)
    return chalk.yellow(`The copies of ${total} agree, but kept ones have other records.`);
  if (summary.isHealthy) return chalk.green(`Healthy: ${total}, nothing to do.`);
  if (segments.length === 0) {
    if (summary.segments === 0) return chalk.red('No copy was found, so nothing can be said.');
    if (steps.some(({ kind }) => kind === 'volume'))
      return chalk.red('A log root is empty: whether it had records is not known.');
    if (errors.length === 0 && steps.length > 0)
      return chalk.yellow(`No damage in ${total}; whether all records are there is not known.`);
    return chalk.yellow(`Nothing is wrong in ${total}${besides(errors)}.`);
  }
  const verb = segments.length === 1 ? 'needs' : 'need';
  const lost = lossCount({ segments, summary });
  const due = `${number(segments.length)} of ${total} ${verb} attention.`;
  return `${chalk.bold(due)}${lost === '' ? '' : ` ${chalk.red(lost)}`}\n`;
}

function besides(errors: Diagnosis['errors']): string {
  if (errors.some(({ exitCode }) => exitCode > 1)) return ', but not everything could be read';
  return errors.length > 0 ? ', but there is something beside them' : '';
}

/** From when the copies on other hosts are known; empty if there are none. */
function ageText({ takenAt, segments }: Diagnosis, style: Style): string {
  if (takenAt === null) return '';
  const end = segments.length > 0 ? '\n\n' : '\n';
  return `${wrap(ageSentence(takenAt), proseColumns(style)).join('\n')}${end}`;
}

/** Which records cannot be had any more; empty if there are none. */
export function renderLosses(segments: readonly SegmentDiagnosis[], style: Style): string {
  const text = paragraphs(lossSentences(segments), style);
  return text === '' ? '' : `${text}\n`;
}

/** What to do, in its order; empty if there is nothing. */
export function renderSteps(steps: readonly Step[], style: Style): string {
  const title = wrap(`${stepsTitle(steps)}:`, proseColumns(style)).join('\n');
  const head = steps.length > 1 ? `${title}\n` : '';
  return `${head}${steps.map((step) => renderStep(step, steps.length, style)).join('')}`;
}

function renderStep(step: Step, steps: number, style: Style): string {
  const shown = shownStep(step);
  const { number: at, commands } = shown;
  const indent = ' '.repeat(`${steps}. `.length);
  const lines = wrap(safeText(textBehind(step, shown)), proseColumns(style) - indent.length);
  const prose = lines.map((line, n) => (n === 0 ? `${at}. `.padEnd(indent.length) : indent) + line);
  const typed = (all: readonly string[]): string =>
    all.map((line) => `${indent}  ${line}\n`).join('');
  const choices = shown.choices.map(
    (choice) => paragraphs([choice.text], style, indent) + typed(choice.commands),
  );
  return `${prose.join('\n')}\n${typed(commands)}${choices.join('')}`;
}

export function diagnosisDocument(answer: Diagnosis): object {
  const { takenAt, segments, running, without, lagging, filled, kept, steps, summary, errors } =
    answer;
  return {
    takenAt,
    segments,
    running,
    without,
    lagging,
    filled,
    kept,
    steps: steps.map(stepAnswer),
    summary,
    errors,
  };
}
