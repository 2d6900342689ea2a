/* Reads the entries of a merged log again from the members' files. */
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { StorageError } from '../../errors.js';
import type { SalvageSink } from '../../format/raft/salvage-log.js';
import type { Piece } from '../../policy/raft/merge/merge-group.js';
import { salvageFile } from './read-survivors.js';

export interface PieceSink {
  /** `entry` is valid only during the call. `crc` is its CRC-32, if the file has one. */
  add(index: number, term: number, entry: Buffer, crc?: number): void;
}

const IGNORED: SalvageSink = { entry: () => undefined, hole: () => undefined };

/** Passes on the entries in order. @throws StorageError `ECHANGED` if a file no longer has them. */
export function readPieces(disk: Disk, pieces: readonly Piece[], sink: PieceSink): void {
  for (let at = 0; at < pieces.length;) at = readFromFile(disk, pieces, at, sink);
}

/** Reads the consecutive pieces that are in one file. Returns the position of the next piece. */
function readFromFile(
  disk: Disk,
  pieces: readonly Piece[],
  start: number,
  sink: PieceSink,
): number {
  const {
    member,
    run: { path },
    first,
  } = itemAt(pieces, start);
  const isWal = path.endsWith('.wal');
  let [at, next] = [start, first];
  const entry = (index: number, term: number, bytes: Buffer, checksum: number): void => {
    const piece = pieces[at];
    if (index !== next || piece?.member !== member || piece.run.path !== path) return;
    const { run, last } = piece;
    if (
      term !== run.term ||
      member.log.cache.hashOf(index, bytes, checksum) !== run.hashes[index - run.first]
    )
      return;
    sink.add(index, term, bytes, isWal ? undefined : checksum);
    if (next++ === last) next = pieces[++at]?.first ?? next;
  };
  // With fewer uids than at the first reading, a corrupt WAL could yield fewer entries.
  const sinks = new Map(member.nodeUids.map((uid) => [uid, IGNORED]));
  salvageFile(disk, member, path, sinks.set(member.uid, { ...IGNORED, entry }));
  const piece = pieces[at];
  if (at === start || (piece && piece.first !== next))
    throw new StorageError('ECHANGED', path, `${path} changed while it was read`);
  return at;
}
