import type { SealedFinding } from '../finding.js';
import type { ScrubFinding } from '../sealed-facts.js';
import { isMediaErrorCode } from '../../../errors.js';

export const unreadableFile: SealedFinding = {
  term: 'unreadable',
  summary: 'a copy or file that could not be read completely',
  what: 'A system call failed, or the path is not a readable copy. compare reports the copy as damaged. For scrub, two reads of a sealed file failed.',
  next: 'Fix the reported error and run the command again. For a device error (EIO), check the system log and move the copy to another device.',
};

/** Converts a media error into a finding. Returns `null` for other errors. */
export function unreadableAt(position: number, code: string): ScrubFinding | null {
  if (!isMediaErrorCode(code)) return null;
  const detail = `read failed with ${code} within 1 MiB after this byte`;
  return { kind: 'unreadable', position, offset: null, detail };
}
