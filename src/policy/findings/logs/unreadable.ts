import type { SealedFinding } from '../finding.js';
import type { ScrubFinding } from '../sealed-facts.js';
import { isMediaErrorCode } from '../../../errors.js';

export const unreadableFile: SealedFinding = {
  term: 'unreadable',
  summary: 'a copy, or for scrub a file, that could not be read as a whole',
  what:
    'The system failed on it, or it is no copy that can be read: compare then calls it damaged. For scrub, the ' +
    'device failed to read a sealed file, twice.',
  next:
    'Mend the cause that the error names, and compare again. Where the device fails (EIO): look at the ' +
    "system's log, and move the copy to another device before it gets worse.",
};

/** What an error at a position says of the file; `null` if nothing. */
export function unreadableAt(position: number, code: string): ScrubFinding | null {
  if (!isMediaErrorCode(code)) return null;
  const detail = `${code} when it is read, at this byte or less than 1 MiB behind it`;
  return { kind: 'unreadable', position, offset: null, detail };
}
