import { itemAt } from '../../basics/lists.js';
import { partitionPoint } from '../../basics/search.js';
import type { EntrySink } from '../../format/raft/log-files.js';
import { entryTime } from '../../format/raft/term-access.js';

/** A `MemberLog` as plain data, for another host. */
export interface LogSummary {
  readonly lastIndex: number;
  /** The first index of each term. Starts with the snapshot. */
  readonly terms: readonly { readonly index: number; readonly term: number }[];
  readonly electedAt: readonly (readonly [term: number, time: bigint])[];
}

/** Records which indexes and terms a member has. Memory grows with elections, not with entries. */
export class MemberLog implements EntrySink {
  /** The index of the snapshot, or 0. */
  readonly base: number;
  lastIndex: number;
  /** The first index that is missing or has an impossible term; `null` if the log is contiguous. */
  brokenAt: number | null = null;
  readonly #terms: { readonly index: number; readonly term: number }[];
  /** The time of each term's first entry. */
  readonly #electedAt = new Map<number, bigint>();

  constructor(snapshot = { index: 0, term: 0 }) {
    this.base = this.lastIndex = snapshot.index;
    this.#terms = [snapshot];
  }

  static from({ lastIndex, terms, electedAt }: LogSummary): MemberLog {
    const log = new MemberLog(itemAt(terms, 0));
    log.lastIndex = lastIndex;
    for (const start of terms.slice(1)) log.#terms.push(start);
    for (const [term, time] of electedAt) log.#electedAt.set(term, time);
    return log;
  }

  summary(): LogSummary {
    const terms = this.#terms.map(({ index, term }) => ({ index, term }));
    return { lastIndex: this.lastIndex, terms, electedAt: [...this.#electedAt] };
  }

  get lastTerm(): number {
    return itemAt(this.#terms, this.#terms.length - 1).term;
  }

  /** An entry replaces its own index and all higher ones, as a new leader's entry does. */
  add(index: number, term: number, bytes: Buffer, dropsEarlier: boolean): void {
    if (this.brokenAt !== null && index > this.brokenAt) return;
    const keptIndex = Math.max(this.base, index - 1);
    if (keptIndex < this.lastIndex) {
      this.#terms.length = this.#termsUpTo(keptIndex);
      this.lastIndex = keptIndex;
    }
    this.brokenAt = null;
    if (index <= this.base) return;
    if (dropsEarlier && index > this.base + 1) this.brokenAt = this.base + 1;
    else if (index !== this.lastIndex + 1 || term < this.lastTerm)
      this.brokenAt = this.lastIndex + 1;
    else {
      if (term !== this.lastTerm) this.#startTerm(index, term, bytes);
      this.lastIndex = index;
    }
  }

  termAt(index: number): number | null {
    if (index < this.base || index > this.lastIndex) return null;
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

  #startTerm(index: number, term: number, bytes: Buffer): void {
    const time = entryTime(bytes);
    if (time !== null) this.#electedAt.set(term, time);
    this.#terms.push({ index, term });
  }

  #termsUpTo(index: number): number {
    return partitionPoint(this.#terms.length, (at) => itemAt(this.#terms, at).index <= index);
  }
}
