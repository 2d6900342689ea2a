/*
 * The commands of the server's metadata state machine. The log also contains commands that the
 * server refused, so each handler checks the same preconditions and changes nothing if one fails.
 * `release-rules.ts` decides whether the looser rules of release 0.7.8 apply.
 */
import { larger, smaller } from '../../basics/bigints.js';
import { itemAt } from '../../basics/lists.js';
import { isTopicName } from '../../format/layout/names.js';
import {
  asUnsigned,
  elementsOf,
  fieldOf,
  keyOf,
  unsignedOf,
  type MaybeTerm,
} from '../../format/raft/term-access.js';
import { arcKey } from './ceded-arcs.js';
import {
  FEATURE_VERSIONS,
  NEWEST_MACHINE_VERSION,
  topicOfRange,
  type CommandOf,
  type MetadataCommand,
} from './command-shapes.js';
import {
  epochAfter,
  loadFences,
  loadPositions,
  markInherited,
  nameOf,
  openGroup,
} from './consumer-groups.js';
import {
  firstRangeOf,
  segmentSeq,
  type MachineState,
  type RangeState,
  type SegmentState,
  type TopicState,
} from './machine-state.js';
import { recordBeginning } from './new-beginnings.js';
import { NO_LOSSES, areLossesValid } from './seal-terms.js';
import type { LostStretch } from '../lost-offsets.js';

interface CommandContext {
  readonly state: MachineState;
  readonly version: number;
  readonly index: number;
  readonly timestamp: bigint | null;
  /**
   * Whether a command is accepted although only the earliest releases accept it. Call it before
   * changing the state.
   */
  readonly allowsEarlyRule: () => boolean;
}

/**
 * Applies a command that the group's machine version admits.
 *
 * @throws RaftFormatError if the server would store a malformed argument.
 */
export function applyCommand(context: CommandContext, command: MetadataCommand): void {
  switch (command.kind) {
    case 'create_topic':
      return createTopic(context, command);
    case 'seal_topic':
      return sealTopic(context, command);
    case 'delete_topic':
      return deleteTopic(context, command);
    case 'retire_topic':
      return retireTopic(context, command);
    case 'raise_floors':
      return context.state.raiseFloors(command.rangeSeq, command.groupEpoch);
    case 'set_topic_hold':
      return setHold(context, command);
    case 'set_range_starts':
      return setRangeStarts(context, command);
    case 'split_range':
      return splitRange(context, command);
    case 'merge_ranges':
      return mergeRanges(context, command);
    case 'register_segment':
      return registerSegment(context, command);
    case 'seal_segment':
      return sealSegment(context, command);
    case 'seal_blocked_segment':
      return sealBlockedSegment(context, command);
    case 'delete_segment':
      return deleteSegment(context, command.id);
    case 'expire_segment':
      return expireSegment(context, command);
    case 'set_segment_replicas':
      return setReplicas(context, command);
    case 'open_group':
      if (command.topic !== null) openGroup(context.state, command.topic, nameOf(command.group));
      return;
    case 'begin_migration':
    case 'end_migration':
      return fenceTopic(context, command);
    case 'extract_topic':
      return extractTopic(context, command);
    case 'insert_topic':
      return insertTopic(context, command);
    case 'cede_arc':
      context.state.cededArcs.set(arcKey(command.arc), command.arc);
      return;
    case 'reclaim_arc':
      context.state.cededArcs.delete(arcKey(command.arc));
      return;
    // The replay applies commits with `commitOffsets`, and the state has no policies.
    case 'commit_offset':
    case 'bind_topic_policy':
    case 'no_effect':
    case 'unknown':
      return;
    default:
      return command satisfies never;
  }
}

function findTopic(state: MachineState, name: string | null): TopicState | undefined {
  return name === null ? undefined : state.topics.get(name);
}

function writableTopic(state: MachineState, name: string | null): TopicState | null {
  const topic = findTopic(state, name);
  return topic && !state.migrating.has(topic.name) ? topic : null;
}

