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

/** The contents of a node's `names.dets` and `meta.dets`, by uid. */
export interface NodeTables {
  /** The group of each member that `ra` resumes. */
  readonly groups: ReadonlyMap<string, string>;
  /** Empty if meta.dets is corrupt, because its values have no checksum. */
  readonly progress: ReadonlyMap<string, SavedProgress>;
  readonly faults: readonly RaftFault[];
}

interface SavedProgress {
  readonly term: number | null;
  readonly applied: number | null;
}

export function readTables(disk: Disk, directory: string): NodeTables {
  const names = readTable(disk, join(directory, 'names.dets'), isNamesRow);
  const meta = readTable(disk, join(directory, 'meta.dets'), isMetaRow);
  // `ra` starts without meta.dets, but not without names.dets.
  if (names.isMissing)
    names.faults.push(
      faultAt(names.path, 'the file is missing, so a start would delete the entries in the WAL'),
    );
  const uids = new Map(names.rows.map(([group, uid]) => [group as string, String(textOf(uid))]));
  const numberOf = (term: MaybeTerm) => (typeof term === 'bigint' ? Number(term) : null);
  return {
    groups: new Map([...uids].map(([group, uid]) => [uid, group])),
    progress: new Map(
      (meta.faults.length > 0 ? [] : meta.rows).map(([uid, term, , applied]) => [
        String(textOf(uid)),
        { term: numberOf(term), applied: numberOf(applied) },
      ]),
    ),
    faults: [...names.faults, ...meta.faults],
  };
}

function readTable(disk: Disk, path: string, isValid: (row: DetsRow) => boolean) {
  const faults: RaftFault[] = [];
  const bytes = orFault(path, faults, () =>
    unlessMissing(() => readSmallFile(disk, path, MAX_DETS_BYTES)),
  );
  const { rows, fault } = bytes ? parseDets(bytes) : { rows: [], fault: null };
  const reason = fault ?? (rows.every(isValid) ? null : 'a row is corrupt');
  if (reason !== null) faults.push(faultAt(path, reason));
  return { path, rows: rows.filter(isValid), faults, isMissing: !bytes && faults.length === 0 };
}

/** `{group, uid}` */
function isNamesRow([group, uid, ...rest]: DetsRow): boolean {
  const text = textOf(uid);
  return typeof group === 'string' && text !== null && UID.test(text) && rest.length === 0;
}

/** `{uid, term, voted_for, applied}` */
function isMetaRow(row: DetsRow): boolean {
  const [uid, term, , applied] = row;
  const isCounter = (item: MaybeTerm) => item === 'undefined' || unsignedOf(item) !== null;
  return row.length === 4 && textOf(uid) !== null && isCounter(term) && isCounter(applied);
}
