/*
 * Chooses the next entry of a copy to undo. Clocks can be wrong, so that is the newest entry that matches the copy.
 * Matching reads the files, and a copy can have thousands of entries. So an entry that does not match is tried
 * again only when the copy reaches one of the entry's own states.
 */
import { addTo, itemAt } from '../../basics/lists.js';

/** Offers each entry at most once, plus once for each of its states. */
export class UndoOrder<Entry> {
  readonly #entries: readonly Entry[];
  readonly #statesOf: (entry: Entry) => readonly string[];
  readonly #remaining: Set<Entry>;
  /** By state, the positions of the entries that wait for it, in ascending order. */
  readonly #waiting = new Map<string, number[]>();
  #firstUntried = 0;

  /**
   * @param entries newest first.
   * @param statesOf describes the states of the copy in which an entry can match.
   */
  constructor(entries: readonly Entry[], statesOf: (entry: Entry) => readonly string[]) {
    this.#entries = entries;
    this.#statesOf = statesOf;
    this.#remaining = new Set(entries);
  }

  /** The newest entry that has not been removed. */
  get newest(): Entry | undefined {
    return this.#remaining.values().next().value;
  }

  remove(entry: Entry): void {
    this.#remaining.delete(entry);
  }

  /**
   * Lists the entries that may match, newest first. Stop at the first match, and remove it.
   *
   * @param presentStates describes the copy. It is called only if an entry has failed to match.
   */
  *candidates(presentStates: () => readonly string[]): Generator<Entry> {
    const states = this.#waiting.size > 0 ? presentStates() : [];
    const queues = states.map((state) => this.#waiting.get(state) ?? []);
    for (let at = takeLowest(queues); at !== undefined; at = takeLowest(queues)) {
      const entry = itemAt(this.#entries, at);
      if (this.#remaining.has(entry)) yield entry;
    }

    while (this.#firstUntried < this.#entries.length) {
      const at = this.#firstUntried++;
      const entry = itemAt(this.#entries, at);
      yield entry;
      for (const state of this.#statesOf(entry)) addTo(this.#waiting, state, at);
    }
  }
}

/** Removes the lowest number from ascending queues. */
function takeLowest(queues: readonly number[][]): number | undefined {
  const heads = queues.map((queue) => queue[0] ?? Infinity);
  return queues[heads.indexOf(Math.min(...heads))]?.shift();
}
