/* Collects what the surviving commands, the log directories, saved metadata and donors say about each topic, range and segment. */
import { smaller } from '../../../basics/bigints.js';
import { endOffset, type ListedSegment } from '../../../control-plane/listed-segment.js';
import { isTopicName, parseSegmentName, segmentName } from '../../../format/layout/names.js';
import { elementsOf, keyOf, unsignedOf } from '../../../format/raft/term-access.js';
import type { Term } from '../../../format/raft/term.js';
import {
  DONOR,
  type ByNode,
  type CopyQuery,
  type Extent,
  type SegmentDirectory,
} from './evidence.js';
import { refuseSegment, topicOf } from './refusal.js';
import {
  RANGE_COMMANDS,
  SEGMENT_COMMANDS,
  segmentIdOf,
  seqOf,
  type RaftCommand,
} from './survivors.js';

/** The server's default, for a topic whose creation is lost. */
const DEFAULT_KEY_BITS = 8;

/** The range is registered from its directories alone. */
export const NEVER = Infinity;

export interface TopicTrace {
  readonly name: string;
  readonly ranges: Map<number, RangeTrace>;
  /** The surviving splits and merges. */
  readonly changes: RaftCommand[];
  /** `null` if no valid creation survives. */
  createdBits: number | null;
  /** The surviving commands that set or release a hold. */
  readonly holds: RaftCommand[];
}

export interface RangeTrace {
  readonly topic: TopicTrace;
  readonly seq: number;
  readonly id: Term;
  readonly key: string;
  readonly segments: Map<number, SegmentTrace>;
  /**
   * The segments that have a directory or a saved entry, or that a command other than a registration names,
   * in order. A registration alone proves nothing, because it may have lost a race.
   */
  proven: readonly SegmentTrace[];
  /** The index from which its segment commands describe the files: 0, that of its last restart at segment 0, or `NEVER`. */
  restartedAt: number;
}

export interface SegmentTrace {
  readonly range: RangeTrace;
  readonly seq: number;
  readonly name: string;
  readonly id: Term;
  readonly key: string;
  /** In order. */
  commands: RaftCommand[];
  /** The first offset on disk; `null` if no node or donor has a log file. */
  diskStart: bigint | null;
  /** The nodes that have a directory. */
  readonly holders: string[];
  /** Some node's directory has a fence. */
  isFenced: boolean;
  /** The entry in the saved metadata. */
  saved: ListedSegment | null;
  /** The first offset of an earlier, deleted segment of this name. */
  earlierStart: bigint | 'unknown' | null;
  /** The directory is left over from expired segments, and cannot be joined to its range. */
  isStray: boolean;
  /** The nodes whose copy continues a history that the operator has rejected. */
  rejectedOn?: readonly string[];
  /** Its deletion is omitted, because the files do not confirm it. */
  isSpared: boolean;
  /** The position in `range.proven`; `null` if the segment is not proven. */
  rank: number | null;
}

export const keyBitsOf = ({ createdBits }: TopicTrace): number => createdBits ?? DEFAULT_KEY_BITS;

export function commandsOf({ commands }: SegmentTrace, name: string): RaftCommand[] {
  return commands.filter((command) => command.name === name);
}

export function isHeldAt({ topic }: RangeTrace, index: number): boolean {
  const hold = topic.holds.findLast((one) => one.index < index);
  return hold !== undefined && hold.args[1] !== 'nil';
}

/** Omits the deletions that a surviving hold refuses. */
export function deletionsOf(segment: SegmentTrace): RaftCommand[] {
  return commandsOf(segment, 'delete_segment').filter((one) => !isHeldAt(segment.range, one.index));
}

export function hasGapBetween(gaps: readonly number[], after: number, before: number): boolean {
  return gaps.some((gap) => after < gap && gap < before);
}

export function hasSealBefore(segment: SegmentTrace, index: number): boolean {
  return commandsOf(segment, 'seal_segment').some((seal) => seal.index < index);
}

/** Whether the log deletes the segment, or registers its name again after the seal. */
export function mayBeReused(segment: SegmentTrace): boolean {
  return (
    segment.isSpared ||
    commandsOf(segment, 'register_segment').some(({ index }) => hasSealBefore(segment, index))
  );
}

export function provenSuccessorOf({ range, rank }: SegmentTrace): SegmentTrace | undefined {
  return rank === null ? undefined : range.proven[rank + 1];
}

