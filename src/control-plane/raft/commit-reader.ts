import { TermCache } from '../../format/raft/term-cache.js';
import type { Term, TermReader } from '../../format/raft/term.js';
import { COMMIT_NAME } from './command-shapes.js';
import { nameOf, type OffsetCommit, type RangeCursor } from './consumer-groups.js';
import type { Cursor } from './machine-state.js';

/** Most log entries are offset commits, so their names and range IDs are decoded only once. */
export class CommitReader<Key> {
  readonly #groups = new TermCache(nameOf);
  readonly #topics = new TermCache(nameOf);
  readonly #rangeKeys: TermCache<Key>;

  constructor(keyOfRange: (id: Term) => Key) {
    this.#rangeKeys = new TermCache(keyOfRange);
  }

  /**
   * Reads a command if it is an offset commit of a known shape.
   *
   * @returns `null` for any other command. The position of the reader is then unspecified.
   */
  read(reader: TermReader): OffsetCommit<Key> | null {
    const size = reader.smallTupleSize();
    if ((size !== 4 && size !== 5) || !reader.enterTuple(COMMIT_NAME)) return null;
    const group = this.#groups.read(reader);
    const topic = this.#topics.read(reader);
    const pairs = reader.enterMap();
    if (pairs === null) return null;
    const cursors: RangeCursor<Key>[] = [];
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
