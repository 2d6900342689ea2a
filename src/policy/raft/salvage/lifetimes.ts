/*
 * Separates the topics that have had one name. Since 0.30, a deleted topic keeps its directories until the orphan sweep,
 * and a later topic starts above all its ranges. The range number therefore decides which topic a directory belongs to.
 *
 * Example: "orders" had ranges 0 to 2, and was deleted and created again at range 3. Taking range 3 for a merge of
 * ranges 1 and 2 would serve the deleted records again.
 */
import { addTo } from '../../../basics/lists.js';
import { segmentName } from '../../../format/layout/names.js';
import { elementsOf } from '../../../format/raft/term-access.js';
import type { Lifetime } from './segment-trace.js';
import { isSegmentCommand, seqOf, type RaftCommand, type SurvivorOf } from './survivors.js';

export type Lifetimes = ReadonlyMap<string | null, Lifetime>;

export const NEVER_DELETED: Lifetime = { deletedAt: 0, floor: 0 };

/** The number of the range that a segment command names; `null` for any other command. */
export function rangeNamedBy(command: RaftCommand): number | null {
  return isSegmentCommand(command) ? seqOf(elementsOf(command.id)[0]) : null;
}

function segmentNamedBy(command: RaftCommand): string | null {
  const { topic } = command;
  const [range, seq] = [
    rangeNamedBy(command),
    isSegmentCommand(command) ? seqOf(command.id) : null,
  ];
  if (topic === null || range === null || seq === null) return null;
  return segmentName({ topic, range: BigInt(range), segment: BigInt(seq) });
}

/**
 * The deletions of the surviving log, without those that the server has refused.
 *
 * @param stored the segments that have a directory on a node.
 */
export function loggedLifetimes(
  commands: readonly RaftCommand[],
  stored: ReadonlySet<string>,
): Lifetimes {
  const byTopic = new Map<string | null, RaftCommand[]>();
  for (const command of commands) addTo(byTopic, command.topic, command);

  const lifetimes = new Map<string | null, Lifetime>();
  for (const [topic, own] of byTopic) {
    const lifetime = lifetimeOf(own, stored);
    if (lifetime !== NEVER_DELETED) lifetimes.set(topic, lifetime);
  }
  return lifetimes;
}

function lifetimeOf(commands: readonly RaftCommand[], stored: ReadonlySet<string>): Lifetime {
  let lifetime = NEVER_DELETED;
  let isHeld = false;
  // A broker names only ranges that exist. An operator's split can name any.
  let nextRange = 0;
  for (const command of commands) {
    const range = rangeNamedBy(command);
    if (range !== null) nextRange = Math.max(nextRange, range + 1);
    if (command.kind === 'set_topic_hold' && command.request !== 'invalid')
      isHeld = command.request === 'place';
    if (command.kind === 'delete_topic') lifetime = { ...lifetime, deletedAt: command.index };
    if (command.kind !== 'retire_topic' || isHeld) continue;

    const { firstRange = BigInt(lifetime.floor), index } = command;
    // A retry names a topic that is already deleted.
    if (firstRange === null || firstRange < lifetime.floor) continue;
    const floor = Math.max(nextRange, Number(firstRange) + 1);
    if (!wasWrittenAfter(command, floor, commands, stored)) lifetime = { deletedAt: index, floor };
  }
  return lifetime;
}

/** A broker writes a segment only once it is registered, so such a directory shows that a lost hold refused the deletion. */
function wasWrittenAfter(
  { index }: SurvivorOf<'retire_topic'>,
  floor: number,
  commands: readonly RaftCommand[],
  stored: ReadonlySet<string>,
): boolean {
  const namesOf = (some: readonly RaftCommand[]) =>
    new Set(some.flatMap((command) => segmentNamedBy(command) ?? []));
  const registered = commands.filter(
    (one) =>
      one.kind === 'register_segment' && one.index > index && Number(rangeNamedBy(one)) < floor,
  );
  const earlier = namesOf(commands.filter((one) => one.index < index));
  return !namesOf(registered).difference(earlier).isDisjointFrom(stored);
}
