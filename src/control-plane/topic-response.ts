import { MAX_U64 } from '../basics/bigints.js';
import { isTopicName, segmentName } from '../format/layout/names.js';
import { readPositions, type PlacedPosition } from './consumer-positions.js';
import { isNodeName } from './copy-key.js';
import type { JsonNode, JsonLocation } from '../json/json-node.js';
import type {
  ActiveSegment,
  ForeignSegment,
  ListedSegment,
  RaftFacts,
  RangeId,
} from './listed-segment.js';
import { readLostStretches } from './lost-offsets.js';
import { SealTimeWarnings } from './lost-safeguards.js';
import { exactTimeOf, sealTimeOf, type SealTime } from './seal-time.js';

/** A segment and its location in the source document, for error messages. */
export interface PlacedSegment {
  readonly entry: ListedSegment;
  readonly place: JsonLocation;
}

export interface ParsedTopics {
  readonly retiredRanges: RangeId[];
  readonly emptyRanges: RangeId[];
  /** The range with which each topic was created; range 0 if the response does not show it. */
  readonly firstRanges: RangeId[];
  readonly segments: PlacedSegment[];
  readonly foreign: ForeignSegment[];
  readonly expiredPurges: (RangeId & { readonly purgePoint: bigint })[];
  /** The topics under legal hold. */
  readonly heldTopics: string[];
  /** Nodes from `known_nodes`, which the output of `compare` lists in addition to replica sets. */
  readonly nodes: string[];
  readonly positions: PlacedPosition[];
  /** The Raft state that the topics were saved from may have omitted segments. */
  isIncomplete?: true;
  isFromMinority?: true;
  /** The `taken_at` of each topic; `null` if it is unknown. */
  readonly fetchTimes: (bigint | null)[];
  readonly warnings: SealTimeWarnings;
}

/** Interned replica sets, keyed by their node names. Many segments share a few sets. */
export type ReplicaSets = Map<string, readonly string[]>;

/** Validates `/topic` responses and collects their segments. */
export function readTopics(topics: Iterable<JsonNode>, replicaSets: ReplicaSets): ParsedTopics {
  const parsed: ParsedTopics = {
    retiredRanges: [],
    emptyRanges: [],
    firstRanges: [],
    segments: [],
    foreign: [],
    expiredPurges: [],
    heldTopics: [],
    nodes: [],
    positions: [],
    fetchTimes: [],
    warnings: new SealTimeWarnings(),
  };
  for (const topic of topics) readTopic(topic, parsed, replicaSets);
  return parsed;
}

function readTopic(node: JsonNode, parsed: ParsedTopics, replicaSets: ReplicaSets): void {
  node.rejectMissingKeys('the topic', ['name', 'ranges']);
  const topic = node
    .object('a /topic response, an object with "name" and "ranges"')
    .field('name')
    .text("the topic's name");
  parsed.fetchTimes.push(readFetchTime(node));
  if (node.field('incomplete').value === true) parsed.isIncomplete = true;
  if (node.field('from_minority').value === true) parsed.isFromMinority = true;
  if (node.field('legal_hold').value) parsed.heldTopics.push(topic);
  if (node.has('known_nodes')) {
    for (const element of node.field('known_nodes').elements('an array of node names')) {
      parsed.nodes.push(element.text('the name of a node'));
    }
  }
  for (const position of readPositions(node, topic)) parsed.positions.push(position);
  const labels = new Set<string>();
  const ranges = [...node.field('ranges').elements('an array of ranges')];
  // In an unedited response, a missing key indicates an older server. `currentField` reports that.
  const isFromNode = looksUnedited(ranges);
  let lowest: { readonly seq: bigint; readonly isRoot: boolean } | undefined;
  for (const range of ranges) {
    if (!isFromNode) range.rejectMissingKeys('the range', ['seq', 'segments']);
    const rangeSeq = readSeq(range.object('a range, an object'), ranges);
    const purgePoint = range.has('logical_start')
      ? range.field('logical_start').nullable((start) => start.u64())
      : null;
    // Nobody asked to purge the records of a new beginning, so they are checked and repaired like any others.
    const isPurgeExpired = purgePoint !== null && range.field('purge_expired').value === true;
    const logicalStart = isPurgeExpired ? null : purgePoint;
    const segmentsBefore = labels.size;
    for (const segment of range.field('segments').elements('an array of segments')) {
      if (!isFromNode) segment.rejectMissingKeys('the segment', requiredKeys(segment));
      readSegment(segment, {
        topic,
        ranges,
        rangeSeq,
        logicalStart,
        seen: labels,
        answers: parsed,
        replicaSets,
      });
    }
    if (rangeSeq === null) continue;
    const id = { topic, range: rangeSeq };
    if (isPurgeExpired) parsed.expiredPurges.push({ ...id, purgePoint });
    if (range.field('state').value === 'sealed') parsed.retiredRanges.push(id);
    if (labels.size === segmentsBefore) parsed.emptyRanges.push(id);
    if (!lowest || rangeSeq < lowest.seq)
      lowest = { seq: rangeSeq, isRoot: range.field('parents').isZero() };
  }
  // A response may omit ranges, so the lowest one is the first only if no split or merge made it.
  parsed.firstRanges.push({ topic, range: lowest?.isRoot ? lowest.seq : 0n });
}

