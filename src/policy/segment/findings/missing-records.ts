/* Selects the findings that matter to a reader of records, which can do without the sidecars. */
import { subtractFromRange } from '../../../basics/offset-ranges.js';
import { rangeOfStretch, type LostStretch } from '../../../control-plane/lost-offsets.js';
import type { FileFacts } from './file-facts.js';
import { lostEnd } from './files.js';
import type { FileFinding } from './finding.js';
import { findingsIn } from './kinds.js';

/**
 * Returns the findings which show that a file lacks records. Only a repair can supply those.
 *
 * @param declared the offsets that the segment's seal declares lost. An old index may still list them.
 */
export function missingRecordsIn(file: FileFacts, declared: readonly LostStretch[]): FileFinding[] {
  const isEndDeclared =
    file.lostEnd !== undefined &&
    subtractFromRange(file.lostEnd, declared.map(rangeOfStretch)).length === 0;

  return findingsIn(file).filter(
    (finding) => finding.remedy(file) === 'repair' && !(finding === lostEnd && isEndDeclared),
  );
}
