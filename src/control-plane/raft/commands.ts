/*
 * The commands of the server's metadata state machine. The log also contains commands that the
 * server refused, so each handler checks the same preconditions and changes nothing if one fails.
 * `release-rules.ts` decides whether the looser rules of release 0.7.8 apply.
 */
import { larger, smaller } from '../../basics/bigints.js';
import { isTopicName } from '../../format/layout/names.js';
import {
  asUnsigned,
  elementsOf,
  fieldOf,
  keyOf,
  pairsOf,
  textOf,
  unsignedOf,
  type MaybeTerm,
} from '../../format/raft/term-access.js';
import { loadFences, loadPositions, markInherited } from './consumer-groups.js';
import {
  segmentSeq,
  type MachineState,
  type RangeState,
  type SegmentState,
  type TopicState,
} from './machine-state.js';
import { recordBeginning } from './new-beginnings.js';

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

export type Arguments = readonly MaybeTerm[];
export type Handler = (context: CommandContext, args: Arguments) => void;

/** Later versions are replayed by the same rules, because existing commands keep their meaning. */
export const NEWEST_MACHINE_VERSION = 12;

const FIRST_EXPORT_WITH_FENCES = 8;

/** These commands affect neither segments nor consumer groups. */
export const IGNORED_COMMANDS = ['bind_topic_policy', 'define_policy', 'set_topic_policy'];

/** By `name/argument count`: the machine version that introduced the command, and its handler. */
export const COMMANDS: Readonly<Record<string, readonly [since: number, handler: Handler]>> = {
  'create_topic/2': [0, createTopic],
  'seal_topic/1': [0, sealTopic],
  'delete_topic/1': [0, deleteTopic],
  'set_topic_hold/2': [11, setHold],
  'set_range_starts/2': [9, setRangeStarts],
  'split_range/1': [0, splitRange],
  'merge_ranges/2': [0, mergeRanges],
  'register_segment/4': [0, registerSegment],
  'register_segment/5': [10, registerSegment],
  'seal_segment/4': [0, sealSegment],
  'seal_segment/5': [10, sealSegment],
  'delete_segment/1': [0, deleteSegment],
  'set_segment_replicas/2': [0, setReplicas],
  'set_segment_replicas/3': [7, setReplicas],
  'begin_migration/1': [0, migration((state, { name }) => state.migrating.add(name))],
  'end_migration/1': [0, migration((state, { name }) => state.migrating.delete(name))],
  'extract_topic/1': [0, migration(extractTopic)],
  'insert_topic/1': [0, insertTopic],
};

function findTopic(state: MachineState, term: MaybeTerm): TopicState | undefined {
  const name = textOf(term);
  return name === null ? undefined : state.topics.get(name);
}

