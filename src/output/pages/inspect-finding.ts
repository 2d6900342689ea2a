import { dirname } from 'node:path';
import type { FileReport } from '../../engine/reading/inspect-file.js';
import { describeOtherRules } from '../../policy/findings/files.js';
import { findingsIn } from '../../policy/findings/kinds.js';
import { WARNING, displayName } from '../../policy/findings/finding.js';
import type { SegmentGap } from '../../policy/model/copy-holding.js';
import { gapText } from '../../policy/findings/logs.js';
import { renderHexView } from '../hex-view.js';
import { paragraph, indented, suggestCommand } from '../prose.js';
import { safeText } from '../../basics/safe-text.js';
import { proseColumns, type Style } from '../style.js';
import { shortList, wrap } from '../words.js';

/** Returns the colour for a tail class. Callers also print the class name. */
export function paintState(
  state: FileReport['classification'],
  style: Style,
): (text: string) => string {
  const { green, dim, yellow, red } = style.chalk;
  return { clean: green, blank: dim, torn: yellow, rot: red }[state];
}

/** Describes a file that needs attention: the problem, and the effect of a restart. */
export function renderFinding(file: FileReport, style: Style): string {
  const paint = paintState(file.classification, style);
  const findings = findingsIn(file);
  const heading = findings[0] ? displayName(findings[0]) : file.classification;
  const sentences = [
    ...findings.flatMap((kind) => kind.describe(file)),
    ...describeOtherRules(file),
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
  return `${paint(heading)} ${style.chalk.bold(safeText(file.path))}\n${indented(lines)}${hex}\n`;
}

/** Describes a gap or overlap between consecutive log files of a segment. */
export function renderGap(gap: SegmentGap, style: Style): string {
  const text = paragraph(safeText(gapText(gap)), style, INDENT.length);
  const title = `${style.chalk.red(gap.kind)} ${style.chalk.bold(safeText(dirname(gap.before)))}`;
  return `${title}\n${text}\n`;
}

const INDENT = '  ';

/** Limit for the repair advice. Every finding is listed above it. */
const SHOWN_SEGMENTS = 10;

/**
 * Says once how to check the sealed sizes and how to repair the segments.
 *
 * @param planLine the command that plans a repair; `null` if only single files or copies were inspected.
 * @param lacksMetadata that command would find no metadata, and only the operator knows where a snapshot is.
 */
export function renderAdvice(
  segments: readonly string[],
  planLine: string | null,
  lacksMetadata: boolean,
  style: Style,
): string {
  const repair = `To repair ${safeText(shortList(segments, SHOWN_SEGMENTS))} from intact records on other replicas`;
  if (!lacksMetadata && planLine !== null) {
    const purpose =
      segments.length > 0
        ? `${repair}, and to check the sizes`
        : 'To check the sizes against the Raft state and plan any repair';
    return suggestCommand(`${purpose}, with the nodes stopped`, planLine, style);
  }
  const check = planLine === null ? '' : paragraph(CHECK_WITH_SNAPSHOT, style);
  if (segments.length === 0) return check;
  const inputs = lacksMetadata
    ? 'log directories of all nodes, --metadata FILE'
    : 'volumes of all nodes';
  const how = `stop the nodes and run malachi diagnose with the ${inputs} and --plan-out plan.json`;
  return check + paragraph(`${repair}, ${how}.`, style);
}

const CHECK_WITH_SNAPSHOT =
  'To check the sizes, run malachi plan-overrun with the same paths and a snapshot as --metadata FILE. ' +
  'Add --partial if a node is missing.';
