import { basename } from 'node:path';
import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import { diagnosedSealSentences } from '../../control-plane/lost-safeguards.js';
import { diagnoseCommandLine } from '../command-line.js';
import { fileStem } from '../../format/layout/names.js';
import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import type { DamagedFile } from '../../engine/reading/damaged-file.js';
import type { Report } from '../../operations/report/report.js';
import type { ReportedCopy, ReportedSegment } from '../../operations/report/reported-segment.js';
import { COPY_FINDINGS } from '../../policy/findings/kinds.js';
import { findExplanation } from '../explanations/index.js';
import type { RunView } from '../page.js';
import { indented, listEntry, paragraphs } from '../prose.js';
import { safeText } from '../../basics/safe-text.js';
import { count, leftoversText, number, sentenceList } from '../words.js';
import { renderLosses, renderSteps } from './diagnosis-page.js';
import { shownState } from '../../policy/assess/copy-state.js';
import { ignoredLeftovers, possibleExpiryRemarks, reuseWarnings } from './remarks.js';
import { expiredSentences, possiblyExpiredSentences } from '../expiry-text.js';

const UNCERTAIN = ' The Raft state does not prove this.';

/** Renders `explain SEGMENT`: the state of each copy, any corruption, and the recovery steps. */
export function renderSegmentDetails({ diagnosis, segments }: Report, view: RunView): string {
  const { style } = view;
  const [segment] = segments();
  if (!segment) throw new RangeError('the report contains no segment');
  // The copies of a harmless leftover were not assessed, and most nodes have none.
  if (!segment.control && ignoredLeftovers(diagnosis).includes(segment.segment))
    return (
      paragraphs([leftoversText([segment.segment]), ...reuseWarnings(diagnosis)], style) +
      adviceText(diagnosis, view)
    );
  const entry = (text: string, indent = ''): string =>
    listEntry(indent, safeText(text), style, indent.length + 2);
  const isUncertain = diagnosis.uncertainSegments?.includes(segment.segment) === true;
  const copies = segment.copies.flatMap((copy) => [
    entry(`${copy.node}: ${copyText(copy, segment, isUncertain)}`),
    ...corruptionLines(copy).map((text) => entry(text, '  ')),
  ]);

  return `${entry(headOf(segment) + (isUncertain ? UNCERTAIN : ''))}${copies.join('')}\n${adviceText(diagnosis, view)}`;
}

function adviceText(diagnosis: Diagnosis, view: RunView): string {
  const { summary, steps, running } = diagnosis;
  const { style } = view;
  if (summary.isHealthy) return `${style.chalk.green('Nothing to do.')}\n`;
  return (
    renderLosses(diagnosis, style) +
    paragraphs(
      [
        ...diagnosedSealSentences(diagnosis),
        ...expiredSentences(diagnosis),
        ...possiblyExpiredSentences(diagnosis),
        ...possibleExpiryRemarks(diagnosis),
      ],
      style,
    ) +
    (running.length > 0 ? referralText(running, view) : renderSteps(steps, style))
  );
}

/** The steps for one segment assume that no node runs. */
function referralText(running: readonly string[], { call, style }: RunView): string {
  const fact = `${sentenceList(running)} ${running.length === 1 ? 'is' : 'are'} running, so the next step depends on the whole cluster.`;
  return paragraphs([`${fact} ${BEFORE_A_STOP}.`], style) + indented([diagnoseCommandLine(call)]);
}

function headOf({ segment, control }: ReportedSegment): string {
  if (!control) return `${segment}: no metadata, so the expected records are not known.`;
  const { state, startOffset, length } = control;
  if (state === 'active') return `${segment}: active, starting at offset ${startOffset}.`;
  const offsets = length > 0n ? `, offsets ${startOffset} to ${startOffset + length - 1n}` : '';
  return `${segment}: sealed with ${count(length, 'record')}${offsets}.`;
}

function copyText(copy: ReportedCopy, { control }: ReportedSegment, isUncertain: boolean): string {
  const { records, details } = copy;
  const finding = COPY_FINDINGS[shownState(copy)];
  const condition =
    isUncertain && finding.dependsOnSeal && control?.state === 'sealed'
      ? ', if the seal is correct'
      : '';
  const from = details?.need === 'repair' || details?.need === 'backfill' ? details.from : [];
  const rest = from.length > 0 ? `; the rest is on ${sentenceList(from)}` : '';
  return `${finding.describeCopy(recordsText(records, control?.length))}${condition}${rest}.`;
}

function recordsText(records: bigint | null, length: bigint | null = null): string {
  if (records === null) return 'its records';
  return length === null || records === length
    ? count(records, 'record')
    : `${number(records)} of ${count(length, 'record')}`;
}

function corruptionLines({ details }: ReportedCopy): string[] {
  if (!details) return [];
  if (details.mapped) return details.damaged.map(corruptionText);
  // An inventory records where the valid bytes end, but not what follows them.
  return details.files
    .filter(({ size, valid }) => valid < size)
    .map(({ baseOffset, valid }) => {
      return `${fileStem(baseOffset)}.log, byte ${number(valid)}: unreadable from this position.`;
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
