import { basename, dirname } from 'node:path';
import { safeText } from '../../basics/safe-text.js';
import type { FileReport } from '../../engine/reading/inspect-file.js';
import { parseLogName } from '../../format/layout/names.js';
import {
  describeOtherRules,
  hasRecordsAfterCorruption,
} from '../../policy/segment/findings/files.js';
import { WARNING, displayName } from '../../policy/segment/findings/finding.js';
import { findingsIn } from '../../policy/segment/findings/kinds.js';
import { gapText } from '../../policy/segment/findings/logs.js';
import type { SegmentGap } from '../../policy/segment/model/copy-holding.js';
import { renderHexView } from '../hex-view.js';
import { paragraph, indented, paragraphs } from '../prose.js';
import { proseColumns, type Style } from '../style.js';
import { wrap } from '../words.js';
import { restLine, shortened } from '../long-lists.js';

/** Returns the colour for a tail class. Callers also print the class name. */
export function paintState(
  state: FileReport['classification'],
  style: Style,
): (text: string) => string {
  const { green, dim, yellow, red } = style.chalk;
  return { clean: green, blank: dim, torn: yellow, rot: red }[state];
}

/** Detects a file such as an application's `server.log`, which has no intact record and no base offset in its name. */
export function mayBeUnrelated(file: FileReport): boolean {
  const hasRecords = file.records > 0 || hasRecordsAfterCorruption(file);
  return file.classification === 'rot' && !hasRecords && parseLogName(basename(file.path)) === null;
}

const UNRELATED =
  'This may not be a Malachi log: it has no intact record, and a node names its files <20 digits>.log.';

/** The paragraph about one file or gap. */
export interface DescribedFinding {
  readonly kind: string;
  readonly text: string;
  /** It warns of a loss of records, or has a hex dump that was asked for. */
  readonly isAlwaysShown?: boolean;
}

export function renderFindings(findings: readonly DescribedFinding[], style: Style): string {
  const routine = findings.filter(({ isAlwaysShown }) => !isAlwaysShown);
  const sample = shortened(routine, 'findings', ({ kind }) => kind).shown;
  const shown = findings.filter((finding) => finding.isAlwaysShown || sample.includes(finding));
  const text = shown.map((finding) => finding.text).join('');
  if (shown.length === findings.length) return text;
  return `${text}${paragraphs([restLine(shown.length, findings.length, 'findings')], style)}\n`;
}

/** Describes a file that needs attention: the problem, and the effect of a restart. */
export function describeFinding(file: FileReport, style: Style): DescribedFinding {
  const paint = paintState(file.classification, style);
  const findings = findingsIn(file);
  const heading = findings[0] ? displayName(findings[0]) : file.classification;
  const sentences = [
    ...findings.flatMap((kind) => kind.describe(file)),
    ...describeOtherRules(file),
    ...(mayBeUnrelated(file) ? [UNRELATED] : []),
  ];
  if (file.settled)
    sentences.push(
      'Settled: the SETTLED marker confirms that the preceding records match the seal. No action is needed.',
    );
  const lines = sentences.flatMap((text) =>
    wrap(text, proseColumns(style) - INDENT.length).map((line) =>
      text.startsWith(WARNING) ? style.chalk.red.bold(line) : line,
    ),
  );
  const hex = file.hex ? `\n${renderHexView(file.hex, style)}` : '';
  return {
    // Rot that is settled must not hide rot that needs a repair.
    kind: [heading, ...findings.map((kind) => kind.remedy(file))].join(),
    text: `${paint(heading)} ${style.chalk.bold(safeText(file.path))}\n${indented(lines)}${hex}\n`,
    isAlwaysShown: hex !== '' || sentences.some((text) => text.startsWith(WARNING)),
  };
}

/** Describes a gap or overlap between consecutive log files of a segment. */
export function renderGap(gap: SegmentGap, style: Style): string {
  const text = paragraph(safeText(gapText(gap)), style, INDENT.length);
  const title = `${style.chalk.red(gap.kind)} ${style.chalk.bold(safeText(dirname(gap.before)))}`;
  return `${title}\n${text}\n`;
}

const INDENT = '  ';