export function rangeTraceOf(topic: TopicTrace, seq: number): RangeTrace {
  const existing = topic.ranges.get(seq);
  if (existing) return existing;
  const id = { tuple: [{ text: topic.name }, BigInt(seq)] };
  const range = { topic, seq, id, key: keyOf(id), segments: new Map(), proven: [], restartedAt: 0 };
  topic.ranges.set(seq, range);
  return range;
}

export function segmentTraceOf(range: RangeTrace, seq: number): SegmentTrace {
  const existing = range.segments.get(seq);
  if (existing) return existing;
  const id = { tuple: [range.id, BigInt(seq)] };
  const name = segmentName({
    topic: range.topic.name,
    range: BigInt(range.seq),
    segment: BigInt(seq),
  });
  const segment = {
    range,
    seq,
    name,
    id,
    key: keyOf(id),
    commands: [],
    diskStart: null,
    holders: [],
    isFenced: false,
    saved: null,
    earlierStart: null,
    isStray: false,
    isSpared: false,
    rank: null,
  };
  range.segments.set(seq, segment);
  return segment;
}

export class Traces {
  readonly topics = new Map<string, TopicTrace>();
  /** The segment of each segment command that counts as evidence. */
  readonly segments = new Map<RaftCommand, SegmentTrace>();
  /** The segments that have a directory on a node. */
  readonly stored = new Map<string, SegmentTrace>();
  /** The segments that only a donor has, and that no node's segment continues. */
  readonly unusedDonations: SegmentDirectory[] = [];
  /** By topic, the index of its last deletion. */
  readonly #deletions = new Map<string | null, number>();
  readonly #sources: ConstructorParameters<typeof Traces>;
  readonly #superseded = new Set<RaftCommand>();

  /** @throws RefusedError `ERAFT` if a directory may belong to a deleted topic. */
  constructor(
    commands: readonly RaftCommand[],
    listings: ByNode<SegmentDirectory>,
    saved: readonly ListedSegment[] = [],
  ) {
    this.#sources = [commands, listings, saved];
    for (const { name, topic, index } of commands)
      if (name === 'delete_topic') this.#deletions.set(topic, index);
    for (const command of commands) if (this.isCurrent(command)) this.#addCommand(command);
    for (const [node, copies] of listings)
      for (const copy of node === DONOR ? [] : copies) this.#addCopy(node, copy);
    for (const entry of saved)
      if (!this.#deletions.has(entry.topic)) this.segmentNamed(entry.name).saved = entry;
    this.#addDonations(listings.get(DONOR) ?? []);
    for (const range of this.ranges()) rankSegments(range);
    for (const segment of this.stored.values())
      if (this.#deletions.has(segment.range.topic.name) && !isRegistered(segment))
        throw refuseSegment(segment.name, 'may belong to a deleted topic');
  }

  /**
   * The same evidence, without any later correction.
   *
   * @param emptied topics whose ranges and segments are given up.
   * @param leftovers segments whose directories do not count.
   */
  uncorrected(
    emptied: ReadonlySet<string | null> = new Set(),
    leftovers: ReadonlySet<string> = new Set(),
  ): Traces {
    const [commands, listings, saved = []] = this.#sources;
    const isKept = ({ segment }: SegmentDirectory): boolean =>
      !leftovers.has(segment) && !emptied.has(topicOf({ segment }));
    return new Traces(
      commands.filter((command) => !isGivenUp(command, emptied)),
      new Map([...listings].map(([node, copies]) => [node, copies.filter(isKept)])),
      saved.filter(({ topic }) => !emptied.has(topic)),
    );
  }

  /** A command says nothing about today's segments if its topic was deleted later, or its range began again. */
  isCurrent(command: RaftCommand): boolean {
    const deletedAt = this.#deletions.get(command.topic);
    return !this.#superseded.has(command) && (deletedAt === undefined || command.index > deletedAt);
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
      ranges: new Map(),
      changes: [],
      createdBits: null,
      holds: [],
    };
    this.topics.set(name, topic);
    return topic;
  }

  #addCommand(command: RaftCommand): void {
    const { name, args, index } = command;
    if (command.topic === null) return;
    const topic = this.topic(command.topic);
    const bits = name === 'create_topic' && isTopicName(topic.name) ? unsignedOf(args[1]) : null;
    if (bits !== null && bits >= 1n && bits <= 32n) topic.createdBits ??= Number(bits);
    if (name === 'set_topic_hold') topic.holds.push(command);
    if (RANGE_COMMANDS.includes(name)) topic.changes.push(command);
    if (!SEGMENT_COMMANDS.includes(name)) return;
    const id = segmentIdOf(command);
    const rangeSeq = seqOf(elementsOf(id)[0]);
    const seq = seqOf(id);
    if (rangeSeq === null || seq === null) return;
    const segment = segmentTraceOf(rangeTraceOf(topic, rangeSeq), seq);
    // A range that has expired completely uses its segment numbers again.
    if (name === 'register_segment' && beginsAgain(segment, command))
      this.restart(segment.range, index);
    segment.commands.push(command);
    this.segments.set(command, segment);
  }

