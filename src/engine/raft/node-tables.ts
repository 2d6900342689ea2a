/* Reads `names.dets` and `meta.dets` of one `ra/<node>` directory. */
import { join } from 'node:path';
import { faultAt, type RaftFault } from '../../control-plane/raft/node-state.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { unlessMissing } from '../../errors.js';
import { parseDets, type DetsRow } from '../../format/raft/dets.js';
import { textOf, unsignedOf, type MaybeTerm } from '../../format/raft/term-access.js';
import { orFault } from './member-directory.js';

const MAX_DETS_BYTES = 16 * 1024 * 1024;
const UID = /^[\w=-]+$/;

export function readTable(disk: Disk, path: string, isValid: (row: DetsRow) => boolean) {
  const faults: RaftFault[] = [];
  const bytes = orFault(path, faults, () =>
    unlessMissing(() => readSmallFile(disk, path, MAX_DETS_BYTES)),
  );
  const table = bytes && orFault(path, faults, () => parseDets(bytes));
  const { rows, fault } = table ?? { rows: [], fault: null };
  const reason = fault ?? (rows.every(isValid) ? null : 'a row is corrupt');
  if (reason !== null) faults.push(faultAt(path, reason));
  return { path, rows: rows.filter(isValid), faults, isMissing: !bytes && faults.length === 0 };
}

/** `{group, uid}` */
export function isNamesRow([group, uid, ...rest]: DetsRow): boolean {
  const text = textOf(uid);
  return typeof group === 'string' && text !== null && UID.test(text) && rest.length === 0;
}

/** `{uid, term, voted_for, applied}` */
export function isMetaRow(row: DetsRow): boolean {
  const [uid, term, , applied] = row;
  const isCounter = (item: MaybeTerm) => item === 'undefined' || unsignedOf(item) !== null;
  return row.length === 4 && textOf(uid) !== null && isCounter(term) && isCounter(applied);
}

/** The group of each uid, from the intact rows of `names.dets`. */
export function registeredGroups(disk: Disk, directory: string): Map<string, string> {
  return new Map(
    readTable(disk, join(directory, 'names.dets'), isNamesRow)
      .rows.map(([group, uid]) => [String(textOf(uid)), group as string] as const)
      // A row has no checksum, but no group name has a control character.
      .filter(([, group]) => !/\p{Cc}/u.test(group)),
  );
}
