/*
 * Makes each topic of the new log start at its first range. A creation takes the floor of the group, and the floor only
 * rises. So the topics must be created in the order of their first ranges, and before a deletion raises the floor past them.
 */
import { newCommand } from '../../../control-plane/raft/command-shapes.js';
import { firstRangeOf } from '../../../control-plane/raft/machine-state.js';
import type { DraftLog } from './draft.js';
import { refuseTopic } from './refusal.js';
import { keyBitsOf, type TopicTrace } from './segment-trace.js';
import type { SurvivorOf } from './survivors.js';

export class TopicFloors {
  readonly #draft: DraftLog;
  readonly #roots: ReadonlyMap<TopicTrace, number | null>;
  /** The topics whose deleted predecessor may still be in the draft. */
  readonly #succeeding: Set<TopicTrace>;

  /** @param roots the first range of each topic; `null` if any number fits. */
  constructor(draft: DraftLog, roots: ReadonlyMap<TopicTrace, number | null>) {
    this.#draft = draft;
    this.#roots = roots;
    this.#succeeding = new Set(roots.keys().filter(({ lifetime }) => lifetime.floor > 0));
  }

  /**
   * Inserts the deletions that are due before the entry `index`. A surviving one has no effect if it names another
   * first range than the draft has, because an earlier deletion is lost.
   */
  deleteBefore(index: number): void {
    for (const topic of this.#succeeding) {
      const { name, lifetime } = topic;
      if (lifetime.deletedAt >= index) continue;
      this.#succeeding.delete(topic);
      if (lifetime.deletedAt === 0 || !this.#draft.state.topics.has(name)) continue;
      this.#createBelow(this.#floorAfter(name));
      this.#draft.insert(name, name, newCommand.retireTopic(name));
    }
  }

  /** Applies a survivor that can raise the floor. */
  apply(command: SurvivorOf<'retire_topic' | 'raise_floors'>): void {
    const isRaise = command.kind === 'raise_floors';
    this.#createBelow(isRaise ? Number(command.rangeSeq) : this.#floorAfter(command.topic));
    this.#draft.apply(command);
  }

  /** Raises the floor for a topic that is about to be created. */
  prepare(topic: TopicTrace): void {
    if (!this.#draft.state.topics.has(topic.name))
      this.#raise(topic, this.#roots.get(topic) ?? topic.lifetime.floor);
  }

  /** Creates a missing topic, if it has segments or a later creation. */
  create(topic: TopicTrace): void {
    const { name, ranges, createdBits } = topic;
    const exists = createdBits !== null || ranges.values().some(({ proven }) => proven.length > 0);
    if (!exists || this.#draft.state.topics.has(name)) return;
    this.prepare(topic);
    this.#draft.insert(name, name, newCommand.createTopic(name, keyBitsOf(topic)));
  }

  /**
   * Keeps every later topic from taking the directories of a deleted one. Call it once all topics are created.
   *
   * @throws RefusedError `ERAFT` if a topic starts at another range than its history needs.
   */
  finish(): void {
    for (const [topic, root] of this.#roots) {
      this.#raise(topic, topic.lifetime.floor);
      const state = this.#draft.state.topics.get(topic.name);
      if (state && root !== null && Number(firstRangeOf(state)) !== root)
        throw refuseTopic(topic.name, `topic ${topic.name} cannot start at range ${root}`);
    }
  }

  #floorAfter(name: string | null): number {
    const topic = name === null ? undefined : this.#draft.state.topics.get(name);
    return topic ? Number(topic.nextRangeSeq) : 0;
  }

  #raise({ name }: TopicTrace, floor: number): void {
    if (floor <= this.#draft.state.rangeSeqFloor) return;
    this.#createBelow(floor);
    this.#draft.insert(name, name, newCommand.raiseRangeFloor(floor));
  }

  #createBelow(floor: number): void {
    if (floor <= this.#draft.state.rangeSeqFloor) return;
    const isDue = ([{ lifetime }, root]: readonly [TopicTrace, number | null]): boolean =>
      root !== null && root < floor && lifetime.deletedAt <= this.#draft.index;
    const due = [...this.#roots].filter(isDue).sort(([, a], [, b]) => Number(a) - Number(b));
    for (const [topic] of due) if (!this.#succeeding.has(topic)) this.create(topic);
  }
}
