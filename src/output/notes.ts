import { reasonText, type Reason } from '../basics/next-command.js';
import { safeText } from '../basics/safe-text.js';
import type { Note } from '../report-viewer/data/diagnosis-model.js';
import { indented, paragraph } from './prose.js';
import type { Style } from './style.js';

export function note(text: string): Note {
  return { text, commands: [] };
}

export function warning(text: string): Note {
  return { text, commands: [], isWarning: true };
}

export function reasonNote(reason: Reason, commands: readonly string[] = []): Note {
  return { text: reasonText(reason), commands, dataLoss: reason.dataLoss };
}

/** Renders each note as a paragraph, with its commands indented below it. */
export function renderNotes(notes: readonly Note[], style: Style, indent = 0): string {
  return notes
    .map(({ text, commands, isWarning }) => {
      const lines = paragraph(safeText(text), style, indent);
      const painted = isWarning ? `${style.chalk.yellow(lines.trimEnd())}\n` : lines;
      return painted + indented(commands.map(safeText), indent + 2);
    })
    .join('');
}
