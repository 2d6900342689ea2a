/*
 * Salvages the log of the metadata group. The surviving commands stay in order. A command is inserted only if
 * later commands or the log directories prove that it was lost. See docs/internals/raft-salvage.md.
 */
import { itemAt } from '../../basics/lists.js';
import { elementsOf, pairsOf, textOf, unsignedOf } from '../../format/raft/term-access.js';
import { Copies } from './copies.js';
import { Draft, type Insertion } from './draft.js';
import type { ByNode, CopyEvidence } from './evidence.js';
import { findRangeHistory, type RangeChange, type RangeHistory } from './range-history.js';
import { refuseSalvage, refuseSegment } from './refusal.js';
import { SegmentInference, type Losses, type Verdict } from './segments.js';
import {
  RANGE_COMMANDS,
  seqOf,
  type Command,
  type CommitShape,
  type PositionShape,
} from './survivors.js';
import {
  commandsOf,
  firstUseOf,
  hasSealBefore,
  keyBitsOf,
  mayHaveUnprovenHead,
  rangeOf,
  type RangeTrace,
  type SegmentTrace,
  type TopicTrace,
  type Traces,
} from './traces.js';

export interface SalvageInputs extends Losses {
  readonly commands: readonly Command[];
  readonly traces: Traces;
  readonly evidence: ByNode<CopyEvidence>;
  /** From each index on, the group has at least this machine version. Ascending. */
  readonly versions: readonly { readonly index: number; readonly version: number }[];
  /** The time of the insertions at the end, in epoch milliseconds. */
  readonly now: bigint;
}

export interface MetadataEdits {
  readonly insertions: readonly Insertion[];
  /** Survivors that the server may have accepted, but that contradict the directories. */
  readonly omitted: readonly Command[];
  /** Survivors without any effect. They are left out too, so that every release replays the log alike. */
  readonly refused: readonly Command[];
  /** Commits whose positions depend on a lost split, merge or segment. */
  readonly ambiguousCommits: ReadonlySet<CommitShape>;
}

/** @throws RefusedError `ERAFT` if the result would be a guess, or would leave a directory unlisted. */
export function salvageMetadata(inputs: SalvageInputs): MetadataEdits {
  return new MetadataSalvage(inputs).run();
}

interface TopicPlan extends Pick<RangeHistory, 'isUnambiguous'> {
  /** The changes that have yet to be made, in order. */
  readonly pending: RangeChange[];
}

class MetadataSalvage {
  readonly #inputs: SalvageInputs;
  readonly #draft: Draft;
  readonly #copies: Copies;
  readonly #segments: SegmentInference;
  readonly #plans = new Map<TopicTrace, TopicPlan>();
  readonly #ambiguousCommits = new Set<CommitShape>();
  readonly #firstGap: number;
  /** The keys of the ranges that existed before the first gap. */
  #certainRanges: ReadonlySet<string> | null = null;

  constructor(inputs: SalvageInputs) {
    this.#inputs = inputs;
    this.#firstGap = itemAt(inputs.gaps, 0);
    this.#draft = new Draft(inputs.now);
    this.#copies = new Copies(inputs.evidence);
    this.#segments = new SegmentInference(this.#draft, this.#copies, inputs);
    for (const topic of inputs.traces.topics.values()) this.#plans.set(topic, this.#planOf(topic));
  }

  run(): MetadataEdits {
    const { commands, gaps, now } = this.#inputs;
    const left: Record<Exclude<Verdict, 'keep'>, Command[]> = { omit: [], refused: [] };
    for (const command of commands) {
      this.#moveTo(command.index, command.time ?? now);
      const verdict = this.#process(command);
      if (verdict !== 'keep') left[verdict].push(command);
    }
    this.#moveTo(itemAt(gaps, gaps.length - 1), now);
    this.#finish();
    const { insertions } = this.#draft;
    return {
      insertions,
      omitted: left.omit,
      refused: left.refused,
      ambiguousCommits: this.#ambiguousCommits,
    };
  }

  #moveTo(index: number, time: bigint): void {
    const draft = this.#draft;
    if (index > this.#firstGap) this.#certainRanges ??= new Set(draft.state.ranges.keys());
    draft.version =
      this.#inputs.versions.findLast((one) => one.index <= index)?.version ?? draft.version;
    draft.index = index;
    draft.time = time;
  }