function activeRange(state: MachineState, id: MaybeTerm): RangeState | null {
  const range = state.ranges.get(keyOf(id));
  return range?.isActive && !state.migrating.has(range.topic.name) ? range : null;
}

function writableSegment(state: MachineState, id: MaybeTerm): SegmentState | null {
  const segment = state.segments.get(keyOf(id));
  return segment && !state.migrating.has(segment.range.topic.name) ? segment : null;
}

/** Checks a precondition that release 0.7.8 does not have. */
function passesLaterRule(isMet: boolean, topic: TopicState, allowsEarly: () => boolean): boolean {
  if (isMet) return true;
  if (!allowsEarly()) return false;
  topic.usedEarlyRules = true;
  return true;
}

function createTopic(
  { state }: CommandContext,
  { topic: name, keyBits }: CommandOf<'create_topic'>,
): void {
  if (name === null || keyBits === null || !isTopicName(name)) return;
  if (state.topics.has(name) || state.isCeded(name)) return;
  const topic = state.addTopic(name);
  topic.nextRangeSeq = state.rangeSeqFloor;
  state.addRange(topic, 0n, 1n << BigInt(keyBits), []);
}

function sealTopic({ state }: CommandContext, command: CommandOf<'seal_topic'>): void {
  writableTopic(state, command.topic)?.ranges.forEach((range) => (range.isActive = false));
}

function deleteTopic({ state, index }: CommandContext, command: CommandOf<'delete_topic'>): void {
  const topic = writableTopic(state, command.topic);
  if (!topic || topic.isHeld) return;
  dropTopic(state, topic, index, false);
  markInherited(state, topic.name);
}

/** Unlike `delete_topic`, this drops the consumer groups, and no later topic reuses a range number or an epoch. */
function retireTopic(
  { state, index }: CommandContext,
  { topic: name, firstRange }: CommandOf<'retire_topic'>,
): void {
  const topic = writableTopic(state, name);
  if (!topic || topic.isHeld) return;
  if (firstRange !== undefined && firstRange !== firstRangeOf(topic)) return;
  state.raiseFloors(topic.nextRangeSeq, epochAfter(state, topic.name));
  dropTopic(state, topic, index, true);
  state.consumers.delete(topic.name);
}

function dropTopic(
  state: MachineState,
  topic: TopicState,
  index: number,
  isRetired: boolean,
): void {
  for (const { segments } of topic.ranges.values())
    for (const segment of segments) state.recordDeletion(segment, index, isRetired);
  state.removeTopic(topic);
}

function fenceTopic(
  { state }: CommandContext,
  command: CommandOf<'begin_migration' | 'end_migration'>,
): void {
  const topic = findTopic(state, command.topic);
  if (!topic) return;
  if (command.kind === 'begin_migration') state.migrating.add(topic.name);
  else state.migrating.delete(topic.name);
}

function extractTopic({ state }: CommandContext, command: CommandOf<'extract_topic'>): void {
  const topic = findTopic(state, command.topic);
  if (!topic) return;
  state.removeTopic(topic);
  state.consumers.delete(topic.name);
}

function insertTopic(
  { state, version, index }: CommandContext,
  { exported }: CommandOf<'insert_topic'>,
): void {
  const format = fieldOf(exported, 'export_format');
  if (format === undefined || asUnsigned(format) <= version) {
    state.load(exported, index);
    loadPositions(state, exported, index);
    if (format !== undefined && asUnsigned(format) >= FEATURE_VERSIONS.consumerGroups)
      loadFences(state, exported);
  }
}

function setHold(
  { state, index }: CommandContext,
  { topic: name, request }: CommandOf<'set_topic_hold'>,
): void {
  const topic = writableTopic(state, name);
  if (!topic || request === 'invalid') return;
  if (topic.isHeld && request === 'release') topic.releasedAt = index;
  topic.isHeld = request === 'place';
}

