/* Prints advice. Every command that `malachi` suggests on a line of its own is formatted here. */
import type { Candidate } from '../policy/common/candidate.js';
import { renderCommand } from '../policy/common/command-call.js';
import type { Note } from '../report-viewer/data/diagnosis-model.js';
import { reasonNote, renderNotes } from './notes.js';
import type { Style } from './style.js';

/** Renders each reason as a paragraph, with its commands below it. */
export function renderNext(candidates: readonly Candidate[], style: Style): string {
  return renderNotes(candidates.map(noteOf), style);
}

export function noteOf(candidate: Candidate): Note {
  return reasonNote(candidate, candidate.commands.map(renderCommand));
}