  #planOf(topic: TopicTrace): TopicPlan {
    const used = [...topic.ranges.values()].filter(({ proven }) => proven.length > 0);
    const ranges = used.map((range) => {
      const writes = range.proven.flatMap((one) => commandsOf(one, 'register_segment').slice(0, 1));
      const lastWrite = writes.reduce((last, { index }) => Math.max(last, index), 0);
      return [
        range.seq,
        { firstUse: firstUseOf(range), lastWrite, keys: this.#copies.keysOf(range) },
      ] as const;
    });
    const changes = topic.changes.flatMap((command) => {
      const { index, args } = command;
      const parents = args.flatMap((id) =>
        textOf(elementsOf(id)[0]) === topic.name ? (seqOf(id) ?? []) : [],
      );
      const unsealed = parents
        .flatMap((seq) => topic.ranges.get(seq)?.proven.at(-1) ?? [])
        .filter((last) => !hasSealBefore(last, index));
      const isRefused =
        parents.length < args.length || unsealed.some((last) => this.#prevents(last, command));
      const isDoubtful =
        unsealed.length > 0 ||
        parents.some((seq) => mayHaveUnprovenHead(rangeOf(topic, seq), index));
      return isRefused ? [] : { index, parents, isDoubtful };
    });
    const { gaps } = this.#inputs;
    const history = findRangeHistory({
      keyBits: keyBitsOf(topic),
      gaps,
      changes,
      ranges: new Map(ranges),
    });
    if (!history)
      throw refuseSalvage(
        `no history of splits and merges was found that fits the keys of topic ${topic.name}`,
      );
    return { ...history, pending: [...history.changes] };
  }

  /** Whether a range's last segment, for which no earlier seal survives, made the server refuse to retire the range. */
  #prevents(last: SegmentTrace, { index, time }: Command): boolean {
    const { gaps, versions } = this.#inputs;
    // Release 0.7.8 retires a range that has an active segment.
    if (versions.length === 0) return false;
    const [[registration], earliest] = [
      commandsOf(last, 'register_segment'),
      this.#copies.earliestOf(last),
    ];
    if (time !== null && earliest !== null && earliest > time) return true;
    // A registration that is newer than the first record may repeat a lost one.
    const mayRepeat = earliest !== null && earliest < (registration?.time ?? earliest);
    const since = registration && !mayRepeat ? registration.index : 0;
    return !gaps.some((gap) => since < gap && gap < index);
  }