function setRangeStarts(
  { state, index }: CommandContext,
  { topic: name, starts }: CommandOf<'set_range_starts'>,
): void {
  const topic = writableTopic(state, name);
  if (!topic || topic.isHeld || !starts) return;
  const purges = starts.flatMap(({ rangeId, offset }) => {
    const range = topic.ranges.get(keyOf(rangeId));
    if (!range || offset === null) return [];
    const newStart = larger(range.purges.at(-1)?.offset ?? offset, offset);
    const passesEnd =
      range.activeSegments === 0 && range.sealedEnd !== null && newStart > range.sealedEnd;
    return passesEnd ? [] : { range, offset: newStart };
  });
  if (purges.length === starts.length)
    for (const { range, offset } of purges) range.purges.push({ offset, index });
}

function splitRange(
  { state, allowsEarlyRule }: CommandContext,
  command: CommandOf<'split_range'>,
): void {
  const range = activeRange(state, command.parents[0]);
  if (!range || range.keyEnd - range.keyStart < 2n) return;
  const { topic, keyStart, keyEnd } = range;
  if (!passesLaterRule(range.activeSegments === 0, topic, allowsEarlyRule)) return;
  const middle = (keyStart + keyEnd) / 2n;
  const parents = [...range.parents, range.key];
  range.isActive = false;
  state.addRange(topic, keyStart, middle, parents);
  state.addRange(topic, middle, keyEnd, parents);
}

function mergeRanges(
  { state, allowsEarlyRule }: CommandContext,
  command: CommandOf<'merge_ranges'>,
): void {
  const [a, b] = command.parents.map((id) => activeRange(state, id));
  if (!a || !b || a.topic !== b.topic) return;
  const size = a.keyEnd - a.keyStart;
  if (b.keyEnd - b.keyStart !== size || (a.keyStart ^ size) !== b.keyStart) return;
  if (!passesLaterRule(a.activeSegments + b.activeSegments === 0, a.topic, allowsEarlyRule)) return;
  a.isActive = b.isActive = false;
  const parents = [...new Set([...a.parents, ...b.parents, a.key, b.key])];
  state.addRange(a.topic, smaller(a.keyStart, b.keyStart), larger(a.keyEnd, b.keyEnd), parents);
}

function registerSegment(
  { state, version, index, timestamp, allowsEarlyRule }: CommandContext,
  { rangeId, id, replicas, startOffset: start, format }: CommandOf<'register_segment'>,
): void {
  const range = activeRange(state, rangeId);
  if (!range) {
    // The server had a range that the replay did not create or closed early, so it followed other rules.
    const topic = findTopic(state, topicOfRange(rangeId));
    if (!topic || isRetiredRange(topic, rangeId)) return;
    const isUnknown = !topic.ranges.has(keyOf(rangeId));
    topic.isDisputed ||= isUnknown || topic.usedEarlyRules;
    state.contradictsStrictRules ||= isUnknown;
    return;
  }
  const key = keyOf(id);
  const existing = state.segments.get(key);
  // A stricter release would have refused the first registration and accepted this one.
  if (existing && existing.startOffset !== start)
    range.topic.isDisputed ||= range.topic.usedEarlyRules;
  if (existing) return;
  if (format === null) {
    // A newer release may accept this format.
    range.topic.isDisputed ||= version > NEWEST_MACHINE_VERSION;
    return;
  }
  const startOffset = asUnsigned(start);
  const isNext = range.activeSegments === 0 && (range.sealedEnd ?? startOffset) === startOffset;
  if (isNext) state.earlySegments.delete(key);
  else state.earlySegments.add(key);
  if (!passesLaterRule(isNext, range.topic, allowsEarlyRule)) return;
  recordBeginning(range, { offset: startOffset, index });
  state.putSegment({
    key,
    range,
    seq: segmentSeq(id, range),
    startOffset,
    openedAt: timestamp,
    isBatch: format === 'batch',
    replicas: state.replicaSet(replicas),
    seal: null,
    registeredAt: index,
    changedAt: index,
  });
}

