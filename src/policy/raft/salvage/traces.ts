/* Collects what the surviving commands, the log directories, saved metadata and donors say about each topic, range and segment. */
import { smaller } from '../../../basics/bigints.js';
import type { ListedSegment } from '../../../control-plane/listed-segment.js';
import { isTopicName, parseSegmentName } from '../../../format/layout/names.js';
import { DONOR, type ByNode, type SegmentDirectory } from './evidence.js';
import { NEVER_DELETED, loggedLifetimes, rangeNamedBy, type Lifetimes } from './lifetimes.js';
import { refuseSegment, topicOf } from './refusal.js';
import {
  commandsOf,
  deletionsOf,
  hasSealBefore,
  isProven,
  rangeTraceOf,
  rankSegments,
  registrationsOf,
  segmentTraceOf,
  type Lifetime,
  type RangeTrace,
  type SegmentTrace,
  type TopicTrace,
} from './segment-trace.js';
import {
  isRangeCommand,
  isSegmentCommand,
  seqOf,
  type RaftCommand,
  type SegmentCommand,
  type SurvivorOf,
} from './survivors.js';

export class Traces {
  readonly topics = new Map<string, TopicTrace>();
  /** The segment of each segment command that counts as evidence. */
  readonly segments = new Map<RaftCommand, SegmentTrace>();
  /** The segments that have a directory on a node. */
  readonly stored = new Map<string, SegmentTrace>();
  /** The segments that only a donor has, and that no node's segment continues. */
  readonly unusedDonations: SegmentDirectory[] = [];
  /** The directories of deleted topics, by name. No other field has them. */
  readonly ofDeletedTopics = new Map<string, TopicTrace>();
  readonly lifetimes: Lifetimes;
  readonly #sources: ConstructorParameters<typeof Traces>;
  readonly #superseded = new Set<RaftCommand>();

  /** @throws RefusedError `ERAFT` if a directory may belong to a deleted topic. */
  constructor(
    commands: readonly RaftCommand[],
    listings: ByNode<SegmentDirectory>,
    saved: readonly ListedSegment[] = [],
    lifetimes = loggedLifetimes(commands, namesOnNodes(listings)),
  ) {
    this.#sources = [commands, listings, saved];
    this.lifetimes = lifetimes;

    for (const [name, { floor }] of lifetimes) if (name !== null && floor > 0) this.topic(name);
    for (const command of commands) {
      if (this.isCurrent(command)) this.#addCommand(command);
    }

    for (const [node, copies] of listings) {
      if (node === DONOR) continue;
      for (const copy of copies) this.#addCopy(node, copy);
    }
    for (const entry of saved) {
      const isCurrent = !this.#reusesNames(entry.topic) && !this.#deletedTopicOf(entry.name);
      if (isCurrent) this.segmentNamed(entry.name).saved = entry;
    }
    // Donors come last, because they only fill in what the other sources lack.
    this.#addDonations(listings.get(DONOR) ?? []);

    for (const range of this.ranges()) rankSegments(range);
    this.#refuseDeletedTopics();
  }

  /**
   * The same evidence, without any later correction.
   *
   * @param emptied topics whose ranges and segments are given up.
   * @param leftovers segments whose directories do not count.
   * @param lifetimes with the deletions that the log has lost.
   */
  uncorrected(
    emptied: ReadonlySet<string | null> = new Set(),
    leftovers: ReadonlySet<string> = new Set(),
    lifetimes = this.lifetimes,
  ): Traces {
    const [commands, listings, saved = []] = this.#sources;
    const isKept = ({ segment }: SegmentDirectory): boolean =>
      !leftovers.has(segment) && !emptied.has(topicOf({ segment }));
    return new Traces(
      commands.filter((command) => !isGivenUp(command, emptied)),
      new Map([...listings].map(([node, copies]) => [node, copies.filter(isKept)])),
      saved.filter(({ topic }) => !emptied.has(topic)),
      lifetimes,
    );
  }

