import { keyOf } from '../../format/raft/term-access.js';
import { TermCache } from '../../format/raft/term-cache.js';
import type { TermReader } from '../../format/raft/term.js';
import { nameOf, type OffsetCommit, type RangeCursor } from './consumer-groups.js';
import type { Cursor } from './machine-state.js';

/** The machine version that added generations to commits, and `open_group`. */
export const GENERATIONS_VERSION = 8;

/** Most log entries are offset commits, so their names and range IDs are decoded only once. */
export class CommitReader {
  readonly #groups = new TermCache(nameOf);
  readonly #topics = new TermCache(nameOf);
  readonly #rangeKeys = new TermCache(keyOf);

  /**
   * Reads a command if it is an offset commit of a known shape.
   *
   * @returns `null` for any other command. The position of the reader is then unspecified.
   */
  read(reader: TermReader): OffsetCommit | null {
    const size = reader.smallTupleSize();
    if ((size !== 4 && size !== 5) || !reader.enterTuple('commit_offset')) return null;
    const group = this.#groups.read(reader);
    const topic = this.#topics.read(reader);
    const pairs = reader.enterMap();
    if (pairs === null) return null;
    const cursors: RangeCursor[] = [];
    while (cursors.length < pairs)
      cursors.push({ key: this.#rangeKeys.read(reader), cursor: readCursor(reader) });
    const generation = size === 5 ? reader.readUnsigned() : null;
    return { group, topic, cursors, generation };
  }
}

/** Clients supply the positions, so any other term counts as the start of the range. */
function readCursor(reader: TermReader): Cursor | null {
  if (!reader.enterTupleOf(2)) {
    reader.skip();
    return null;
  }
  const source = reader.readUnsigned();
  const offset = reader.readUnsigned();
  return source === null || offset === null ? null : { source: Number(source), offset };
}
