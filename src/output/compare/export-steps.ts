import type { PlacedPiece } from '../../operations/compare/compare.js';
import {
  optionsOf,
  valuesOf,
  renderCommand,
  type CommandCall,
} from '../../policy/common/command-call.js';
import { groupBy, itemAt, sumOf } from '../../basics/lists.js';
import {
  filesToCopy,
  remoteRepairCall,
  stagingDirectoryOf,
  salvageCommands,
  type ExportSet,
} from '../../policy/digests/export-commands.js';
import { indented, paragraph } from '../prose.js';
import { safeText } from '../../basics/safe-text.js';
import type { Style } from '../style.js';
import { count } from '../words.js';

/** Maximum number of exported ranges per node in text output. JSON output lists them all. */
const SHOWN_EXPORTS = 10;

export interface ExportsToShow extends ExportSet {
  readonly pieces: readonly PlacedPiece[];
}

/** Renders the steps of a cross-host repair: export ranges, copy them, and repair each target. */
export function renderExportSteps(
  { pieces, run }: ExportsToShow,
  call: CommandCall,
  style: Style,
): string {
  const byNode = [...groupBy(pieces, (piece) => piece.for)];
  const shownExports = byNode.flatMap(([, group]) => group.slice(0, SHOWN_EXPORTS));
  let text = '';
  for (const [from, group] of groupBy(shownExports, (piece) => piece.from)) {
    text += prose(`On ${from}, export the records that other replicas need:`, style);
    text += `${indented(salvageCommands({ pieces: group, run }).map(renderCommand))}\n`;
  }
  return (
    text +
    byNode.map(([node, group]) => renderNode(node, { pieces: group, run }, call, style)).join('')
  );
}

function renderNode(
  node: string,
  { pieces, run }: ExportsToShow,
  call: CommandCall,
  style: Style,
): string {
  const shownExports = pieces.slice(0, SHOWN_EXPORTS);
  const records = sumOf(pieces, (piece) => piece.records);
  const bytes = sumOf(pieces, (piece) => piece.bytes);
  const rest = pieces.length - shownExports.length;
  const more =
    rest > 0 ? ` Only the first ${SHOWN_EXPORTS} ranges are shown; --json lists all.` : '';
  const root = itemAt(pieces, 0).logRoot;
  // Pass --metadata explicitly, because the target host does not have this cluster file.
  const metadata = optionsOf('--metadata', valuesOf(call, '--metadata'));
  let text = prose(
    `To repair ${node}, copy ${count(records, 'record')} (${count(bytes, 'byte')}) from other hosts.${more} On its host:`,
    style,
  );
  text += indented([renderCommand(['mkdir', '-p', stagingDirectoryOf(root)])]);
  text += prose('Copy these files into that directory:', style);
  for (const file of filesToCopy({ pieces: shownExports, run }, metadata))
    text += `  ${safeText(file)}\n`;
  text += prose('Stop the node, then preview the repair on its host:', style);
  for (const [segment, group] of groupBy(shownExports, (piece) => piece.segment)) {
    text += `  ${renderCommand(remoteRepairCall({ node, root, segment, pieces: group, run }, metadata))}\n`;
  }
  if (shownExports.some(({ reason }) => reason === 'differs')) {
    text += prose(
      `${node} has conflicting versions of some records. repair lists the conflicts. ` +
        'Use --prefer to choose the node or donor whose version to keep.',
      style,
    );
  }
  return `${text}\n`;
}

function prose(text: string, style: Style): string {
  return paragraph(safeText(text), style);
}