function readFetchTime(topic: JsonNode): bigint | null {
  const time = new Date(Number(exactTimeOf(topic.field('taken_at').value))).getTime();
  return time > 0 ? BigInt(time) : null;
}

const SEGMENT_KEYS = ['seq', 'state', 'start_offset', 'replica_set'];
const SEALED_KEYS = [...SEGMENT_KEYS, 'length', 'byte_size'];

function requiredKeys(segment: JsonNode): readonly string[] {
  const isSealed = segment.has('state')
    ? segment.field('state').value === 'sealed'
    : segment.has('length');
  return isSealed ? SEALED_KEYS : SEGMENT_KEYS;
}

function looksUnedited(ranges: readonly JsonNode[]): boolean {
  return ranges.every((range) => range.has('key_start'));
}

interface SegmentContext {
  readonly topic: string;
  /** All ranges of the topic. */
  readonly ranges: readonly JsonNode[];
  readonly rangeSeq: bigint | null;
  readonly logicalStart: bigint | null;
  /** Segment names seen so far in this response. */
  readonly seen: Set<string>;
  readonly answers: ParsedTopics;
  readonly replicaSets: ReplicaSets;
}

function readSegment(node: JsonNode, context: SegmentContext): void {
  const { topic, ranges, rangeSeq, seen, answers, replicaSets } = context;
  const seq = readSeq(node.object('a segment, an object'), ranges);
  const replicaSet = internReplicaSet(readReplicaSet(node, ranges), replicaSets);
  const primary = readPrimary(node, replicaSet);
  const startOffset = node.field('start_offset').u64();
  const seal = readSeal(node, startOffset);
  if (rangeSeq === null || seq === null) {
    answers.foreign.push({ label: `${topic}-r${rangeSeq ?? '?'}-s${seq ?? '?'}`, replicaSet });
    return;
  }
  const name = segmentName({ topic, range: rangeSeq, segment: seq });
  if (seen.has(name)) throw node.error('each segment once', `${JSON.stringify(name)} again`);
  seen.add(name);
  if (!isTopicName(topic)) {
    answers.foreign.push({ label: name, replicaSet });
    return;
  }
  const openedAt = exactTimeOf(node.field('opened_at').value);
  const facts = {
    topic,
    range: rangeSeq,
    segment: seq,
    name,
    startOffset,
    openedAt,
    primary,
    replicaSet,
  };
  const time = seal.state === 'sealed' ? readSealTime(node, answers.warnings) : NO_TIME;
  const raftFacts = readRaftFacts(node, startOffset, context);
  const entry = Object.assign(entryOf(facts, seal, time), raftFacts);
  const lost =
    seal.state === 'sealed'
      ? readLostStretches(node.field('lost'), startOffset, startOffset + seal.length)
      : [];
  if (lost.length > 0) Object.assign(entry, { lost });
  answers.segments.push({ entry, place: node.placed });
}

const NO_TIME: SealTime = { kind: 'absent' };
const UNREADABLE_TIME: SealTime = { kind: 'unreadable' };

/** A time under a misspelled key counts as unreadable. An excerpt from `compare` passes that state on in a key. */
function readSealTime(node: JsonNode, warnings: SealTimeWarnings): SealTime {
  if (node.field('is_time_unreadable').value === true) return UNREADABLE_TIME;

  const time = sealTimeOf(node.field('sealed_at').value);
  if (time.kind === 'unreadable') warnings.addUnreadable(node);
  if (time.kind !== 'absent') return time;

  const excerptTime = readExcerptTime(node);
  if (excerptTime.kind !== 'absent' || node.has('sealed_at')) return excerptTime;

  // A key such as `"sealed": true` or `"sealedAt": null` has no time that could be lost.
  const unknownKeys = node
    .keys()
    .filter((key) => !RESPONSE_KEYS.includes(key) && mayBeTime(node.field(key).value));
  return warnings.addMisspelled(node, unknownKeys) ? UNREADABLE_TIME : NO_TIME;
}

/** A time in a string has a year or a count of seconds. A node name such as `malachi@n1` has neither. */
function mayBeTime(value: unknown): boolean {
  return typeof value === 'string'
    ? /\d{4}/.test(value)
    : value !== null && typeof value !== 'boolean';
}

/** The excerpt that `compare` prints has `sealed_before` in place of a date without a zone. */
function readExcerptTime(node: JsonNode): SealTime {
  const time = sealTimeOf(node.field('sealed_before').value);
  return time.kind === 'exact' ? { ...time, kind: 'latest' } : time;
}

