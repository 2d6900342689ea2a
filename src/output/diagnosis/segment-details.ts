/* Formats the view of a diagnosis for `explain SEGMENT`, and adds the position of each corruption. */
import { basename } from 'node:path';
import { safeText } from '../../basics/safe-text.js';
import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import type { DamagedFile } from '../../engine/reading/damaged-file.js';
import { fileStem } from '../../format/layout/names.js';
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import { damageIn, faultsOf } from '../../operations/report/file-faults.js';
import type { Report } from '../../operations/report/report.js';
import type { ReportedCopy, ReportedSegment } from '../../operations/report/reported-segment.js';
import { offer } from '../../policy/commands/candidate.js';
import { diagnosisAfterCall } from '../../policy/commands/diagnose-call.js';
import type { Advice, CopyLine } from '../../report-viewer/data/diagnosis-model.js';
import { findExplanation } from '../explanations/index.js';
import { noteOf } from '../next.js';
import { renderNotes } from '../notes.js';
import type { RunView } from '../page.js';
import { joinSections, listEntry, paragraphs } from '../prose.js';
import type { Style } from '../style.js';
import { renderTable } from '../table.js';
import { count, lowerFirst, number, sentenceList } from '../words.js';
import { paintState } from './actions.js';
import { actionWithSources, type SegmentCopy } from './copy-rows.js';
import { copyColumns } from './copy-table.js';
import { renderAdvice, renderLosses } from './diagnosis-page.js';
import { ignoredLeftovers } from './remarks.js';
import { viewOf } from './view.js';
import { sealIn } from '../../policy/segment/model/compare-verdict.js';
import { firstRecordOffset, recordCount } from '../../control-plane/seal.js';

const UNCERTAIN = ' The Raft state does not prove this.';

/** Renders `explain SEGMENT`: the state of each copy, any corruption, and the recovery steps. */
export function renderSegmentDetails({ diagnosis, segments }: Report, run: RunView): string {
  const { style } = run;
  const [segment] = segments();
  if (!segment) throw new RangeError('the report contains no segment');
  const view = viewOf(diagnosis, { showsSteps: true, isSelection: true, isFresh: true });

  // The copies of a harmless leftover were not assessed, and most nodes have none.
  const isIgnored = !segment.control && ignoredLeftovers(diagnosis).includes(segment.segment);
  const { loss, noLoss } = view.headline;
  const outcome = loss ?? noLoss;
  const head = [headOf(segment, diagnosis), ...(outcome === undefined ? [] : [`${outcome}.`])];
  const copies = view.rows.ofReported(segment);
  return joinSections([
    ...(isIgnored
      ? []
      : [paragraphs(head, style), ...copySections(copies, segment, diagnosis, style)]),
    renderLosses(view.losses, style),
    renderNotes(view.remarks, style),
    diagnosis.summary.isHealthy
      ? `${style.chalk.green('Nothing to do.')}\n`
      : renderAdvice(referral(diagnosis, run) ?? view.advice, style),
  ]);
}

/** The steps for one segment assume that no node runs. */
function referral({ running }: Diagnosis, { call }: RunView): Advice | null {
  if (running.length === 0) return null;
  const fact = `${sentenceList(running)} ${running.length === 1 ? 'is' : 'are'} running, so the next step depends on the whole cluster.`;
  const next = [noteOf(offer(`${fact} ${BEFORE_A_STOP}.`, diagnosisAfterCall(call)))];
  return { notes: [], runbook: null, next };
}

function headOf({ segment, control }: ReportedSegment, { uncertainSegments }: Diagnosis): string {
  const doubt = uncertainSegments?.includes(segment) ? UNCERTAIN : '';
  if (!control) return `${segment}: no metadata, so the expected records are not known.${doubt}`;

  const seal = sealIn(control);
  if (!seal) return `${segment}: active, starting at offset ${control.startOffset}.${doubt}`;

  const records = recordCount(seal);
  const offsets =
    records > 0n ? `, offsets ${firstRecordOffset(seal)} to ${seal.endOffset - 1n}` : '';
  return `${segment}: sealed with ${count(records, 'record')}${offsets}.${doubt}`;
}

/** The table of copies, and then the meaning of their states and the corruption in their files. */
function copySections(
  copies: readonly SegmentCopy[],
  segment: ReportedSegment,
  { running }: Diagnosis,
  style: Style,
): string[] {
  // While a node runs, the action depends on the whole cluster.
  const hasActions = running.length === 0;
  const columns = copyColumns(copies);
  const rows = copies.map((copy) => [
    copy.node,
    copy.records,
    { text: copy.state.word, paint: paintState(copy.state, style) },
    ...(hasActions ? [actionWithSources(copy)] : []),
  ]);
  const lines = [
    ...meanings(copies),
    ...segment.copies.flatMap((copy) =>
      corruptionLines(copy).map((text) => `${copy.node}: ${text}`),
    ),
  ];
  return [
    renderTable(hasActions ? columns : columns.slice(0, -1), rows, style),
    lines.map((text) => listEntry('', safeText(text), style, 2)).join(''),
  ];
}

function meanings(copies: readonly CopyLine[]): string[] {
  const states = new Set(copies.map(({ state }) => state));
  return [...states]
    .filter(({ tone }) => tone !== 'good')
    .map(({ word, meaning }) => `${word}: ${lowerFirst(meaning)}`);
}

function corruptionLines({ state, details }: ReportedCopy): string[] {
  if (!details) return [];
  return details.files.flatMap((file) => {
    const damaged = damageIn(details, file);
    const line = (position: number, text: string): string =>
      `${fileStem(file.baseOffset)}.log, byte ${number(position)}: ${text}.`;
    const lines = faultsOf(file, damaged).map(({ position, finding }) =>
      line(position, finding.summary),
    );
    if (damaged) lines.push(corruptionText(damaged));
    // An inventory records where the valid bytes end, but not what follows them.
    else if (!details.mapped && file.valid < file.size)
      lines.push(line(file.valid, 'unreadable from this position'));
    else if (state === 'good_after_settle' && file.valid < file.size)
      lines.push(line(file.valid, `${count(file.size - file.valid, 'byte')} of blank space`));
    return lines;
  });
}

/** Describes the position and cause of the corruption, and the intact records after it. */
function corruptionText({ path, integrity, beyond }: DamagedFile): string {
  if (!integrity) return path;
  const { reason, position } = integrity;
  const why = findExplanation(reason)?.summary ?? reason;
  const remark =
    beyond && beyond.newFrames > 0 ? `; ${count(beyond.newFrames, 'intact record')} after it` : '';
  return `${basename(path)}, byte ${number(position)}: ${why}${remark}.`;
}
