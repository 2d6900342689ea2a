/* What counts toward the exit code of `inspect`. */
import { exitCodeOf, findingIf, ifAny, worstError, type Weights } from '../../basics/weights.js';
import type { FileReport } from '../../engine/reading/inspect-file.js';
import { FILE_FINDINGS, type FileFindingKey } from '../../policy/segment/findings/kinds.js';
import type { InspectionEnd } from './inspect.js';

/** The weight of a field that can show these findings. */
function shows(...keys: readonly FileFindingKey[]) {
  return (_: unknown, file: FileReport) =>
    findingIf(keys.some((key) => FILE_FINDINGS[key].holds(file)));
}

export const FILE_WEIGHTS: Weights<FileReport> = {
  classification: shows('torn', 'rot'),
  unreadableBatches: shows('unreadableFrame'),
  lostEnd: shows('lostEnd'),
  index: shows('badIndex', 'staleIndex'),
  manifest: shows('badManifest'),
  offsets: shows('outOfSequence'),

  // The details of `classification`.
  halt: 'informs',
  action: 'informs',
  tail: 'informs',
  mayBeRecord: 'informs',
  integrity: 'informs',
  beyond: 'informs',
  mayBeDeclared: 'informs',
  otherRules: 'informs',
  map: 'informs',
  hex: 'informs',

  // Losses that a seal has declared, or that an operator has accepted.
  holes: 'informs',
  filled: 'informs',

  path: 'informs',
  segment: 'informs',
  baseOffset: 'informs',
  sealed: 'informs',
  fenced: 'informs',
  settled: 'informs',
  format: 'informs',
  batches: 'informs',
  logicalBytes: 'informs',
  fileBytes: 'informs',
  validBytes: 'informs',
  records: 'informs',
  nextOffset: 'informs',
};

export const INSPECTION_WEIGHTS: Weights<InspectionEnd> = {
  gaps: ifAny,
  unreadFolders: ifAny,
  unsearchedDirectories: ifAny,
  errors: worstError,

  declaredGaps: 'informs',
  ignoredFiles: 'informs',
  topics: 'informs',
  summary: 'informs',
};

/** Whether a file needs attention. */
export function hasFinding(file: FileReport): boolean {
  return exitCodeOf(file, FILE_WEIGHTS) > 0;
}