  segmentNamed(name: string): SegmentTrace {
    const id = parseSegmentName(name);
    if (!id || ![id.range, id.segment].every((seq) => seq <= Number.MAX_SAFE_INTEGER))
      throw refuseSegment(name, 'is not the name of a segment');
    return segmentTraceOf(rangeTraceOf(this.topic(id.topic), Number(id.range)), Number(id.segment));
  }

  #addCopy(node: string, { segment: name, start, isFenced }: SegmentDirectory): void {
    const segment = this.segmentNamed(name);
    if (start !== null) segment.diskStart = smaller(segment.diskStart ?? start, start);
    segment.holders.push(node);
    if (isFenced) segment.isFenced = true;
    this.stored.set(name, segment);
  }

  /** A backup also has segments that have expired since. They count only if they directly precede those that remain. */
  #addDonations(copies: readonly SegmentDirectory[]): void {
    const donated = copies
      .filter(({ segment }) => parseSegmentName(segment))
      .map((copy) => ({ copy, segment: this.segmentNamed(copy.segment) }))
      .filter(({ segment }) => segment.diskStart === null && deletionsOf(segment).length === 0);
    for (const { copy, segment } of donated.sort((a, b) => b.segment.seq - a.segment.seq)) {
      const others = [...segment.range.segments.values()].filter(
        ({ diskStart }) => diskStart !== null,
      );
      const isJoined =
        others.length === 0 ? isProven(segment) : others.some(({ seq }) => seq <= segment.seq + 1);
      const fits = registrationsOf(segment).every(({ start }) => start === copy.start);
      if (isJoined && fits) segment.diskStart = copy.start;
      else this.unusedDonations.push(copy);
    }
  }
}

/** An emptied topic keeps its creation and its settings. */
export function isGivenUp(
  { topic, name }: RaftCommand,
  emptied: ReadonlySet<string | null>,
): boolean {
  return (
    emptied.has(topic) &&
    [...SEGMENT_COMMANDS, ...RANGE_COMMANDS, 'set_range_starts'].includes(name)
  );
}

/** Call after any change to the evidence of a range. */
export function rankSegments(range: RangeTrace): void {
  for (const segment of range.segments.values()) segment.rank = null;
  range.proven = [...range.segments.values()].filter(isProven).sort((a, b) => a.seq - b.seq);
  for (const [rank, segment] of range.proven.entries()) segment.rank = rank;
}

export function hasDirectory({ holders, diskStart }: SegmentTrace): boolean {
  return holders.length > 0 || diskStart !== null;
}

/** A registration that follows a deletion is a mere retry if the segment may still be the range's active one. */
function beginsAgain(segment: SegmentTrace, { args }: RaftCommand): boolean {
  const deletion = deletionsOf(segment).at(-1);
  const isExpired = (one: SegmentTrace): boolean =>
    deletionsOf(one).some(({ index }) => hasSealBefore(one, index));
  // Retention deletes in order, so a later deletion proves a lost one.
  if (!deletion) return isExpired(segment.range.segments.get(segment.seq + 1) ?? segment);
  const next = segment.range.segments.get(segment.seq + 1);
  return (
    (next !== undefined && isProven(next)) ||
    hasSealBefore(segment, deletion.index) ||
    registrationsOf(segment).some(({ start }) => start > (unsignedOf(args[3]) ?? start))
  );
}

function isProven(segment: SegmentTrace): boolean {
  return !segment.isStray && (hasDirectory(segment) || segment.saved !== null || isUsed(segment));
}

function isUsed({ commands }: SegmentTrace): boolean {
  return commands.some(({ name }) => name !== 'register_segment');
}

function isRegistered(segment: SegmentTrace): boolean {
  return commandsOf(segment, 'register_segment').length > 0;
}