function writableTopic(state: MachineState, name: MaybeTerm): TopicState | null {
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

function migration(change: (state: MachineState, topic: TopicState) => unknown): Handler {
  return ({ state }, [name]) => {
    const topic = findTopic(state, name);
    if (topic) change(state, topic);
  };
}

function createTopic({ state }: CommandContext, [term, bits]: Arguments): void {
  const name = textOf(term);
  if (name === null || !isTopicName(name) || state.topics.has(name)) return;
  if (typeof bits === 'bigint' && bits >= 1n && bits <= 32n)
    state.addRange(state.addTopic(name), 0n, 1n << bits, []);
}

function sealTopic({ state }: CommandContext, [name]: Arguments): void {
  writableTopic(state, name)?.ranges.forEach((range) => (range.isActive = false));
}

function deleteTopic({ state, index }: CommandContext, [name]: Arguments): void {
  const topic = writableTopic(state, name);
  if (!topic || topic.isHeld) return;
  for (const { segments } of topic.ranges.values())
    for (const segment of segments) state.recordDeletion(segment, index);
  state.removeTopic(topic);
  markInherited(state, topic.name);
}

function extractTopic(state: MachineState, topic: TopicState): void {
  state.removeTopic(topic);
  state.consumers.delete(topic.name);
}

function insertTopic({ state, version, index }: CommandContext, [exported]: Arguments): void {
  const format = fieldOf(exported, 'export_format');
  if (format === undefined || asUnsigned(format) <= version) {
    state.load(exported, index);
    loadPositions(state, exported, index);
    if (format !== undefined && asUnsigned(format) >= FIRST_EXPORT_WITH_FENCES)
      loadFences(state, exported);
  }
}

function setHold({ state, index }: CommandContext, [name, hold]: Arguments): void {
  const topic = writableTopic(state, name);
  const isValid = (key: string): boolean => {
    const text = textOf(fieldOf(hold, key));
    return (
      text !== null &&
      Buffer.byteLength(text) <= 1024 &&
      /^[^\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+$/u.test(text)
    );
  };
  if (topic?.isHeld && hold === 'nil') topic.releasedAt = index;
  if (
    topic &&
    (hold === 'nil' || (pairsOf(hold)?.length === 2 && isValid('reason') && isValid('actor')))
  )
    topic.isHeld = hold !== 'nil';
}

function setRangeStarts({ state, index }: CommandContext, [name, starts]: Arguments): void {
  const topic = writableTopic(state, name);
  const pairs = pairsOf(starts);
  if (!topic || topic.isHeld || !pairs) return;
  const purges = pairs.flatMap(([id, start]) => {
    const range = topic.ranges.get(keyOf(id));
    const offset = unsignedOf(start);
    if (!range || offset === null) return [];
    const newStart = larger(range.purges.at(-1)?.offset ?? offset, offset);
    const passesEnd =
      range.activeSegments === 0 && range.sealedEnd !== null && newStart > range.sealedEnd;
    return passesEnd ? [] : { range, offset: newStart };
  });
  if (purges.length === pairs.length)
    for (const { range, offset } of purges) range.purges.push({ offset, index });
}

function splitRange({ state, allowsEarlyRule }: CommandContext, [id]: Arguments): void {
  const range = activeRange(state, id);
  if (!range || range.keyEnd - range.keyStart < 2n) return;
  const { topic, keyStart, keyEnd } = range;
  if (!passesLaterRule(range.activeSegments === 0, topic, allowsEarlyRule)) return;
  const middle = (keyStart + keyEnd) / 2n;
  const parents = [...range.parents, range.key];
  range.isActive = false;
  state.addRange(topic, keyStart, middle, parents);
  state.addRange(topic, middle, keyEnd, parents);
}

function mergeRanges({ state, allowsEarlyRule }: CommandContext, ids: Arguments): void {
  const [a, b] = ids.map((id) => activeRange(state, id));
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
  [rangeId, id, replicas, start, format = 'record']: Arguments,
): void {
  const range = activeRange(state, rangeId);
  if (!range) {
    // The server had a range that the replay did not create or closed early, so it followed other rules.
    const topic = findTopic(state, elementsOf(rangeId)[0]);
    if (!topic) return;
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
  if (format !== 'record' && format !== 'batch') {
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

function sealSegment({ state, index, allowsEarlyRule }: CommandContext, args: Arguments): void {
  const [id, length, bytes] = args;
  const segment = writableSegment(state, id);
  if (!segment) {
    // A broker seals only a segment that it could register.
    state.contradictsStrictRules ||= state.earlySegments.has(keyOf(id));
    return;
  }
  if (segment.seal) {
    const isRepeated = segment.seal.length === length && segment.seal.byteSize === bytes;
    if (isRepeated || !allowsEarlyRule()) return;
    // Releases at machine version 0 disagree on which of two seals counts.
    segment.range.topic.isDisputed = true;
  }
  const seal = {
    length: asUnsigned(length),
    byteSize: asUnsigned(bytes),
    at: unsignedOf(args.at(-1)),
  };
  state.putSegment({ ...segment, seal, changedAt: index });
}

function deleteSegment({ state, index }: CommandContext, [id]: Arguments): void {
  const segment = writableSegment(state, id);
  if (!segment?.seal || segment.range.topic.isHeld) return;
  const { range, startOffset, seal } = segment;
  range.expiredEnd = larger(range.expiredEnd, startOffset + seal.length);
  state.recordDeletion(segment, index);
  state.removeSegment(segment);
}

function setReplicas({ state, index }: CommandContext, [id, replicas, expected]: Arguments): void {
  const segment = writableSegment(state, id);
  if (!segment || (expected !== undefined && state.replicaSet(expected) !== segment.replicas))
    return;
  segment.replicas = state.replicaSet(replicas);
  segment.changedAt = index;
}
