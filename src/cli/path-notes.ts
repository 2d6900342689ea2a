/* Checks the local operands of the commands that take paths instead of nodes. */
import { surveyPaths } from '../engine/copies/find-log-roots.js';
import { InvalidInputError } from '../errors.js';
import { descentNote, ignoredNotes } from '../policy/volumes/layout-notes.js';
import { descendedInto, findTooDeep, type TargetPlace } from '../policy/volumes/layout.js';
import type { Context } from './context.js';

/** Says which volume was chosen in a directory that has only one. */
export function surveyOperands({ disk, output }: Context, paths: readonly string[]) {
  const survey = surveyPaths(disk, paths);
  for (const place of descendedInto(survey.places)) output.note(descentNote(place));
  return survey;
}

export function lacksRaftState(places: readonly TargetPlace[]): boolean {
  return places.every(({ owner }) => owner === null);
}

/**
 * @returns the volumes among the paths.
 * @throws InvalidInputError if a volume is not where its node will look for it.
 */
export function checkPathsToChange(context: Context, paths: readonly string[]): TargetPlace[] {
  const { places, ignored } = surveyOperands(context, paths);
  const tooDeep = findTooDeep(places);
  if (tooDeep !== null) throw new InvalidInputError(tooDeep);
  for (const text of ignoredNotes(ignored)) context.output.note(text);
  return places;
}