/** `isEarly`: no seal of the previous segment precedes the registration, so the server may have refused it. */
function registrationsOf(
  segment: SegmentTrace,
): { index: number; start: bigint; isEarly: boolean }[] {
  const previous = segment.range.segments.get(segment.seq - 1);
  return commandsOf(segment, 'register_segment').flatMap(({ index, args }) => {
    const start = unsignedOf(args[3]);
    return start === null
      ? []
      : { index, start, isEarly: previous !== undefined && !hasSealBefore(previous, index) };
  });
}

/** Whether the range's newest registration may have been accepted, although nothing proves its segment. */
export function mayHaveUnprovenHead({ segments }: RangeTrace, before: number): boolean {
  return [...segments.values()].some(
    (segment) =>
      segment.rank === null &&
      registrationsOf(segment).some(({ index, isEarly }) => index < before && !isEarly),
  );
}

/** A proven segment's first offset; `null` if nothing shows it. */
export function startOf(segment: SegmentTrace): bigint | null {
  if (segment.diskStart !== null) return segment.diskStart;
  const registrations = registrationsOf(segment);
  const last = registrations.at(-1);
  if (last && !last.isEarly) return last.start;
  if (segment.saved) return segment.saved.startOffset;
  const [seal] = commandsOf(segment, 'seal_segment');
  const next = provenSuccessorOf(segment);
  // A directory without a log file is that of a segment without records.
  const length = seal ? unsignedOf(seal.args[1]) : hasDirectory(segment) ? 0n : null;
  const end = length !== null && next?.seq === segment.seq + 1 ? startOf(next) : null;
  if (length !== null && end !== null && end >= length) return end - length;
  // An early registration was probably refused if the seal of the previous segment follows it.
  const previous = segment.range.segments.get(segment.seq - 1);
  return last && !(previous && hasSealBefore(previous, Infinity)) ? last.start : null;
}

/** The index of the first surviving command that names a proven segment of the range. */
export function firstUseOf({ proven }: RangeTrace): number {
  return proven.reduce(
    (first, { commands }) => Math.min(first, commands[0]?.index ?? first),
    Infinity,
  );
}

/** The extents that the surviving seals and the saved metadata give a segment on disk. */
function claimedSeals(segment: SegmentTrace): Extent[] {
  const { diskStart, saved } = segment;
  const seals = commandsOf(segment, 'seal_segment').flatMap(
    (seal) => sealedExtentOf(seal, diskStart) ?? [],
  );
  return saved?.state === 'sealed'
    ? [...seals, { end: endOffset(saved), bytes: saved.byteSize }]
    : seals;
}

/** The end and the size that a seal gives a segment; `null` if the seal is malformed or the start is unknown. */
export function sealedExtentOf({ args }: RaftCommand, start: bigint | null): Extent | null {
  const length = unsignedOf(args[1]);
  const bytes = unsignedOf(args[2]);
  return start === null || length === null || bytes === null
    ? null
    : { end: start + length, bytes };
}

/** What to ask about each segment on disk. Keys are needed only for the ranges that may date from after the first gap. */
export function copyQueries(traces: Traces, firstGap: number): Map<string, CopyQuery> {
  const newestCertain = new Map([...traces.topics.values()].map((topic) => [topic, 0]));
  const isNewer = ({ seq, topic }: RangeTrace): boolean => seq > Number(newestCertain.get(topic));
  for (const range of traces.ranges())
    if (firstUseOf(range) < firstGap && isNewer(range)) newestCertain.set(range.topic, range.seq);
  const readable = traces
    .ranges()
    .flatMap(({ proven }) => proven.filter(({ diskStart }) => diskStart !== null));
  const queries = readable.map((segment, at): CopyQuery => {
    const { name, range } = segment;
    const next = provenSuccessorOf(segment);
    const seals = claimedSeals(segment);
    // The fallback ignores the commands, and seals where the next stored segment starts.
    const stored = readable[at + 1];
    const starts = [next && startOf(next), stored?.range === range ? stored.diskStart : null];
    const probes = [
      ...new Set([...seals.map(({ end }) => end), ...starts.flatMap((start) => start ?? [])]),
    ];
    const needsKeys = isNewer(range);
    const isPlain =
      !needsKeys &&
      probes.length === 1 &&
      new Set(seals.map(({ bytes }) => bytes)).size === 1 &&
      commandsOf(segment, 'delete_segment').length === 0;
    const seal = isPlain ? (seals[0] ?? null) : null;
    return { segment: name, probes, keyBits: needsKeys ? keyBitsOf(range.topic) : null, seal };
  });
  return new Map(queries.map((query) => [query.segment, query]));
}
