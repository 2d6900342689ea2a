import { itemAt } from '../../basics/lists.js';
import { partitionPoint } from '../../basics/search.js';
import {
  entryKind,
  sliceOf,
  type EntryBytes,
  type EntrySink,
} from '../../format/raft/log-files.js';
import { entryTime } from '../../format/raft/term-access.js';

/** A `MemberLog` as plain data, for another host. */
export interface LogSummary {
  readonly lastIndex: number;
  /** The first index of each term. Starts with the snapshot. */
  readonly terms: readonly { readonly index: number; readonly term: number }[];
  readonly electedAt: readonly (readonly [term: number, time: bigint])[];
  readonly hasCommands: boolean;
}

type TermStart = LogSummary['terms'][number];

/** Records which indexes and terms a member has. Memory grows with elections, not with entries. */
export class MemberLog implements EntrySink {
  /** The index of the snapshot, or 0. */
  readonly base: number;
  lastIndex: number;
  /** The first index that is missing or has an impossible term; `null` if the log is contiguous. */
  brokenAt: number | null = null;
  /** Whether the member stores anything besides elections. A snapshot counts. */
  hasCommands: boolean;
  readonly #terms: TermStart[];
  /** The time of each term's first entry. */
  readonly #electedAt = new Map<number, bigint>();

  constructor(snapshot = { index: 0, term: 0 }) {
    this.base = this.lastIndex = snapshot.index;
    this.hasCommands = snapshot.index > 0;
    this.#terms = [snapshot];
  }

  static from({ lastIndex, terms, electedAt, hasCommands }: LogSummary): MemberLog {
    const log = new MemberLog(itemAt(terms, 0));
    log.lastIndex = lastIndex;
    log.hasCommands = hasCommands;
    for (const start of terms.slice(1)) log.#terms.push(start);
    for (const [term, time] of electedAt) log.#electedAt.set(term, time);
    return log;
  }

  summary(): LogSummary {
    const terms = this.#terms.map(({ index, term }) => ({ index, term }));
    const { lastIndex, hasCommands } = this;
    return { lastIndex, terms, electedAt: [...this.#electedAt], hasCommands };
  }

  get lastTerm(): number {
    return this.#latest.term;
  }

  /** Every entry needs this. `itemAt` is slower, because its callers pass many kinds of array. */
  get #latest(): TermStart {
    return this.#terms[this.#terms.length - 1] as TermStart;
  }

  /** An entry replaces its own index and all higher ones, as a new leader's entry does. */
  add(index: number, term: number, entry: EntryBytes, dropsEarlier: boolean): void {
    if (!this.#truncateBefore(index)) return;
    const isCommand = entryKind(entry.buffer, entry.start, entry.end) === 'command';
    // A segment's checksums do not cover terms, but every term starts with a noop.
    const isPossible = term === this.lastTerm || (term > this.lastTerm && !isCommand);
    if (dropsEarlier && index > this.base + 1) this.brokenAt = this.base + 1;
    else if (index !== this.lastIndex + 1 || !isPossible) this.brokenAt = this.lastIndex + 1;
    else {
      if (term !== this.lastTerm) this.#startTerm(index, term, sliceOf(entry));
      this.lastIndex = index;
      this.hasCommands ||= isCommand;
    }
  }

  /** Records an unreadable entry. It breaks the log until another entry replaces it. */
  addCorrupt(index: number): void {
    if (this.#truncateBefore(index)) this.brokenAt = this.lastIndex + 1;
  }

  termAt(index: number): number | null {
    if (index < this.base || index > this.lastIndex) return null;
    if (index >= this.#latest.index) return this.#latest.term;
    return itemAt(this.#terms, this.#termsUpTo(index) - 1).term;
  }

  /** The highest index up to which both logs are known to be identical. */
  matchIndex(other: MemberLog): number {
    const first = Math.max(this.base, other.base);
    const count = Math.max(0, Math.min(this.lastIndex, other.lastIndex) - first + 1);
    const matches = partitionPoint(
      count,
      (n) => this.termAt(first + n) === other.termAt(first + n),
    );
    return matches > 0 ? first + matches - 1 : 0;
  }

  /** Terms restart when a group is recreated, so equal terms alone do not prove a common history. */
  isUnrelatedTo(other: MemberLog): boolean {
    return [...this.#electedAt].some(
      ([term, time]) => (other.#electedAt.get(term) ?? time) !== time,
    );
  }

  /** Whether both logs start with the same election; `null` if one is empty or has a snapshot. */
  startsLike(other: MemberLog): boolean | null {
    const [own, theirs] = [this, other].map((log) =>
      log.base === 0 && log.lastIndex > 0 ? log.#electedAt.get(Number(log.termAt(1))) : undefined,
    );
    return own === undefined || theirs === undefined ? null : own === theirs;
  }

  /** Returns `false` if an entry at this index is covered by the snapshot or follows a gap. */
  #truncateBefore(index: number): boolean {
    if (this.brokenAt !== null && index > this.brokenAt) return false;
    const keptIndex = Math.max(this.base, index - 1);
    if (keptIndex < this.lastIndex) {
      this.#terms.length = this.#termsUpTo(keptIndex);
      this.lastIndex = keptIndex;
    }
    this.brokenAt = null;
    return index > this.base;
  }

  #startTerm(index: number, term: number, bytes: Buffer): void {
    const time = entryKind(bytes) === 'noop' ? entryTime(bytes) : null;
    if (time !== null) this.#electedAt.set(term, time);
    this.#terms.push({ index, term });
  }

  #termsUpTo(index: number): number {
    return partitionPoint(this.#terms.length, (at) => itemAt(this.#terms, at).index <= index);
  }
}
