/* The consumer groups of the server's metadata state machine. */
import { compareBigints } from '../../basics/bigints.js';
import {
  elementsOf,
  fieldOf,
  keyOf,
  pairsOf,
  textOf,
  unsignedOf,
  type MaybeTerm,
} from '../../format/raft/term-access.js';
import type { TopicPosition } from '../consumer-positions.js';
import { compareUtf8 } from '../utf8-order.js';
import type { Cursor, GroupState, MachineState, TopicState } from './machine-state.js';
import { predatesBeginning } from './new-beginnings.js';

export interface RangeCursor<Key = string> {
  readonly key: Key;
  readonly cursor: Cursor | null;
}

export interface OffsetCommit<Key = string> {
  readonly group: string;
  readonly topic: string;
  readonly cursors: readonly RangeCursor<Key>[];
  /** `null` for a commit that is not fenced. */
  readonly generation: number | bigint | null;
}

const LOWEST_GENERATION = 0;

export const nameOf = (term: MaybeTerm): string => textOf(term) ?? keyOf(term);

function cursorOf(term: MaybeTerm): Cursor | null {
  const elements = elementsOf(term);
  const source = unsignedOf(elements[0]);
  const offset = unsignedOf(elements[1]);
  return source === null || offset === null ? null : { source: Number(source), offset };
}

function groupState({ consumers }: MachineState, topic: string, group: string): GroupState {
  const existing = consumers.get(topic)?.get(group);
  if (existing) return existing;
  const created: GroupState = { epoch: null, positions: new Map(), prunedAt: null };
  consumers.set(topic, (consumers.get(topic) ?? new Map<string, GroupState>()).set(group, created));
  return created;
}

export function openGroup(state: MachineState, topic: string, group: string): void {
  if (isMoved(state, topic)) return;
  const consumer = groupState(state, topic, group);
  consumer.epoch = (consumer.epoch ?? state.groupEpochFloor) + 1;
}

function isMoved(state: MachineState, topic: string): boolean {
  return state.migrating.has(topic) || state.isCeded(topic);
}

/** @param lastChange the index of the last entry that could have changed a range. */
export function commitOffsets(
  state: MachineState,
  { group, topic, cursors, generation }: OffsetCommit,
  lastChange: number,
): void {
  if (isMoved(state, topic)) return;
  const consumer = groupState(state, topic, group);
  if (generation !== null) {
    const epoch = consumer.epoch ?? state.groupEpochFloor;
    if (isFenced(consumer, epoch, cursors, generation)) return;
    consumer.epoch = epoch;
  }
  const { positions } = consumer;
  for (const { key, cursor } of cursors) {
    const position = positions.get(key);
    if (position) {
      position.generation = generation ?? position.generation;
      // A consumer that receives nothing can commit its old position again, which proves no new record.
      if (isSameCursor(position.cursor, cursor)) continue;
      position.cursor = cursor;
      position.movedAt = lastChange;
      position.isInherited = false;
    } else if (isActiveRange(state, topic, key))
      positions.set(key, {
        cursor,
        generation: generation ?? LOWEST_GENERATION,
        movedAt: lastChange,
        isInherited: false,
      });
  }
  if (consumer.prunedAt === lastChange) return;
  consumer.prunedAt = lastChange;
  for (const key of positions.keys()) if (!isActiveRange(state, topic, key)) positions.delete(key);
}

function isSameCursor(a: Cursor | null, b: Cursor | null): boolean {
  if (!a || !b) return a === b;
  // An offset is a number or a bigint, which `===` would tell apart.
  return a.source === b.source && a.offset >= b.offset && a.offset <= b.offset;
}

function isFenced(
  { positions }: GroupState,
  epoch: number,
  cursors: OffsetCommit['cursors'],
  generation: number | bigint,
): boolean {
  // `open_group` increments the upper 32 bits of the generation, which fences earlier coordinators.
  return (
    generation < epoch * 2 ** 32 ||
    cursors.some(({ key }) => (positions.get(key)?.generation ?? generation) > generation)
  );
}

