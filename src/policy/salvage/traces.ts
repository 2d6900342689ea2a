/* Collects what the surviving commands and the log directories say about each topic, range and segment. */
import { smaller } from '../../basics/bigints.js';
import { isTopicName, parseSegmentName, segmentName } from '../../format/layout/names.js';
import { elementsOf, keyOf, nodeOf, unsignedOf } from '../../format/raft/term-access.js';
import type { Term } from '../../format/raft/term.js';
import type { ByNode, CopyQuery, ListedCopy } from './evidence.js';
import { refuseSegment } from './refusal.js';
import { RANGE_COMMANDS, SEGMENT_COMMANDS, segmentIdOf, seqOf, type Command } from './survivors.js';

/** The server's default, for a topic whose creation is lost. */
const DEFAULT_KEY_BITS = 8;

export interface TopicTrace {
  readonly name: string;
  readonly ranges: Map<number, RangeTrace>;
  /** The surviving splits and merges. */
  readonly changes: Command[];
  /** `null` if no valid creation survives. */
  createdBits: number | null;
  /** The index of the last surviving command that sets or releases a hold; 0 if there is none. */
  lastHold: number;
}

export interface RangeTrace {
  readonly topic: TopicTrace;
  readonly seq: number;
  readonly id: Term;
  readonly key: string;
  readonly segments: Map<number, SegmentTrace>;
  /**
   * The segments that have a directory, or that a command other than a registration names, in order. A
   * registration alone proves nothing, because it may have lost a race.
   */
  proven: readonly SegmentTrace[];
}

export interface SegmentTrace {
  readonly range: RangeTrace;
  readonly seq: number;
  readonly name: string;
  readonly id: Term;
  readonly key: string;
  /** In order. */
  commands: Command[];
  /** The first offset on disk; `null` if no node has the segment. */
  diskStart: bigint | null;
  /** The nodes that have a directory. */
  readonly holders: string[];
  /** The position in `range.proven`; `null` if the segment is not proven. */
  rank: number | null;
}

export const keyBitsOf = ({ createdBits }: TopicTrace): number => createdBits ?? DEFAULT_KEY_BITS;

export function commandsOf({ commands }: SegmentTrace, name: string): Command[] {
  return commands.filter((command) => command.name === name);
}

export function hasSealBefore(segment: SegmentTrace, index: number): boolean {
  return commandsOf(segment, 'seal_segment').some((seal) => seal.index < index);
}

export function successorOf({ range, rank }: SegmentTrace): SegmentTrace | undefined {
  return rank === null ? undefined : range.proven[rank + 1];
}

export function rangeOf(topic: TopicTrace, seq: number): RangeTrace {
  const existing = topic.ranges.get(seq);
  if (existing) return existing;
  const id = { tuple: [{ text: topic.name }, BigInt(seq)] };
  const range = { topic, seq, id, key: keyOf(id), segments: new Map(), proven: [] };
  topic.ranges.set(seq, range);
  return range;
}

export function segmentOf(range: RangeTrace, seq: number): SegmentTrace {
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
    rank: null,
  };
  range.segments.set(seq, segment);
  return segment;
}

export class Traces {
  readonly topics = new Map<string, TopicTrace>();
  /** The segment of each segment command that counts as evidence. */
  readonly segments = new Map<Command, SegmentTrace>();
  /** The segments that have a directory. */
  readonly stored = new Map<string, SegmentTrace>();
  /** By topic, the index of its last deletion. */
  readonly #deletions = new Map<string | null, number>();
  readonly #superseded = new Set<Command>();

  /** @throws RefusedError `ERAFT` if a directory may belong to a deleted topic. */
  constructor(commands: readonly Command[], listings: ByNode<ListedCopy>) {
    for (const { name, topic, index } of commands)
      if (name === 'delete_topic') this.#deletions.set(topic, index);
    for (const command of commands) if (this.isCurrent(command)) this.#addCommand(command);
    for (const [node, copies] of listings) for (const copy of copies) this.#addCopy(node, copy);
    for (const range of this.ranges()) {
      range.proven = [...range.segments.values()].filter(isProven).sort((a, b) => a.seq - b.seq);
      for (const [rank, segment] of range.proven.entries()) segment.rank = rank;
    }
    for (const segment of this.stored.values())
      if (this.#deletions.has(segment.range.topic.name) && !isRegistered(segment))
        throw refuseSegment(segment.name, 'may belong to a deleted topic');
  }

  /** A command says nothing about today's segments if its topic was deleted later, or its range began again. */
  isCurrent(command: Command): boolean {
    const deletedAt = this.#deletions.get(command.topic);
    return !this.#superseded.has(command) && (deletedAt === undefined || command.index > deletedAt);
  }

  ranges(): RangeTrace[] {
    return [...this.topics.values()].flatMap(({ ranges }) => [...ranges.values()]);
  }

  /** Whether the log registers every directory, at its first offset and on its node. */
  coversDisks(): boolean {
    return [...this.stored.values()].every(
      (segment) => isSurelyRegistered(segment) && isOnlyOnReplicas(segment),
    );
  }

  topic(name: string): TopicTrace {
    const topic = this.topics.get(name) ?? {
      name,
      ranges: new Map(),
      changes: [],
      createdBits: null,
      lastHold: 0,
    };
    this.topics.set(name, topic);
    return topic;
  }

  #addCommand(command: Command): void {
    const { name, args } = command;
    if (command.topic === null) return;
    const topic = this.topic(command.topic);
    const bits = name === 'create_topic' && isTopicName(topic.name) ? unsignedOf(args[1]) : null;
    if (bits !== null && bits >= 1n && bits <= 32n) topic.createdBits ??= Number(bits);
    if (name === 'set_topic_hold') topic.lastHold = command.index;
    if (RANGE_COMMANDS.includes(name)) topic.changes.push(command);
    if (!SEGMENT_COMMANDS.includes(name)) return;
    const id = segmentIdOf(command);
    const [rangeSeq, seq] = [seqOf(elementsOf(id)[0]), seqOf(id)];
    if (rangeSeq === null || seq === null) return;
    const segment = segmentOf(rangeOf(topic, rangeSeq), seq);
    // A range that has expired completely uses its segment numbers again.
    if (name === 'register_segment' && beginsAgain(segment, command))
      for (const old of segment.range.segments.values())
        for (const earlier of old.commands.splice(0)) this.#superseded.add(earlier);
    segment.commands.push(command);
    this.segments.set(command, segment);
  }

