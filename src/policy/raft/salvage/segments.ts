/* Decides which surviving segment commands to keep, and inserts the registrations, seals and deletions that were lost. */
import { larger, smaller } from '../../../basics/bigints.js';
import { itemAt } from '../../../basics/lists.js';
import { isOperatorSeal } from '../../../control-plane/lost-offsets.js';
import { newCommand, type RawCommand } from '../../../control-plane/raft/command-shapes.js';
import { keyOf } from '../../../format/raft/term-access.js';
import type { Term } from '../../../format/raft/term.js';
import { replicaOf, type Copies } from './copies.js';
import type { DraftLog } from './draft.js';
import { UNVERIFIABLE_REASON, refuseSalvage, refuseSegment } from './refusal.js';
import {
  acceptedBefore,
  lostAfter,
  recordsEndOf,
  savedExtentOf,
  sealedExtentOf,
  type SealExtent,
} from './seals.js';
import { isDeletion, isSeal, type RaftCommand, type SealCommand } from './survivors.js';
import type { Tie } from './ties.js';
import {
  commandsOf,
  sealsOf,
  hasDirectory,
  hasSealBefore,
  segmentTraceOf,
  startOf,
  provenSuccessorOf,
  type RangeTrace,
  type SegmentTrace,
} from './segment-trace.js';
import { isMajority } from '../../../basics/majority.js';

export interface Losses {
  /** The first missing index of each gap, ascending. The last one is the end of the log. */
  readonly gaps: readonly number[];
  /** Later entries may never have been committed. */
  readonly lastSure: number;
  /** Entries are known or likely to be missing at the end of the log. */
  readonly isTailLost: boolean;
}

/** `refused`: the server refused the command too. `omit`: the server may have accepted it. */
export type CommandVerdict = 'keep' | 'omit' | 'refused';

/** Where a range without segments starts. */
export const FIRST_OFFSET = 0n;

interface RangeProgress {
  active: SegmentTrace | null;
  /** The proven segments before this rank are registered. */
  next: number;
  newestDeleted: number;
  replicas: number | null;
}

export class SegmentInference {
  readonly deleted = new Set<SegmentTrace>();
  /** The listed segments whose inferred seal depends on the operator's choice. */
  readonly ties = new Map<SegmentTrace, Tie>();
  readonly #draft: DraftLog;
  readonly #copies: Copies;
  readonly #losses: Losses;
  readonly #progress = new Map<RangeTrace, RangeProgress>();
  readonly #registered = new Set<SegmentTrace>();
  /** The index of each surviving registration and seal that was kept. */
  readonly #registeredAt = new Map<SegmentTrace, number>();
  readonly #sealedAt = new Map<SegmentTrace, number>();
  #replicas: number | null = null;

  constructor(draft: DraftLog, copies: Copies, losses: Losses) {
    this.#draft = draft;
    this.#copies = copies;
    this.#losses = losses;
  }