function isActiveRange({ ranges }: MachineState, topic: string, key: string): boolean {
  const range = ranges.get(key);
  return range?.isActive === true && range.topic.name === topic;
}

/** The lowest epoch that fences every coordinator of the topic. */
export function epochAfter({ consumers }: MachineState, topic: string): number {
  const epochs = [...(consumers.get(topic)?.values() ?? [])].flatMap(({ epoch }) => epoch ?? []);
  return epochs.reduce((lowest, epoch) => Math.max(lowest, epoch + 1), 0);
}

/** `delete_topic` keeps the topic's positions, and a new topic of the same name inherits them. */
export function markInherited({ consumers }: MachineState, topic: string): void {
  for (const { positions } of consumers.get(topic)?.values() ?? [])
    for (const position of positions.values()) position.isInherited = true;
}

/** Loads the positions of a snapshot, or of the export of one topic. */
export function loadPositions(state: MachineState, stored: MaybeTerm, index: number): void {
  const load = (topic: MaybeTerm, group: MaybeTerm, offsets: MaybeTerm): void => {
    const consumer = groupState(state, nameOf(topic), nameOf(group));
    consumer.positions.clear();
    for (const [range, position] of pairsOf(offsets) ?? []) {
      const cursor = cursorOf(position);
      consumer.positions.set(keyOf(range), {
        cursor,
        generation: LOWEST_GENERATION,
        movedAt: index,
        isInherited: false,
      });
    }
  };
  for (const [key, offsets] of pairsOf(fieldOf(stored, 'committed_offsets')) ?? []) {
    const [group, topic] = elementsOf(key);
    load(topic, group, offsets);
  }
  for (const [group, offsets] of pairsOf(fieldOf(stored, 'offsets')) ?? [])
    load(fieldOf(fieldOf(stored, 'topic'), 'name'), group, offsets);
}

/** Loads the fences in the export of a topic: for each group, an epoch and a generation for each range. */
export function loadFences(state: MachineState, exported: MaybeTerm): void {
  const topic = nameOf(fieldOf(fieldOf(exported, 'topic'), 'name'));
  for (const [group, fence] of pairsOf(fieldOf(exported, 'fences')) ?? []) {
    const consumer = groupState(state, topic, nameOf(group));
    const epoch = unsignedOf(fieldOf(fence, 'epoch'));
    if (epoch !== null) consumer.epoch = Number(epoch);
    for (const [range, generation] of pairsOf(fieldOf(fence, 'generations')) ?? []) {
      const position = consumer.positions.get(keyOf(range));
      if (position) position.generation = unsignedOf(generation) ?? position.generation;
    }
  }
}

/** Lists each group's furthest position in every range that the group is reading. */
export function positionsIn({ consumers }: MachineState, topic: TopicState): TopicPosition[] {
  const result = [...(consumers.get(topic.name) ?? [])].flatMap(([group, { positions }]) => {
    const furthest = new Map<bigint, TopicPosition>();
    for (const [key, { cursor, isInherited, movedAt }] of positions) {
      const parents = topic.ranges.get(key)?.parents;
      const source = cursor && parents && [...parents, key][cursor.source];
      const state = source ? topic.ranges.get(source) : undefined;
      if (!cursor || !state || state.seq === null) continue;
      const range = state.seq;
      const offset = BigInt(cursor.offset);
      if (offset < (furthest.get(range)?.offset ?? offset)) continue;
      const isExpired = !isInherited && predatesBeginning({ offset, index: movedAt }, state);
      furthest.set(range, {
        group,
        range,
        offset,
        ...(isInherited && { inherited: true }),
        ...(isExpired && { expired: true }),
      });
    }
    return [...furthest.values()];
  });
  return result.sort((a, b) => compareUtf8(a.group, b.group) || compareBigints(a.range, b.range));
}