/** A broker with an old cache can name a range of an earlier topic of the same name. */
function isRetiredRange(topic: TopicState, rangeId: MaybeTerm): boolean {
  const seq = unsignedOf(elementsOf(rangeId)[1]);
  return seq !== null && seq < firstRangeOf(topic);
}

function sealSegment(
  { state, index, allowsEarlyRule }: CommandContext,
  { id, length, byteSize, at, lost, expiry }: CommandOf<'seal_segment'>,
): void {
  const segment = writableSegment(state, id);
  if (!segment) {
    // A broker seals only a segment that it could register.
    state.contradictsStrictRules ||= state.earlySegments.has(keyOf(id));
    return;
  }
  if (segment.seal) {
    const isRepeated = segment.seal.length === length && segment.seal.byteSize === byteSize;
    if (isRepeated || !allowsEarlyRule()) return;
    // Releases at machine version 0 disagree on which of two seals counts.
    segment.range.topic.isDisputed = true;
  }
  const seal = {
    length: asUnsigned(length),
    byteSize: asUnsigned(byteSize),
    at,
    lost,
    canExpire: expiry === 'all',
  };
  if (lost.length > 0) {
    // With more replicas, the server repairs the copy instead of declaring a loss.
    const { replicas, startOffset } = segment;
    if (replicas.length !== 1 || seal.canExpire) return;
    if (!areLossesValid(lost, startOffset, startOffset + seal.length)) return;
  }
  state.putSegment({ ...segment, seal, changedAt: index });
}

/** The offsets between `accepted` and `next` become lost, and the replica that has the accepted records becomes the primary. */
function sealBlockedSegment(
  { state, index }: CommandContext,
  command: CommandOf<'seal_blocked_segment'>,
): void {
  const { id, expected, primary, accepted, next, byteSize, at, expiry } = command;
  const segment = writableSegment(state, id);
  if (!segment || segment.seal || segment.range.topic.isHeld) return;
  if (accepted < segment.startOffset || next < accepted) return;

  if (!Array.isArray(expected) || state.replicaSet(expected) !== segment.replicas) return;
  const position = expected.findIndex((replica) => keyOf(replica) === keyOf(primary));
  if (position < 0) return;

  const lost: readonly LostStretch[] =
    next > accepted
      ? [{ from: accepted, count: next - accepted, bound: 'upper_bound' }]
      : NO_LOSSES;
  const canExpire = expiry === 'all';
  if (canExpire && lost.length > 0) return;

  state.putSegment({
    ...segment,
    replicas: state.replicaSet([itemAt(expected, position), ...expected.toSpliced(position, 1)]),
    seal: { length: next - segment.startOffset, byteSize, at, lost, canExpire },
    changedAt: index,
  });
}

/** A TTL never deletes the only segment that marks the end of an active range, so it never makes offsets repeat. */
function expireSegment(context: CommandContext, { id }: CommandOf<'expire_segment'>): void {
  const segment = writableSegment(context.state, id);
  if (!segment?.seal?.canExpire) return;

  const { range, startOffset, seal } = segment;
  const reachesAsFar = (other: SegmentState): boolean =>
    other !== segment &&
    other.seal !== null &&
    other.startOffset + other.seal.length >= startOffset + seal.length;
  if (!range.isActive || range.activeSegments > 0 || range.segments.values().some(reachesAsFar))
    deleteSegment(context, id);
}

function deleteSegment({ state, index }: CommandContext, id: MaybeTerm): void {
  const segment = writableSegment(state, id);
  if (!segment?.seal || segment.range.topic.isHeld) return;
  const { range, startOffset, seal } = segment;
  range.expiredEnd = larger(range.expiredEnd, startOffset + seal.length);
  state.recordDeletion(segment, index);
  state.removeSegment(segment);
}

function setReplicas(
  { state, index }: CommandContext,
  { id, replicas, expected }: CommandOf<'set_segment_replicas'>,
): void {
  const segment = writableSegment(state, id);
  if (!segment || (expected !== undefined && state.replicaSet(expected) !== segment.replicas))
    return;
  segment.replicas = state.replicaSet(replicas);
  segment.changedAt = index;
}
