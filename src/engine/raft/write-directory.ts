/* Writes merged Raft groups as the directories of nodes, in a private staging area. Nothing is synced. */
import { createHash } from 'node:crypto';
import { basename, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { writeFully } from '../../disk/durable.js';
import { configFor } from '../../format/raft/config.js';
import {
  ORIGIN_ENTRY,
  SlotTable,
  encodeDets,
  segmentFileName,
} from '../../format/raft/new-files.js';
import type { LogRewrite, MergedGroup } from '../../policy/raft/merge/merge-group.js';
import { SNAPSHOT_DIRECTORIES, pathsIn } from './member-directory.js';
import { readPieces, type PieceSink } from './read-pieces.js';
import { orNull } from '../../errors.js';
import { renameAtoms } from '../../format/raft/rename-atoms.js';
import { RaftFormatError } from '../../format/raft/term.js';
import { uidPrefix } from '../../format/raft/groups.js';
import { refuseRename } from '../../policy/raft/merge/rename-nodes.js';

const BUFFER_BYTES = 1024 * 1024;

function writeFile(disk: Disk, path: string, bytes: Uint8Array): void {
  const fd = disk.open(path, 'create');
  try {
    writeFully(disk, fd, bytes, 0);
  } finally {
    disk.close(fd);
  }
}

class SegmentWriter {
  readonly paths: string[] = [];
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #buffer = Buffer.allocUnsafe(BUFFER_BYTES);
  #buffered = 0;
  #file: { readonly fd: number; readonly table: SlotTable; position: number } | null = null;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  add(index: number, term: number, entry: Buffer, crc?: number): void {
    const file = (this.#file ??= this.#open());
    file.table.add(index, term, entry, crc);
    if (this.#buffered + entry.length > BUFFER_BYTES) this.#flush();
    if (entry.length > BUFFER_BYTES) this.#write(entry);
    else {
      this.#buffer.set(entry, this.#buffered);
      this.#buffered += entry.length;
    }
    if (file.table.isFull) this.closeFile();
  }

  closeFile(): void {
    const file = this.#file;
    if (!file) return;
    try {
      this.#flush();
      writeFully(this.#disk, file.fd, file.table.bytes, 0);
    } finally {
      this.#file = null;
      this.#disk.close(file.fd);
    }
  }

  #open() {
    const path = join(this.#directory, segmentFileName(this.paths.length + 1));
    const table = new SlotTable();
    this.paths.push(path);
    return { fd: this.#disk.open(path, 'create'), table, position: table.bytes.length };
  }

  #flush(): void {
    this.#write(this.#buffer.subarray(0, this.#buffered));
    this.#buffered = 0;
  }

  #write(bytes: Buffer): void {
    if (!this.#file) return;
    writeFully(this.#disk, this.#file.fd, bytes, this.#file.position);
    this.#file.position += bytes.length;
  }
}

/** Writes a group's log once, for all of its members. Returns the paths of the segment files. */
export function writeLog(
  disk: Disk,
  { group, snapshot, pieces, rewrite, newNames }: MergedGroup,
  directory: string,
): string[] {
  disk.makeDirectory(directory);
  const writer = new SegmentWriter(disk, directory);
  try {
    if (!snapshot) writer.add(0, 0, ORIGIN_ENTRY);
    const sink = newNames ? renaming(group, newNames, writer) : writer;
    const rewriter = rewrite && new Rewriter(rewrite, sink);
    readPieces(disk, pieces, rewriter ?? sink);
    rewriter?.insertUpTo(Infinity);
  } finally {
    writer.closeFile();
  }
  return writer.paths;
}

function renaming(group: string, names: ReadonlyMap<string, string>, sink: PieceSink): PieceSink {
  return {
    add: (index, term, entry, crc) => {
      const renamed = orNull(
        () => renameAtoms(entry, names),
        (error) => error instanceof RaftFormatError,
      );
      if (!renamed) throw refuseRename(`entry ${index} of group ${group} cannot be decoded`);
      sink.add(index, term, renamed, renamed === entry ? crc : undefined);
    },
  };
}

/** Applies a `LogRewrite` to the entries that pass through. */
class Rewriter implements PieceSink {
  readonly #rewrite: LogRewrite;
  readonly #writer: PieceSink;
  #inserted = 0;
  #index = 0;
  #term: number;

  constructor(rewrite: LogRewrite, writer: PieceSink) {
    this.#rewrite = rewrite;
    this.#writer = writer;
    this.#term = rewrite.firstTerm - 1;
  }

  add(index: number, _: number, entry: Buffer, crc?: number): void {
    this.insertUpTo(index);
    if (!this.#rewrite.omitted.has(index)) this.#writer.add(++this.#index, this.#term, entry, crc);
  }

  insertUpTo(index: number): void {
    for (
      let next;
      (next = this.#rewrite.insertions[this.#inserted]) && next.index <= index;
      this.#inserted++
    ) {
      if (next.isElection) this.#term++;
      this.#writer.add(++this.#index, this.#term, next.bytes);
    }
  }
}

export interface WrittenGroup extends MergedGroup {
  readonly segments: readonly string[];
}

/**
 * Creates `ra/<node>`, without a WAL. Segments and snapshots are symbolic links to the shared files.
 *
 * - `UID/config`: a peer's file, with this node and uid, and without `membership`.
 * - `UID/*.segment`: version 2, with 4,096 slots. Without a snapshot, the log starts with entry 0.
 * - `UID/snapshots`: the newest valid snapshot. `checkpoints` and `recovery_checkpoint` are empty.
 * - `names.dets`: the uid of each group.
 * - `meta.dets`: the highest applied index, no vote, and a term above every recorded one.
 */
export function writeNodeDirectory(
  disk: Disk,
  node: string,
  groups: readonly WrittenGroup[],
  directory: string,
): void {
  disk.makeDirectory(directory);
  const members = groups.map((group) => ({ ...group, uid: uidOf(group, node) }));
  const link = (paths: readonly string[], parent: string): void => {
    for (const path of paths) disk.symbolicLink(disk.realPath(path), join(parent, basename(path)));
  };
  for (const { uid, model, segments, snapshot } of members) {
    const home = join(directory, uid);
    for (const name of ['', ...SNAPSHOT_DIRECTORIES]) disk.makeDirectory(join(home, name));
    writeFile(disk, join(home, 'config'), configFor(model.config.bytes, model.uid, uid, node));
    link(segments, home);
    if (!snapshot) continue;
    const place = join(home, 'snapshots', basename(snapshot.directory));
    disk.makeDirectory(place);
    link(pathsIn(disk, snapshot.directory), place);
  }
  const names = members.map(({ group, uid }) => [group, Buffer.from(uid)]);
  const meta = members.map(({ uid, term, applied }) => [
    Buffer.from(uid),
    term,
    'undefined',
    applied,
  ]);
  writeFile(disk, join(directory, 'names.dets'), encodeDets(names));
  writeFile(disk, join(directory, 'meta.dets'), encodeDets(meta));
}

/**
 * A member finds its role in the log by its uid, so an admitted member gets the uid that the log gives it. Any other keeps
 * its own. A new uid is derived from its inputs, so that planning twice gives the same plan.
 */
function uidOf(
  { members, model, group, term, admitted, newNames }: MergedGroup,
  node: string,
): string {
  const logged = newNames ? undefined : admitted.get(node);
  const own = members.find((member) => member.node === node && member.config);
  const digest = createHash('sha256').update(`${model.uid} ${node} ${term}`).digest('hex');
  return logged ?? own?.uid ?? uidPrefix(group) + digest.slice(0, 12).toUpperCase();
}
