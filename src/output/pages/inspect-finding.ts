import { dirname } from 'node:path';
import type { FileReport } from '../../engine/reading/inspect-file.js';
import { hasRecordsBehind, tellOtherRules } from '../../policy/findings/files/damage.js';
import { findingsIn } from '../../policy/findings/kinds.js';
import { WARNING, wordOf } from '../../policy/findings/finding.js';
import type { SegmentGap } from '../../policy/model/copy-holding.js';
import { gapText } from '../../policy/findings/logs/gap.js';
import { renderCall } from '../command-line.js';
import { paragraph, indented } from '../prose.js';
import { safeText } from '../safe-text.js';
import { salvageLine } from '../salvage-line.js';
import { proseColumns, type Style } from '../style.js';
import { wrap } from '../words.js';

/** Colours for the classes; each also has its word. */
export function paintState(
  state: FileReport['classification'],
  style: Style,
): (text: string) => string {
  const { green, dim, yellow, red } = style.chalk;
  return { clean: green, blank: dim, torn: yellow, rot: red }[state];
}

/**
 * A paragraph on one file that needs attention: what is wrong, what a restart does, what to do.
 *
 * @param rescues gives a directory for salvaged files.
 */
export function renderFinding(file: FileReport, style: Style, rescues: () => string): string {
  const paint = paintState(file.classification, style);
  const findings = findingsIn(file);
  const heading = findings[0] ? wordOf(findings[0]) : file.classification;
  const canSalvage = hasRecordsBehind(file);
  const sentences = [...findings.flatMap((kind) => kind.tell(file)), ...tellOtherRules(file)];
  if (file.settled)
    sentences.push(
      'Settled: the records in front are those of the seal, and SETTLED says so. Leave it as it is.',
    );
  if (wantsGoodCopy(file))
    sentences.push(
      `Repair: from a good copy, as told below.${canSalvage ? ' Where there is none:' : ''}`,
    );
  const lines = sentences.flatMap((text) =>
    wrap(text, proseColumns(style) - INDENT.length).map((line) =>
      text.startsWith(WARNING) ? style.chalk.red.bold(line) : line,
    ),
  );
  // Commands are not wrapped: they are there to be pasted.
  if (canSalvage) lines.push(`Next: ${salvageLine(file.path, rescues)}`);
  if (findings.some((kind) => kind.remedy(file) === 'reindex'))
    lines.push(`Next: ${renderCall({ name: 'reindex', operands: [file.path] })}`);
  return `${paint(heading)} ${style.chalk.bold(safeText(file.path))}\n${indented(lines)}`;
}

/** A paragraph on a place where the files of a segment do not follow each other. */
export function renderGap(gap: SegmentGap, style: Style): string {
  const next = 'Next: malachi compare shows whether another copy holds all records, once.';
  const text = paragraph(`${safeText(gapText(gap))} ${next}`, style, INDENT.length);
  const title = `${style.chalk.red(gap.kind)} ${style.chalk.bold(safeText(dirname(gap.before)))}`;
  return `${title}\n${text}\n`;
}

const INDENT = '  ';

/** Whether records of the file are lost, or wrong, that only another copy has. */
export function wantsGoodCopy(file: FileReport): boolean {
  return findingsIn(file).some((kind) => kind.remedy(file) === 'repair');
}

/** What to do about damage, once for all files that want a good copy. */
export function renderGoodCopyAdvice(style: Style): string {
  const text =
    'Repair: stop the nodes, and mend the copies from what is whole in any of them. To see what that would do: ' +
    'malachi repair --node NAME=LOG_ROOT --node NAME=LOG_ROOT --metadata FILE. With --apply it does it. ' +
    'Where no other copy is at hand, malachi salvage gets what is whole. More: malachi explain rot.';
  return `${paragraph(text, style)}\n`;
}
