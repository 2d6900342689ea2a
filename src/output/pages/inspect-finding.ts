import { dirname } from 'node:path';
import type { FileReport } from '../../engine/reading/inspect-file.js';
import { hasRecordsAfterCorruption, describeOtherRules } from '../../policy/findings/files.js';
import { findingsIn } from '../../policy/findings/kinds.js';
import { WARNING, displayName } from '../../policy/findings/finding.js';
import type { SegmentGap } from '../../policy/model/copy-holding.js';
import { gapText } from '../../policy/findings/logs.js';
import { paragraph, indented, suggestCommand } from '../prose.js';
import { safeText } from '../../basics/safe-text.js';
import { salvageLine, type RenderCall } from '../salvage-line.js';
import { proseColumns, type Style } from '../style.js';
import { wrap } from '../words.js';
import { renderCommand } from '../../policy/common/command-call.js';

/** Returns the colour for a tail class. Callers also print the class name. */
export function paintState(
  state: FileReport['classification'],
  style: Style,
): (text: string) => string {
  const { green, dim, yellow, red } = style.chalk;
  return { clean: green, blank: dim, torn: yellow, rot: red }[state];
}

/**
 * Describes a file that needs attention: the problem, the effect of a restart, and the fix.
 *
 * @param salvageDirectory returns the directory for salvaged files.
 */
export function renderFinding(
  file: FileReport,
  style: Style,
  salvageDirectory: () => string,
  render: RenderCall = renderCommand,
): string {
  const paint = paintState(file.classification, style);
  const findings = findingsIn(file);
  const heading = findings[0] ? displayName(findings[0]) : file.classification;
  const canSalvage = hasRecordsAfterCorruption(file);
  const sentences = [
    ...findings.flatMap((kind) => kind.describe(file)),
    ...describeOtherRules(file),
  ];
  if (file.settled)
    sentences.push(
      'Settled: the SETTLED marker confirms that the preceding records match the seal. No action is needed.',
    );
  if (needsIntactCopy(file)) sentences.push('Repair: use an intact copy, as described below.');
  if (canSalvage) sentences.push('Without another copy, extract the intact records:');
  const lines = sentences.flatMap((text) =>
    wrap(text, proseColumns(style) - INDENT.length).map((line) =>
      text.startsWith(WARNING) ? style.chalk.red.bold(line) : line,
    ),
  );
  // Commands are not wrapped, so that they can be pasted.
  if (canSalvage) lines.push(INDENT + salvageLine(file.path, salvageDirectory, render));
  if (findings.some((kind) => kind.remedy(file) === 'reindex'))
    lines.push(`Next: ${render({ name: 'reindex', operands: [file.path] })}`);
  return `${paint(heading)} ${style.chalk.bold(safeText(file.path))}\n${indented(lines)}`;
}

/** Describes a gap or overlap between consecutive log files of a segment. */
export function renderGap(gap: SegmentGap, style: Style): string {
  const next = 'Repair: use an intact copy, as described below.';
  const text = paragraph(`${safeText(gapText(gap))} ${next}`, style, INDENT.length);
  const title = `${style.chalk.red(gap.kind)} ${style.chalk.bold(safeText(dirname(gap.before)))}`;
  return `${title}\n${text}\n`;
}

const INDENT = '  ';

/** Whether the file has missing or corrupt records that must come from another copy. */
export function needsIntactCopy(file: FileReport): boolean {
  return findingsIn(file).some((kind) => kind.remedy(file) === 'repair');
}

/**
 * Says what `inspect` cannot check or fix, and how to go on. Printed once for all files.
 *
 * @param planLine the command that plans a repair; `null` if only single files or copies were inspected.
 * @param lacksMetadata that command would find no metadata, and only the operator knows where a snapshot is.
 */
export function renderAdvice(
  needsRepair: boolean,
  planLine: string | null,
  lacksMetadata: boolean,
  style: Style,
): string {
  const inputs = lacksMetadata
    ? 'log directories of all nodes, --metadata FILE'
    : 'volumes of all nodes';
  const repair = needsRepair
    ? paragraph(
        'Repair: stop the nodes, then rebuild the corrupt copies from intact records on other replicas' +
          (planLine === null || lacksMetadata
            ? `: run malachi diagnose with the ${inputs} and --plan-out plan.json. `
            : ', with the command below. ') +
          'If no other copy is available, extract the intact records with the salvage command. More: malachi explain rot.',
        style,
      )
    : '';
  const sizes =
    planLine !== null && lacksMetadata
      ? paragraph(
          `${UNCHECKED} No Raft state was found. ` +
            'To check the sizes, run malachi plan-overrun with the same paths and a snapshot as --metadata FILE. ' +
            'Add --partial if a node is missing.',
          style,
        )
      : suggestCommand(
          `${UNCHECKED} To check the sizes against the Raft state and plan any repair, with the nodes stopped`,
          planLine,
          style,
        );
  return repair || sizes ? `${repair}${sizes}\n` : '';
}

const UNCHECKED = 'Sealed sizes were not checked: a clean copy can still be overrun or short.';
