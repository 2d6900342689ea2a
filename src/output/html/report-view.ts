/* What the HTML and the Markdown report add to the view of a diagnosis. They are read later, and on another host. */
import type { Report } from '../../operations/report/report.js';
import type { Step } from '../../policy/advice/steps/step.js';
import type { Advice, Note, Runbook } from '../../report-viewer/data/diagnosis-model.js';
import { adviceOf, listedSteps } from '../diagnosis/advice.js';
import { errorsBesidePage } from '../diagnosis/remarks.js';
import { viewOf, type DiagnosisView } from '../diagnosis/view.js';
import { note, warning } from '../notes.js';
import { firstOf, number } from '../words.js';

const SHOWN_ERRORS = 10;

export interface ReportView extends DiagnosisView {
  /** The steps of `diagnose --steps`, unless they are the `runbook` of the advice. */
  readonly alternative: Runbook | null;
  /** The steps that the report numbers. */
  readonly steps: readonly Step[];
}

/** A reader cannot run `diagnose --steps`, so a report has every step as well as the next commands. */
export function reportViewOf(report: Report): ReportView {
  const { diagnosis } = report;
  const view = viewOf(diagnosis);
  const { advice, alternative } = withAllSteps(view.advice, adviceOf(diagnosis, true));
  const steps = listedSteps(diagnosis);

  const errors = errorsBesidePage(diagnosis).map(({ message }) => `Error: ${message}`);
  const remarks = [
    ...view.remarks,
    ...firstOf(errors, SHOWN_ERRORS, (rest) => `${number(rest)} more errors: see --json.`).map(
      warning,
    ),
    ...workingDirectoryNotes(report, steps),
  ];
  return { ...view, remarks, advice, alternative, steps };
}

/** A report has one numbered list, so the complete steps replace any shorter list of the advice. */
function withAllSteps(brief: Advice, complete: Advice): Pick<ReportView, 'advice' | 'alternative'> {
  const { runbook } = complete;
  if (brief.runbook || !runbook) return { advice: { ...brief, runbook }, alternative: null };

  const title = `${runbook.title}, as an alternative to the command above`;
  return { advice: brief, alternative: { ...runbook, title } };
}

/** The paths in the commands may be relative. */
function workingDirectoryNotes({ diagnosis, origin }: Report, steps: readonly Step[]): Note[] {
  const hasLocalCommands = steps.some(({ host, commands }) => host === null && commands.length > 0);
  if (!hasLocalCommands) return [];
  return [
    note(
      `Unless a step specifies a host, run its commands in ${diagnosis.directory} on ${origin.host}.`,
    ),
  ];
}
