/*
 * Data is newer if it is well formed, with a valid checksum where it has one, but has a version or a shape that this
 * malachi does not know. Such data is not corrupt, so no command may change it. Example: a batch of version 2 stops
 * a scan just as a torn write does, and truncating it would remove acknowledged records from every replica.
 *
 * A newer manifest, batch, format marker, Raft file and Raft command all get this one code and this one message.
 */
import { RefusedError } from '../errors.js';

export const NEWER_DATA = 'ENEWER';

/** @param finding names the structure and its version, such as "the manifest has version 4". */
export function newerDataText(finding: string): string {
  return `${finding}, which is newer than this malachi knows. Upgrade malachi`;
}

export function refuseNewerData(path: string, finding: string): RefusedError {
  return new RefusedError(NEWER_DATA, `${path}: ${newerDataText(finding)}`);
}

/** Whether an error or a problem reports newer data. */
export function isNewerData({ code }: { readonly code: string }): boolean {
  return code === NEWER_DATA;
}