  #addCopy(node: string, { segment: name, start }: ListedCopy): void {
    const id = parseSegmentName(name);
    if (!id || ![id.range, id.segment].every((seq) => seq <= Number.MAX_SAFE_INTEGER))
      throw refuseSegment(name, 'is not the name of a segment');
    const segment = segmentOf(rangeOf(this.topic(id.topic), Number(id.range)), Number(id.segment));
    segment.diskStart = smaller(segment.diskStart ?? start, start);
    segment.holders.push(node);
    this.stored.set(name, segment);
  }
}

/** A registration that follows a deletion is a mere retry if the segment may still be the range's active one. */
function beginsAgain(segment: SegmentTrace, { args }: Command): boolean {
  const deletion = commandsOf(segment, 'delete_segment').at(-1);
  if (!deletion) return false;
  const next = segment.range.segments.get(segment.seq + 1);
  return (
    (next !== undefined && isProven(next)) ||
    hasSealBefore(segment, deletion.index) ||
    registrationsOf(segment).some(({ start }) => start > (unsignedOf(args[3]) ?? start))
  );
}

function isProven(segment: SegmentTrace): boolean {
  return segment.diskStart !== null || isUsed(segment);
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

function isSurelyRegistered(segment: SegmentTrace): boolean {
  return registrationsOf(segment).some(
    ({ start, isEarly }) => start === segment.diskStart && (!isEarly || isUsed(segment)),
  );
}

/** Any of the segment's replica sets may be the current one, because the server may have refused the others. */
function isOnlyOnReplicas(segment: SegmentTrace): boolean {
  const sets = [
    ...commandsOf(segment, 'register_segment').map(({ args }) => args[2]),
    ...commandsOf(segment, 'set_segment_replicas').map(({ args }) => args[1]),
  ];
  return sets.every((set) => {
    const nodes = Array.isArray(set) ? set.map(nodeOf) : [];
    return segment.holders.every((node) => nodes.includes(node));
  });
}

/**
 * A proven segment's first offset; `null` if nothing shows it.
 *
 * @throws RefusedError `ERAFT` if the directories contradict the log.
 */
export function startOf(segment: SegmentTrace): bigint | null {
  const { diskStart } = segment;
  // The previous segment can grow after it has caused a registration to be refused.
  const registrations = registrationsOf(segment).filter(
    ({ start, isEarly }) => !isEarly || diskStart === null || start >= diskStart,
  );
  if (diskStart !== null) {
    if (registrations.length > 0 && registrations.every(({ start }) => start !== diskStart))
      throw refuseSegment(segment.name, 'does not start at the offset that the log registers');
    return diskStart;
  }
  const last = registrations.at(-1);
  if (last && !last.isEarly) return last.start;
  const [[seal], next] = [commandsOf(segment, 'seal_segment'), successorOf(segment)];
  const length = unsignedOf(seal?.args[1]);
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

/** What to ask about each segment on disk. Keys are needed only for the ranges that may date from after the first gap. */
export function copyQueries(traces: Traces, firstGap: number): Map<string, CopyQuery> {
  const newestCertain = new Map([...traces.topics.values()].map((topic) => [topic, 0]));
  const isNewer = ({ seq, topic }: RangeTrace): boolean => seq > Number(newestCertain.get(topic));
  for (const range of traces.ranges())
    if (firstUseOf(range) < firstGap && isNewer(range)) newestCertain.set(range.topic, range.seq);
  const queries = [...traces.stored.values()].map((segment): CopyQuery => {
    const { name, range } = segment;
    const [start, next] = [startOf(segment), successorOf(segment)];
    const seals = commandsOf(segment, 'seal_segment').flatMap(({ args }) => {
      const [length, bytes] = [unsignedOf(args[1]), unsignedOf(args[2])];
      return start === null || length === null || bytes === null
        ? []
        : { end: start + length, bytes };
    });
    const probes = [
      ...new Set([...seals.map(({ end }) => end), (next && startOf(next)) ?? []].flat()),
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
