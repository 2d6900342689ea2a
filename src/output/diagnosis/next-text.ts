/* Shows the next commands. They end every page that has any. */
import type { NextCommand } from '../../basics/next-command.js';
import type { Note } from '../../report-viewer/data/diagnosis-model.js';
import { reasonNote, renderNotes } from '../notes.js';
import { joinSections } from '../prose.js';
import type { Style } from '../style.js';
import { withPrefix } from './step-text.js';

/** @param followsSteps the page has already listed another way to continue. */
export function nextNotes(next: readonly NextCommand[], followsSteps = false): Note[] {
  return next.map((one, at) => {
    const isFirst = at === 0 && !followsSteps;
    return reasonNote(isFirst ? one : withPrefix('Alternatively,', one), [one.command]);
  });
}

export function renderNextCommands(next: readonly NextCommand[], style: Style): string {
  return renderAlternatives(nextNotes(next), style);
}

/** Renders notes with blank lines between them. */
export function renderAlternatives(notes: readonly Note[], style: Style): string {
  return joinSections(notes.map((one) => renderNotes([one], style)));
}