function readRaftFacts(
  node: JsonNode,
  startOffset: bigint,
  { logicalStart }: SegmentContext,
): RaftFacts {
  return {
    ...(node.has('uncertain') && { uncertain: node.field('uncertain').text('a reason') }),
    ...(logicalStart !== null && logicalStart > startOffset && { logicalStart }),
    ...(node.field('format').value === 'batch' && { format: 'batch' }),
  };
}

/** Avoids object spread, which uses 50% more memory. There may be a million segments. */
function entryOf(facts: Omit<ActiveSegment, 'state'>, seal: Seal, time: SealTime): ListedSegment {
  const { topic, range, segment, name, startOffset, primary, replicaSet, openedAt = null } = facts;
  const { state } = seal;
  if (state === 'active') {
    return { topic, range, segment, name, startOffset, primary, replicaSet, openedAt, state };
  }
  const { length, byteSize } = seal;
  const entry = {
    topic,
    range,
    segment,
    name,
    startOffset,
    primary,
    replicaSet,
    openedAt,
    state,
    length,
    byteSize,
    sealedAt: time.kind === 'exact' ? time.epochMs : null,
  };
  if (time.kind === 'unreadable') return Object.assign(entry, { isTimeUnreadable: true as const });
  return time.kind === 'latest' ? Object.assign(entry, { sealedBefore: time.epochMs }) : entry;
}

/** The number of a range or a segment; `null` for a foreign id. */
function readSeq(node: JsonNode, ranges: readonly JsonNode[]): bigint | null {
  return currentField(node, 'seq', ranges).nullable((seq) => seq.u64('a whole number or null'));
}

type Seal =
  | { readonly state: 'active' }
  | { readonly state: 'sealed'; readonly length: bigint; readonly byteSize: bigint };

function readSeal(node: JsonNode, startOffset: bigint): Seal {
  const stateNode = node.field('state');
  const lengthNode = node.field('length');
  const byteSizeNode = node.field('byte_size');
  if (stateNode.value === 'active') {
    for (const field of [lengthNode, byteSizeNode]) {
      if (field.value !== null && field.value !== undefined) {
        throw field.error('null for an active segment');
      }
    }
    return { state: 'active' };
  }
  if (stateNode.value !== 'sealed') throw stateNode.error('"sealed" or "active"');
  const expectation = 'a whole number of 0 or more for a sealed segment';
  const length = lengthNode.u64(expectation);
  const byteSize = byteSizeNode.u64(expectation);
  if (startOffset + length > MAX_U64) {
    throw lengthNode.error(`start_offset + length of at most ${MAX_U64}`);
  }
  return { state: 'sealed', length, byteSize };
}

function readReplicaSet(node: JsonNode, ranges: readonly JsonNode[]): readonly string[] {
  const list = currentField(node, 'replica_set', ranges);
  const replicas = new Set<string>();
  for (const element of list.elements('an array of node names')) {
    const expectation = 'the name of a node, without a slash';
    const replica = element.text(expectation);
    if (!isNodeName(replica)) throw element.error(expectation);
    if (replicas.has(replica))
      throw element.error('each replica once', `${JSON.stringify(replica)} again`);
    replicas.add(replica);
  }
  if (replicas.size === 0) throw list.error('at least one replica');
  return [...replicas];
}

function internReplicaSet(
  replicaSet: readonly string[],
  replicaSets: ReplicaSets,
): readonly string[] {
  const key = replicaSet.join('/');
  const existing = replicaSets.get(key);
  if (!existing) replicaSets.set(key, replicaSet);
  return existing ?? replicaSet;
}

function readPrimary(node: JsonNode, [first = '']: readonly string[]): string {
  const primary = node.field('primary');
  if (node.has('primary') && primary.value !== first) {
    throw primary.error(`${JSON.stringify(first)}, the first node of the replica set`);
  }
  return first;
}

/** The keys that a node writes in a range or a segment. */
const RESPONSE_KEYS = [
  ...['seq', 'state', 'key_start', 'key_end', 'parents', 'segments', 'start_offset', 'length'],
  ...['byte_size', 'opened_at', 'sealed_at', 'primary', 'replica_set', 'lost'],
];

/**
 * Returns a field that old releases do not report. A missing key is blamed on the release only if
 * the topic looks like an unedited response: its ranges have `key_start`, the key is missing
 * everywhere, and no unknown key takes its place.
 */
function currentField(node: JsonNode, name: string, ranges: readonly JsonNode[]): JsonNode {
  if (node.has(name) || !looksUnedited(ranges)) return node.field(name);
  const peers = ranges.includes(node)
    ? ranges
    : ranges.flatMap((range) => [...range.field('segments').elements('an array of segments')]);
  const isOld = peers.every((peer) =>
    peer.keys().every((key) => key !== name && RESPONSE_KEYS.includes(key)),
  );
  if (!isOld) return node.field(name);
  throw node.error(
    `a "${name}"`,
    'none: this Malachi release is too old; upgrade the node and refresh the metadata',
  );
}