  /** A command says nothing about today's segments if its topic was deleted later, or its range began again. */
  isCurrent(command: RaftCommand): boolean {
    const { deletedAt, floor } = this.#lifetimeOf(command.topic);
    const isOfLiveTopic = command.index > deletedAt && (rangeNamedBy(command) ?? floor) >= floor;
    return isOfLiveTopic && !this.#superseded.has(command);
  }

  #lifetimeOf(topic: string | null): Lifetime {
    return this.lifetimes.get(topic) ?? NEVER_DELETED;
  }

  /** After the `delete_topic` of an earlier release, a topic of the same name starts at range 0 again. */
  #reusesNames(topic: string): boolean {
    const { deletedAt, floor } = this.#lifetimeOf(topic);
    return deletedAt > 0 && floor === 0;
  }

  /** `null` unless the segment's range is below the floor of its name. */
  #deletedTopicOf(segment: string): TopicTrace | null {
    const id = parseSegmentName(segment);
    return id && id.range < this.#lifetimeOf(id.topic).floor ? this.topic(id.topic) : null;
  }

  /** Assigns the range's commands before `index` to segments that have expired, although their names are in use again. */
  restart(range: RangeTrace, index: number): void {
    for (const segment of range.segments.values()) {
      const isEarlier = (command: { readonly index: number }): boolean => command.index < index;
      if (deletionsOf(segment).some(isEarlier))
        segment.earlierStart = registrationsOf(segment).findLast(isEarlier)?.start ?? 'unknown';
      this.omit(segment, isEarlier);
    }
    range.restartedAt = index;
    rankSegments(range);
  }

  /** Removes some of a segment's commands from the evidence. */
  omit(segment: SegmentTrace, isOmitted: (command: RaftCommand) => boolean): void {
    for (const command of segment.commands) if (isOmitted(command)) this.#superseded.add(command);
    segment.commands = segment.commands.filter((command) => !this.#superseded.has(command));
  }

  ranges(): RangeTrace[] {
    return [...this.topics.values()].flatMap(({ ranges }) => [...ranges.values()]);
  }

  topic(name: string): TopicTrace {
    const topic = this.topics.get(name) ?? {
      name,
      lifetime: this.#lifetimeOf(name),
      ranges: new Map(),
      changes: [],
      createdBits: null,
      createdAt: null,
      holds: [],
    };
    this.topics.set(name, topic);
    return topic;
  }

  /** @throws RefusedError `ERAFT` if the name is not that of a segment. */
  segmentNamed(name: string): SegmentTrace {
    const id = parseSegmentName(name);
    if (!id || ![id.range, id.segment].every((seq) => seq <= Number.MAX_SAFE_INTEGER))
      throw refuseSegment(name, 'is not the name of a segment');
    return segmentTraceOf(rangeTraceOf(this.topic(id.topic), Number(id.range)), Number(id.segment));
  }

  #addCommand(command: RaftCommand): void {
    if (command.topic === null) return;
    const topic = this.topic(command.topic);

    if (isSegmentCommand(command)) this.#addSegmentCommand(topic, command);
    else if (isRangeCommand(command)) topic.changes.push(command);
    else if (command.kind === 'set_topic_hold') topic.holds.push(command);
    else if (command.kind === 'create_topic' && isTopicName(topic.name)) {
      topic.createdBits ??= command.keyBits;
      if (topic.createdBits !== null) topic.createdAt ??= command.index;
    }
  }

  #addSegmentCommand(topic: TopicTrace, command: SegmentCommand): void {
    const rangeSeq = rangeNamedBy(command);
    const seq = seqOf(command.id);
    if (rangeSeq === null || seq === null) return;

    const segment = segmentTraceOf(rangeTraceOf(topic, rangeSeq), seq);
    if (command.kind === 'register_segment' && beginsAgain(segment, command))
      this.restart(segment.range, command.index);
    segment.commands.push(command);
    this.segments.set(command, segment);
  }

  #addCopy(node: string, { segment: name, start, isFenced }: SegmentDirectory): void {
    const deletedTopic = this.#deletedTopicOf(name);
    if (deletedTopic) {
      this.ofDeletedTopics.set(name, deletedTopic);
      return;
    }

    const segment = this.segmentNamed(name);
    if (start !== null) segment.diskStart = smaller(segment.diskStart ?? start, start);
    segment.holders.push(node);
    if (isFenced) segment.isFenced = true;
    this.stored.set(name, segment);
  }

  #addDonations(copies: readonly SegmentDirectory[]): void {
    const donated = copies
      .filter(({ segment }) => parseSegmentName(segment) && !this.#deletedTopicOf(segment))
      .map((copy) => ({ copy, segment: this.segmentNamed(copy.segment) }))
      .filter(({ segment }) => segment.diskStart === null && deletionsOf(segment).length === 0);

    // Newest first, so that each accepted segment lets its predecessor join.
    for (const { copy, segment } of donated.sort((a, b) => b.segment.seq - a.segment.seq)) {
      const fitsLog = registrationsOf(segment).every(({ start }) => start === copy.start);
      if (fitsLog && joinsRange(segment)) segment.diskStart = copy.start;
      else this.unusedDonations.push(copy);
    }
  }

  /** If a later topic reuses the names of a deleted one, only a later registration shows that a directory is live. */
  #refuseDeletedTopics(): void {
    for (const segment of this.stored.values()) {
      const isRegistered = commandsOf(segment, 'register_segment').length > 0;
      if (this.#reusesNames(segment.range.topic.name) && !isRegistered)
        throw refuseSegment(segment.name, 'may belong to a deleted topic');
    }
  }
}