  /** Inserts what a survivor needs, if it follows a gap or may never have been committed. */
  prepare(command: RaftCommand, segment: SegmentTrace): CommandVerdict {
    const { kind, index } = command;
    const { range, rank } = segment;
    if (rank === null) {
      if (range.proven.every((one) => this.#registered.has(one))) return 'keep';
      return this.#progressOf(range).active ? 'refused' : 'omit';
    }
    const registrations = commandsOf(segment, 'register_segment');
    if (kind === 'register_segment') {
      const start = startOf(segment);
      if (this.#registered.has(segment)) return 'keep';
      if (start === null || command.startOffset !== start) return 'omit';
      this.catchUp(range, rank);
      // This attempt may have been refused if a retry follows, or the seal of the previous segment does.
      const { active } = this.#progressOf(range);
      if (registrations.at(-1) === command && !(active && this.#laterSeal(active)))
        this.#makeRoom(segment, start);
      return 'keep';
    }
    this.catchUp(range, rank + 1);
    if (kind === 'expire_segment') return this.#prepareExpiry(segment);
    if (this.#progressOf(range).active !== segment) return 'keep';
    const mayLackSeal = this.#mayLackSeal(segment);
    if (!mayLackSeal && index <= this.#losses.lastSure) return 'keep';
    // Only deletions that the files confirm remain, and the server deletes only sealed segments.
    if (kind === 'delete_segment' && mayLackSeal) this.#seal(segment, null);
    if (!isSeal(command)) return 'keep';
    if (!this.#sealFits(segment, command)) return 'omit';
    if (mayLackSeal && this.#replicasFor(segment, command)) this.#insertSurviving(segment, command);
    return 'keep';
  }

  /**
   * A TTL deletes only a segment whose seal says that all its records expire. An inferred seal does not, so an ordinary
   * deletion stands in. It must follow the next registration, which starts where this segment ends.
   */
  #prepareExpiry(segment: SegmentTrace): CommandVerdict {
    const { range, rank } = segment;
    const progress = this.#progressOf(range);
    if (progress.active === segment && !this.#mayLackSeal(segment)) return 'keep';
    if (!progress.active || progress.active === segment) this.catchUp(range, Number(rank) + 2);

    const listed = this.#draft.listed(segment);
    if (!listed?.seal || this.#sealedAt.has(segment) || listed.range.topic.isHeld) return 'keep';
    if (!listed.seal.canExpire && this.#isFollowed(segment)) this.#deleteEarly(segment);
    return 'keep';
  }

  /** Whether the range keeps its end without this segment. */
  #isFollowed(segment: SegmentTrace): boolean {
    const { range, startOffset } = this.#listed(segment);
    return !range.isActive || range.segments.values().some((one) => one.startOffset > startOffset);
  }

  /** Deletes a segment without any conclusion about older ones. */
  #deleteEarly(segment: SegmentTrace): void {
    const { range, name, id } = segment;
    const insert = () => this.#draft.insert(range.topic.name, name, newCommand.deleteSegment(id));
    this.#track(segment, insert, false);
  }

  /**
   * Inserts lost deletions by a TTL, of segments that no replica has. Example: s0 has one record without a TTL, and stays
   * while s1 and s2 expire. Listing those two would report their offsets as lost, and ask for placeholders.
   *
   * @param hasTtls whether the topic is known to use TTLs. Otherwise a segment without a surviving seal is a loss.
   * @param unreadVolumes the number of volumes that are empty or were declared lost.
   */
  expireByTtl(range: RangeTrace, hasTtls: boolean, unreadVolumes: number): void {
    const { segments = [], topic } = this.#draft.state.ranges.get(range.key) ?? {};
    if (topic?.isHeld !== false) return;
    for (const { seq, seal, replicas } of [...segments]) {
      const segment = segmentTraceOf(range, Number(seq));
      // An inferred replica set is a guess. With one replica per segment, any lost volume may have had the only copy.
      const mayBeElsewhere =
        !this.#registeredAt.has(segment) && isMajority(unreadVolumes, replicas.length);
      const isGone =
        !hasDirectory(segment) && this.#copies.haveVolumes(replicas) && !mayBeElsewhere;
      if (!seal || !isGone || !this.#isLossAfterSeal(segment) || !this.#isFollowed(segment))
        continue;
      const isSealKnown = sealsOf(segment).length > 0;
      if (isSealKnown ? seal.canExpire : hasTtls && seal.length > 0n) this.#deleteEarly(segment);
    }
  }

  /**
   * Registers the segments that a purge reaches. Returns `false` if the purge passes the end of a segment whose
   * seal may be lost, because the server would then have refused it.
   */
  preparePurge(range: RangeTrace, offset: bigint): boolean {
    this.catchUp(range, this.countReached(range, offset));
    const { active } = this.#progressOf(range);
    if (!active || !this.#mayLackSeal(active)) return true;
    const next = provenSuccessorOf(active);
    const emptyEnd = hasDirectory(active) ? this.#listed(active).startOffset : offset;
    return offset <= ((next && startOf(next)) ?? this.#copies.longestEnd(active) ?? emptyEnd);
  }

  /** The number of proven segments that start below an offset, and that the log does not register later. */
  countReached({ proven }: RangeTrace, offset: bigint): number {
    const isReached = (segment: SegmentTrace): boolean => {
      const start = startOf(segment);
      return (start === null || start < offset) && !this.#isRegisteredLater(segment);
    };
    const absent = proven.findIndex((segment, at) => this.#cannotFollow(segment, proven[at - 1]));
    return proven.slice(0, absent < 0 ? undefined : absent).findLastIndex(isReached) + 1;
  }

  /** Whether a segment is not registered, although no entry is lost since its predecessor was sealed. */
  #cannotFollow(segment: SegmentTrace, previous: SegmentTrace | undefined): boolean {
    const sealedAt = previous && this.#sealedAt.get(previous);
    if (sealedAt === undefined || this.#registered.has(segment)) return false;
    return !this.#losses.gaps.some((gap) => sealedAt < gap && gap < this.#draft.index);
  }

  /** Applies a survivor. Returns `false` if the state machine refuses it. */
  apply(command: RaftCommand, segment: SegmentTrace): boolean {
    // The seal that a split or merge needs may have been inserted before the server's own.
    const wasActive = () => !hasSealBefore(segment, command.index) && !this.#mayLackSeal(segment);
    if (isDeletion(command) && wasActive()) return false;
    const isInOrder = command.kind !== 'expire_segment';
    const isAccepted = this.#track(segment, () => this.#draft.apply(command), isInOrder);
    if (isAccepted && command.kind === 'register_segment')
      this.#registeredAt.set(segment, command.index);
    if (isAccepted && isSeal(command)) this.#sealedAt.set(segment, command.index);
    return isAccepted;
  }

  /** Registers the proven segments of a range up to a rank. */
  catchUp(range: RangeTrace, until = range.proven.length): void {
    const progress = this.#progressOf(range);
    for (const segment of range.proven.slice(progress.next, until)) {
      progress.next++;
      if (this.#registered.has(segment)) continue;
      const start = startOf(segment);
      this.#makeRoom(segment, start);
      this.#register(segment, start ?? this.#draft.endOf(range) ?? FIRST_OFFSET);
    }
  }

  /** Registers and seals every segment of a range that is about to be split or merged. */
  retire(range: RangeTrace): void {
    this.catchUp(range);
    const { active } = this.#progressOf(range);
    if (active) this.#seal(active, null);
  }

  /**
   * Inserts lost deletions of a range's oldest segments. A later deletion proves one. At the end of the log, so
   * does the lack of a directory on every replica.
   *
   * @param occasion `early` spares the segments on disk, because a later hold may protect them.
   */
  expire(range: RangeTrace, occasion: 'early' | 'needed' | 'at_end'): void {
    const { segments = [], topic } = this.#draft.state.ranges.get(range.key) ?? {};
    if (topic?.isHeld !== false) return;
    const { newestDeleted } = this.#progressOf(range);
    for (const { seq, seal, replicas } of [...segments].sort(
      (a, b) => Number(a.seq) - Number(b.seq),
    )) {
      const segment = segmentTraceOf(range, Number(seq));
      const isOnDisk = hasDirectory(segment);
      if (isOnDisk && occasion === 'early') return;
      const isGone = occasion === 'at_end' && !isOnDisk && this.#copies.haveVolumes(replicas);
      if (!seal || !this.#isLossAfterSeal(segment) || !(isGone || segment.seq < newestDeleted))
        return;
      this.#insert(segment, newCommand.deleteSegment(segment.id));
    }
  }

  /**
   * Seals a range's last segment if the saved metadata does, or if a copy is fenced. A fenced copy takes
   * no write, so listing the segment as active with n2 and n3 fenced would block its range.
   *
   * No seal can be inferred for batches. Nor for copies that may diverge: the longest may be a leftover,
   * and its size would rule out the live records. The plan repairs such a segment as an active one, and
   * fences its primary if the followers block it.
   */
  sealLast(range: RangeTrace): void {
    const { active } = this.#progressOf(range);
    if (!active) return;
    const canInfer = !this.#listed(active).isBatch && !this.#copies.mayDiverge(active);
    // The server writes the manifests that declare a loss before the fence.
    const isSealed = active.isFenced || this.#copies.declaredSeal(active, []) !== null;
    if (active.saved?.state === 'sealed' || (isSealed && canInfer)) this.#seal(active, null);
  }

  /** Whether entries were lost between the segment's registration and the current position. */
  #mayLackSeal(segment: SegmentTrace): boolean {
    const since = this.#registeredAt.get(segment);
    return this.#losses.gaps.some((gap) => gap < this.#draft.index && (!since || since < gap));
  }

  #isRegisteredLater(segment: SegmentTrace): boolean {
    return Number(commandsOf(segment, 'register_segment').at(-1)?.index) > this.#draft.index;
  }

  #isLossAfterSeal(segment: SegmentTrace): boolean {
    const { gaps, isTailLost } = this.#losses;
    const sealedAt = this.#sealedAt.get(segment);
    // An insertion at the end proves that the tail was lost.
    const provesTail = this.#draft.lastAddition === gaps.at(-1);
    return sealedAt === undefined || isTailLost || provesTail || sealedAt < Number(gaps.at(-2));
  }

  /** Makes the range end at `start`, with no active segment. */
  #makeRoom(segment: SegmentTrace, start: bigint | null): void {
    const [{ range }, draft] = [segment, this.#draft];
    const { active } = this.#progressOf(range);
    if (active) this.#seal(active, start);
    if (start === null) return;
    if ((draft.endOf(range) ?? start) < start) this.expire(range, 'needed');
    const end = draft.endOf(range) ?? start;
    if (end >= start) return;
    // Whole segments are missing. One segment without copies stands for them, so that they are an ordinary loss.
    const listed = [...(draft.state.ranges.get(range.key)?.segments ?? [])];
    const filler = segmentTraceOf(
      range,
      1 + listed.reduce((last, { seq }) => Math.max(last, Number(seq)), 0),
    );
    if (filler.seq >= segment.seq || this.#registered.has(filler))
      throw refuseSegment(segment.name, 'does not continue its range');
    this.#register(filler, end);
    this.#seal(filler, start);
  }

  #register(segment: SegmentTrace, start: bigint): void {
    const { range, id } = segment;
    if (this.#copies.isBatch(segment) || segment.saved?.format === 'batch')
      throw batchRefusal(segment, 'registration');
    const size = this.#progressOf(range).replicas ?? this.#replicas;
    const replicas = this.#copies.replicasOf(segment, size);
    // A repair distrusts a donor whose records are much older than the registration.
    const { time } = this.#draft;
    const openedAt = smaller(time, this.#copies.earliestDonatedOf(segment) ?? time);
    this.#insert(segment, newCommand.registerSegment(range.id, id, replicas, start), openedAt);
  }

  /** Inserts a seal: a later survivor that fits, else the saved one, else the one that manifests declare, else an inferred one. */
  #seal(segment: SegmentTrace, nextStart: bigint | null): void {
    const later = this.#laterSeal(segment);
    if (later) return this.#insertSurviving(segment, later);
    const { startOffset: start, isBatch, replicas } = this.#listed(segment);
    if (isBatch) throw batchRefusal(segment, 'seal');

    const { saved } = segment;
    const fits = ({ end }: SealExtent): boolean => end <= (nextStart ?? end);
    if (saved?.state === 'sealed' && saved.startOffset === start && fits(savedExtentOf(saved)))
      return this.#insertSeal(segment, savedExtentOf(saved), saved.sealedAt ?? this.#draft.time);

    const declared = this.#copies.declaredSeal(segment, replicas);
    const seal = declared && fits(declared) ? declared : this.#inferSeal(segment, nextStart);
    this.#insertSeal(segment, seal, this.#draft.time);
  }

  /** Seals at the successor's start, or else at the end of the longest copy. */
  #inferSeal(segment: SegmentTrace, nextStart: bigint | null): SealExtent {
    const { startOffset: start, replicas } = this.#listed(segment);
    const next = provenSuccessorOf(segment);
    const limit = nextStart ?? (next ? startOf(next) : null);
    const longest = larger(start, this.#copies.longestEnd(segment, replicas) ?? start);
    const isBeforeHole = hasDirectory(segment) && next && next.seq > segment.seq + 1;
    const end = limit === null ? longest : isBeforeHole ? smaller(longest, limit) : limit;
    if (end < start) throw refuseSegment(segment.name, 'starts after its successor');

    const recordsEnd = acceptedBefore(end, start) ?? end;
    const bytes = this.#copies.sizeOf(segment, start, recordsEnd, replicas);
    const histories = this.#copies.tiedAt(segment, recordsEnd, replicas);
    if (histories.length > 0) this.ties.set(segment, { segment: segment.name, histories });
    return { end, bytes, lost: lostAfter(recordsEnd, end) };
  }

  #insertSeal(segment: SegmentTrace, { end, bytes, lost = [] }: SealExtent, at: bigint): void {
    const { id } = segment;
    const { startOffset, replicas } = this.#listed(segment);
    const length = end - startOffset;
    if (lost.length === 0)
      return this.#insert(segment, newCommand.sealSegment(id, length, bytes, at));

    if (isOperatorSeal(lost)) {
      const accepted = recordsEndOf({ end, lost });
      const seal = { replicas: replicas.map(replicaOf), accepted, next: end, byteSize: bytes };
      return this.#insert(segment, newCommand.sealBlockedSegment(id, seal, at));
    }
    const storedBytes = this.#copies.declaredSeal(segment, replicas)?.storedBytes ?? bytes;
    const seal = { length, byteSize: bytes, storedBytes, lost };
    this.#insertOn(this.#singleReplica(segment), segment, newCommand.sealWithLosses(id, seal, at));
  }

  #insertSurviving(segment: SegmentTrace, seal: SealCommand): void {
    this.#insertOn(this.#replicasFor(segment, seal), segment, { name: seal.name, args: seal.args });
  }

  /** The replica set that the server requires for this seal; `null` if the listed one will do. */
  #replicasFor(segment: SegmentTrace, seal: SealCommand): Term | null {
    if (seal.kind === 'seal_segment')
      return seal.lost.length > 0 ? this.#singleReplica(segment) : null;
    const listed = this.#listed(segment).replicas.map(replicaOf);
    return keyOf(listed) === keyOf(seal.expected) ? null : (seal.expected ?? null);
  }

  /** Only a segment with one replica can declare a loss. Returns `null` if it is listed with one. */
  #singleReplica(segment: SegmentTrace): Term | null {
    const { replicas } = this.#listed(segment);
    if (replicas.length === 1) return null;
    const [first = replicaOf(itemAt(replicas, 0))] = this.#copies.holdingReplicas(
      segment,
      replicas,
    );
    return [first];
  }

  /** Inserts a seal that needs other replicas. The copies that healing has made since then stay listed. */
  #insertOn(replicas: Term | null, segment: SegmentTrace, seal: RawCommand): void {
    if (replicas === null) return this.#insert(segment, seal);
    this.#insert(segment, newCommand.setReplicas(segment.id, replicas));
    this.#insert(segment, seal);

    const listed = this.#listed(segment).replicas;
    const holders = this.#copies.holdingReplicas(segment, listed);
    if (holders.length > listed.length)
      this.#insert(segment, newCommand.setReplicas(segment.id, holders));
  }

  #laterSeal(segment: SegmentTrace): SealCommand | undefined {
    return sealsOf(segment).find(
      (seal) => seal.index > this.#draft.index && this.#sealFits(segment, seal),
    );
  }

  /** Whether the directories agree with a surviving seal. If not, it was refused or never committed. */
  #sealFits(segment: SegmentTrace, seal: SealCommand): boolean {
    const { startOffset, replicas } = this.#listed(segment);
    const extent = sealedExtentOf(seal, startOffset);
    if (!extent || !this.#copies.sizeFits(segment, extent)) return false;
    const { end } = extent;
    const next = provenSuccessorOf(segment);
    const nextStart = next ? startOf(next) : null;
    if (next && nextStart !== null)
      return end === nextStart || (end < nextStart && next.seq > segment.seq + 1);
    return (
      seal.index <= this.#losses.lastSure ||
      !isMajority(this.#copies.countLonger(segment, recordsEndOf(extent)), replicas.length)
    );
  }

  #listed(segment: SegmentTrace) {
    const state = this.#draft.listed(segment);
    if (!state) throw new RangeError(`${segment.name} is not listed`);
    return state;
  }

  #insert(segment: SegmentTrace, command: RawCommand, time?: bigint): void {
    const insert = () => this.#draft.insert(segment.range.topic.name, segment.name, command, time);
    if (!this.#track(segment, insert))
      throw refuseSegment(
        segment.name,
        `needs a ${command.name} command that contradicts the surviving log`,
      );
  }

  /**
   * Runs a command on a segment, and returns whether it had any effect.
   *
   * @param isInOrder a deletion shows that all older segments were deleted.
   */
  #track(segment: SegmentTrace, run: () => void, isInOrder = true): boolean {
    const [draft, progress] = [this.#draft, this.#progressOf(segment.range)];
    const before = draft.listed(segment);
    const replicas = before?.replicas;
    run();
    const after = draft.listed(segment);
    if (after === before && after?.replicas === replicas) return false;
    if (!after) {
      this.deleted.add(segment);
      this.ties.delete(segment);
      if (isInOrder) progress.newestDeleted = Math.max(progress.newestDeleted, segment.seq);
      return true;
    }
    this.#registered.add(segment);
    this.#replicas = progress.replicas = after.replicas.length;
    if (!after.seal) progress.active = segment;
    else if (progress.active === segment) progress.active = null;
    return true;
  }

  #progressOf(range: RangeTrace): RangeProgress {
    const progress = this.#progress.get(range) ?? {
      active: null,
      next: 0,
      newestDeleted: -1,
      replicas: null,
    };
    this.#progress.set(range, progress);
    return progress;
  }
}

function batchRefusal({ name }: SegmentTrace, command: string): Error {
  return refuseSalvage(
    `the ${command} of ${name} is lost. It is not inferred for a segment of batches, ${UNVERIFIABLE_REASON}`,
  );
}
