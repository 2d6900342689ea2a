/*
 * The intact entries of one member, which may have gaps. Only a 32-bit hash of each entry is kept in
 * memory. The bytes are read again when the merged log is written.
 */
import { partitionPoint } from '../../basics/search.js';
import type { HashCache } from '../../format/raft/entry-hash.js';
import { entryKind } from '../../format/raft/log-files.js';
import type { SalvageSink } from '../../format/raft/salvage-log.js';
import { admittedUidsOf, votersOf } from '../../format/raft/state-files.js';
import { elementsOf, entryTime } from '../../format/raft/term-access.js';
import { decodeTerm } from '../../format/raft/term.js';

/** The members of a group after a change of its membership. */
export interface Membership {
  readonly voters: readonly string[];
  /** By node, the uid of each member that was admitted later. Such a member is no voter until it has caught up. */
  readonly admitted: ReadonlyMap<string, string>;
}

/** Consecutive entries of one term in one file. Only the first can be an election or a membership change. */
export interface Run {
  readonly first: number;
  length: number;
  readonly term: number;
  readonly path: string;
  /** Runs with the same epoch have no corruption between them. */
  readonly epoch: number;
  /** The first entry is a `noop`, with which every term starts. */
  readonly isElection: boolean;
  /** The machine version that this election sets; otherwise 0. */
  readonly version: number;
  /** The first entry sets these members, or deletes the group. */
  readonly change: Membership | 'deleted' | null;
  commands: number;
  hashes: Int32Array;
}

export const lastOf = ({ first, length }: Run): number => first + length - 1;

const MIN_HASHES = 16;

export class SurvivingLog implements SalvageSink {
  /** Ordered by index, without overlap. */
  readonly runs: Run[] = [];
  /** The time of the first entry, in epoch milliseconds. */
  startedAt: bigint | null = null;
  isTorn = false;
  #epoch = 0;
  #path = '';
  #isInWal = false;
  readonly #savedTerm: number;
  /** Shared by the members of a group. */
  readonly cache: HashCache;

  /** @param savedTerm the term in `meta.dets`; 0 if unknown. */
  constructor(savedTerm: number, cache: HashCache) {
    this.cache = cache;
    this.#savedTerm = savedTerm;
  }

  get isDamaged(): boolean {
    return this.#epoch > 0;
  }

  /** Whether corruption follows the last entry, so that later entries may have existed. */
  get endsInDamage(): boolean {
    const last = this.runs.at(-1);
    return last ? this.#epoch > last.epoch : this.isDamaged;
  }

  get lastIndex(): number {
    const run = this.runs.at(-1);
    return run ? lastOf(run) : 0;
  }

  runAt(index: number): Run | undefined {
    const { runs } = this;
    const run = runs[partitionPoint(runs.length, (at) => Number(runs[at]?.first) <= index) - 1];
    return run && index <= lastOf(run) ? run : undefined;
  }

  enterFile(path: string): void {
    this.#path = path;
    this.#isInWal = path.endsWith('.wal');
  }

  hole(): void {
    this.#epoch++;
  }

  tear(): void {
    this.isTorn = true;
  }

  entry(index: number, term: number, bytes: Buffer, checksum: number): void {
    if (index === 0) return;
    const hash = this.cache.hashOf(index, bytes, checksum);
    const kind = entryKind(bytes);
    const run = this.runs.at(-1);
    const continues = run?.term === term && run.first + run.length === index;
    if (continues && kind === 'command' && run.epoch === this.#epoch && run.path === this.#path)
      return append(run, hash);
    if (!this.#admits(index, term, hash, kind === 'noop')) return;
    this.#truncateFrom(index);
    if (this.runs.length === 0) this.startedAt = entryTime(bytes);
    this.runs.push({
      first: index,
      length: 1,
      term,
      path: this.#path,
      epoch: this.#epoch,
      isElection: kind === 'noop',
      version: kind === 'noop' ? Number(elementsOf(decodeTerm(bytes))[2]) || 0 : 0,
      change: kind === 'command' || kind === 'noop' ? null : changeOf(bytes),
      commands: kind === 'command' ? 1 : 0,
      hashes: new Int32Array(MIN_HASHES).fill(hash, 0, 1),
    });
  }

  /**
   * No checksum covers the term of a segment's slot or the writer of a WAL record. An entry is therefore
   * dropped if Raft could not have written it here.
   */
  #admits(index: number, term: number, hash: number, isElection: boolean): boolean {
    const [old, previous] = [this.runAt(index), this.runAt(index - 1)];
    // An interrupted flush leaves an entry in both a segment and the WAL.
    if (old?.term === term && old.hashes[index - old.first] === hash) return false;
    const isAdjacent = previous?.epoch === this.#epoch;
    const breaksTerms = isAdjacent && (isElection ? term < previous.term : term !== previous.term);
    // The wrong term may be that of the election before this entry.
    const doubtsPrevious =
      breaksTerms &&
      previous.isElection &&
      previous.length === 1 &&
      !previous.path.endsWith('.wal');
    const isUnknownTerm = isElection && this.#savedTerm > 0 && term > this.#savedTerm;
    const isImpossible =
      old?.term === term ||
      (this.#isInWal ? breaksTerms && !doubtsPrevious : breaksTerms || isUnknownTerm);
    if (doubtsPrevious && previous === this.runs.at(-1)) this.runs.pop();
    if (isImpossible || doubtsPrevious) this.hole();
    return !isImpossible;
  }

  /** An entry of another term replaces its own index and all higher ones. */
  #truncateFrom(index: number): void {
    while (Number(this.runs.at(-1)?.first) >= index) this.runs.pop();
    const run = this.runs.at(-1);
    if (!run || lastOf(run) < index) return;
    run.commands -= lastOf(run) - index + 1;
    run.length = index - run.first;
  }
}

function append(run: Run, hash: number): void {
  if (run.length === run.hashes.length) {
    const hashes = new Int32Array(2 * run.length);
    hashes.set(run.hashes);
    run.hashes = hashes;
  }
  run.hashes[run.length++] = hash;
  run.commands++;
}

function changeOf(bytes: Buffer): Run['change'] {
  const [kind, , cluster] = elementsOf(decodeTerm(bytes));
  if (kind === '$ra_cluster_change')
    return { voters: votersOf(cluster), admitted: admittedUidsOf(cluster) };
  return kind === '$ra_cluster' ? 'deleted' : null;
}

/** The pairs of runs that have indexes in common, with those indexes. */
export function* overlaps(a: readonly Run[], b: readonly Run[]) {
  for (let [i, j] = [0, 0]; ;) {
    const [x, y] = [a[i], b[j]];
    if (!x || !y) return;
    const [first, last] = [Math.max(x.first, y.first), Math.min(lastOf(x), lastOf(y))];
    if (first <= last) yield { x, y, first, last };
    if (lastOf(x) === last) i++;
    else j++;
  }
}

export function haveSameEntries(x: Run, y: Run, first: number, last: number): boolean {
  for (let index = first; index <= last; index++)
    if (x.hashes[index - x.first] !== y.hashes[index - y.first]) return false;
  return true;
}