  #pendingOf(topic: TopicTrace): RangeChange[] {
    return this.#plans.get(topic)?.pending ?? [];
  }

  /** Inserts what a survivor needs, and applies it unless it must be left out. */
  #process(command: Command): Verdict {
    const { traces, lastSure } = this.#inputs;
    const { name, index } = command;
    const topic =
      traces.isCurrent(command) && command.topic !== null && traces.topics.get(command.topic);
    const isDoubtful = index > Math.min(this.#firstGap, lastSure);
    const segment = topic ? traces.segments.get(command) : undefined;
    if (segment) {
      if (isDoubtful && segment.rank !== null) this.#reach(segment.range, true);
      const verdict = isDoubtful ? this.#segments.prepare(command, segment) : 'keep';
      if (verdict !== 'keep') return verdict;
      if (!this.#segments.apply(command, segment)) return 'refused';
      // Deleting a segment implies that all older ones were deleted. Insert their deletions now,
      // because a later hold would reject them.
      const precedesHold = index < segment.range.topic.lastHold;
      if (isDoubtful && precedesHold && name === 'delete_segment')
        this.#segments.expire(segment.range, 'early');
      return 'keep';
    }
    if (topic && RANGE_COMMANDS.includes(name)) {
      if (!this.#prepareChange(topic, index)) return 'refused';
    } else if (topic && isDoubtful && name === 'set_range_starts') {
      if (!this.#preparePurge(command, topic)) return 'omit';
    } else if (topic && isDoubtful && name !== 'create_topic') this.#prepareOther(command, topic);
    this.#draft.apply(command);
    return 'keep';
  }

  #prepareChange(topic: TopicTrace, index: number): boolean {
    const pending = this.#pendingOf(topic);
    if (!pending.some((change) => change.index === index && !change.isLost)) return false;
    this.#create(topic, true);
    while (pending[0]?.isLost) this.#insertChange(topic);
    this.#retireParents(topic);
    return true;
  }

  #preparePurge({ args }: Command, topic: TopicTrace): boolean {
    this.#create(topic, false);
    return (pairsOf(args[1]) ?? []).every(([id, term]) => {
      const [seq, offset] = [seqOf(id), unsignedOf(term)];
      const range = seq === null ? null : rangeOf(topic, seq);
      if (!range || offset === null) return true;
      const isNeeded = this.#segments.countReached(range, offset) > 0;
      return !this.#reach(range, isNeeded) || this.#segments.preparePurge(range, offset);
    });
  }

  #prepareOther({ name, commit }: Command, topic: TopicTrace): void {
    // A later creation may be a refused duplicate, and the topic would then lose its hold.
    this.#create(topic, name === 'set_topic_hold');
    if (!commit) return;
    for (const position of commit.positions) {
      const range = rangeOf(topic, position.range);
      this.#reach(range, false);
      if (this.#maySkip(position, range)) this.#ambiguousCommits.add(commit);
    }
  }

  /** Whether a consumer at this position could skip records of the salvaged range. */
  #maySkip({ source, hasRead }: PositionShape, { topic, seq, key, proven }: RangeTrace): boolean {
    if (source === null) return false;
    const listed = this.#draft.state.ranges.get(key);
    // A range without segments starts again at offset 0, so the consumer would skip its new records.
    const isEmpty = proven.length === 0 && !listed?.segments.size;
    if (hasRead && isEmpty && (!listed || source >= listed.parents.length)) return true;
    const isCertain = seq === 0 || this.#certainRanges?.has(key) === true;
    return !isCertain && !this.#plans.get(topic)?.isUnambiguous(seq, source);
  }

  /**
   * Creates a missing topic that has segments, or a later creation.
   *
   * @param isNeeded `false` for a command that may simply precede a surviving creation, such as a commit.
   */
  #create(topic: TopicTrace, isNeeded: boolean): void {
    const { name, ranges, createdBits } = topic;
    if (this.#draft.state.topics.has(name) || (!isNeeded && createdBits !== null)) return;
    if (createdBits !== null || [...ranges.values()].some(({ proven }) => proven.length > 0))
      this.#draft.insert(name, name, 'create_topic', [{ text: name }, BigInt(keyBitsOf(topic))]);
  }

  /** Inserts the lost splits and merges that lead to a range. Returns whether it then exists. */
  #reach(range: RangeTrace, isNeeded: boolean): boolean {
    const [draft, { topic }] = [this.#draft, range];
    this.#create(topic, isNeeded);
    const isDue = ([next]: readonly RangeChange[]): boolean =>
      next?.isLost === true && next.index <= draft.index;
    while (!draft.has(range) && draft.state.topics.has(topic.name) && isDue(this.#pendingOf(topic)))
      this.#insertChange(topic);
    return draft.has(range);
  }

  /** Takes the next change of the plan, and returns its parents. */
  #retireParents(topic: TopicTrace): RangeTrace[] {
    const change = this.#pendingOf(topic).shift();
    if (!change) return [];
    const parents = change.parents.map((seq) => rangeOf(topic, seq));
    for (const range of parents) this.#segments.retire(range, change.isLost);
    return parents;
  }

  #insertChange(topic: TopicTrace): void {
    const parents = this.#retireParents(topic);
    this.#draft.insert(
      topic.name,
      parents.map(({ seq }) => `${topic.name}-r${seq}`).join(' and '),
      parents.length === 1 ? 'split_range' : 'merge_ranges',
      parents.map(({ id }) => id),
    );
  }

  /** Appends what only the directories show, and then checks each of them. */
  #finish(): void {
    const [{ traces }, segments, copies] = [this.#inputs, this.#segments, this.#copies];
    for (const topic of this.#plans.keys()) {
      this.#create(topic, true);
      while (this.#pendingOf(topic).length > 0) this.#insertChange(topic);
    }
    const ranges = traces.ranges().filter(({ proven }) => proven.length > 0);
    for (const range of ranges) segments.catchUp(range);
    for (const range of ranges) segments.expire(range, 'at_end');
    for (const segment of traces.stored.values()) {
      const [listed, deletedAt] = [this.#draft.listed(segment), segments.deleted.get(segment)];
      if (!listed) {
        if (deletedAt === undefined) throw refuseSegment(segment.name, 'cannot be listed');
        if (copies.isNewerThan(segment, deletedAt))
          throw refuseSegment(segment.name, 'has records that are newer than its deletion');
        continue;
      }
      const { startOffset, seal, replicas } = listed;
      const end = seal ? startOffset + seal.length : (copies.longestEnd(segment) ?? startOffset);
      if (seal && !copies.sizeFits(segment, { end, bytes: seal.byteSize }))
        throw refuseSegment(segment.name, 'has another size than its seal');
      segments.coverCopies(segment, replicas, end);
    }
  }
}
