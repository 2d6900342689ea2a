/* Prints advice: the candidates of a page or a refusal, and the next commands of a diagnosis. */
import type { NextCommand, Reason } from '../basics/next-command.js';
import type { Candidate } from '../policy/commands/candidate.js';
import { renderCommand } from '../policy/commands/command-call.js';
import type { Note } from '../report-viewer/data/diagnosis-model.js';
import { reasonNote, renderNotes } from './notes.js';
import { joinSections } from './prose.js';
import type { Style } from './style.js';
import { lowerFirst } from './words.js';

/** Renders each reason as a paragraph, with its commands below it. */
export function renderNext(candidates: readonly Candidate[], style: Style): string {
  return renderNotes(candidates.map(noteOf), style);
}

export function noteOf(candidate: Candidate): Note {
  return reasonNote(candidate, candidate.commands.map(renderCommand));
}

/**
 * The alternatives of a diagnosis, which `rank` has turned into shell lines.
 *
 * @param followsSteps the page has already listed another way to continue.
 */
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

export function withPrefix(prefix: string, { reason, dataLoss }: Reason): Reason {
  return { reason: `${prefix} ${lowerFirst(reason)}`, dataLoss };
}
