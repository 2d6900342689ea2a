import type { PlacedPiece } from '../../operations/compare/compare.js';
import { optionsOf, type CommandCall } from '../../policy/common/command-call.js';
import { groupBy, itemAt, sumOf } from '../../basics/lists.js';
import {
  filesToCopy,
  mendingCall,
  piecesDirectory,
  salvagingWords,
  type NamedPieces,
} from '../../policy/digests/piece-calls.js';
import { renderCall, renderWords, valuesOf } from '../command-line.js';
import { indented, paragraph } from '../prose.js';
import { safeText } from '../safe-text.js';
import type { Style } from '../style.js';
import { count } from '../words.js';

/** Of one node's pieces so many are shown to a person; a program gets all. */
const SHOWN_PIECES = 10;

export interface PiecesToShow extends NamedPieces {
  readonly pieces: readonly PlacedPiece[];
}

/** What to salvage on which host, and for each one that lacks records what to copy there, and what to run then. */
export function renderPieces(
  { pieces, run }: PiecesToShow,
  call: CommandCall,
  style: Style,
): string {
  const byNode = [...groupBy(pieces, (piece) => piece.for)];
  const firstPieces = byNode.flatMap(([, group]) => group.slice(0, SHOWN_PIECES));
  let text = '';
  for (const [from, group] of groupBy(firstPieces, (piece) => piece.from)) {
    text += prose(`On ${from}, get out what others lack:`, style);
    text += `${indented(salvagingWords({ pieces: group, run }).map(renderWords))}\n`;
  }
  return (
    text +
    byNode.map(([node, group]) => renderNode(node, { pieces: group, run }, call, style)).join('')
  );
}

function renderNode(
  node: string,
  { pieces, run }: PiecesToShow,
  call: CommandCall,
  style: Style,
): string {
  const firstPieces = pieces.slice(0, SHOWN_PIECES);
  const records = sumOf(pieces, (piece) => piece.records);
  const bytes = sumOf(pieces, (piece) => piece.bytes);
  const rest = pieces.length - firstPieces.length;
  const more = rest > 0 ? ` These are the first ${SHOWN_PIECES} pieces; --json has all.` : '';
  const root = itemAt(pieces, 0).logRoot;
  // The other host has no file that names this cluster as it is seen from here.
  const metadata = optionsOf('--metadata', valuesOf(call, '--metadata'));
  let text = prose(
    `To mend ${node}: ${count(records, 'record')} to get from other hosts, ${count(bytes, 'byte')} to copy.${more} On its host:`,
    style,
  );
  text += indented([renderWords(['mkdir', '-p', piecesDirectory(root)])]);
  text += prose('Copy these files into that directory:', style);
  for (const file of filesToCopy({ pieces: firstPieces, run }, metadata))
    text += `  ${safeText(file)}\n`;
  text += prose('Stop the node, and run there, first as a dry run:', style);
  for (const [segment, group] of groupBy(firstPieces, (piece) => piece.segment)) {
    text += `  ${renderCall(mendingCall({ node, root, segment, pieces: group, run }, metadata))}\n`;
  }
  if (firstPieces.some(({ reason }) => reason === 'differs')) {
    text += prose(
      `Of some records ${node} holds other versions: repair names them, and takes those of whom --prefer names, a ` +
        'node or a donor.',
      style,
    );
  }
  return `${text}\n`;
}

function prose(text: string, style: Style): string {
  return paragraph(safeText(text), style);
}