function namesOnNodes(listings: ByNode<SegmentDirectory>): Set<string> {
  const copies = [...listings].flatMap(([node, own]) => (node === DONOR ? [] : own));
  return new Set(copies.map(({ segment }) => segment));
}

/** Whether a command is dropped with the ranges and segments of an emptied topic. The topic keeps its creation and its settings. */
export function isGivenUp(command: RaftCommand, emptied: ReadonlySet<string | null>): boolean {
  if (!emptied.has(command.topic)) return false;
  return (
    isSegmentCommand(command) || isRangeCommand(command) || command.kind === 'set_range_starts'
  );
}

/**
 * Whether a registration reuses the name of an expired segment. A range that has expired completely uses its segment
 * numbers again. A registration after a refused deletion is a mere retry, because the segment is still active.
 */
function beginsAgain(
  segment: SegmentTrace,
  { startOffset }: SurvivorOf<'register_segment'>,
): boolean {
  const next = segment.range.segments.get(segment.seq + 1);
  const deletion = deletionsOf(segment).at(-1);

  // Retention deletes in order, so the expiry of the next segment proves a lost deletion of this one.
  if (!deletion) return next !== undefined && hasExpired(next);

  const hasSuccessor = next !== undefined && isProven(next);
  const startsLower =
    startOffset !== null && registrationsOf(segment).some(({ start }) => start > startOffset);
  return hasSuccessor || hasSealBefore(segment, deletion.index) || startsLower;
}

/** Whether the log seals the segment, and then deletes it in order. A TTL can delete it before older ones. */
function hasExpired(segment: SegmentTrace): boolean {
  return deletionsOf(segment).some(
    ({ kind, index }) => kind === 'delete_segment' && hasSealBefore(segment, index),
  );
}

/** A backup also has segments that have expired since. A donor's segment counts only if it directly precedes those that remain. */
function joinsRange(segment: SegmentTrace): boolean {
  const stored = [...segment.range.segments.values()].filter(({ diskStart }) => diskStart !== null);
  if (stored.length === 0) return isProven(segment);
  return stored.some(({ seq }) => seq <= segment.seq + 1);
}
