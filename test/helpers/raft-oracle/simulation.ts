/* Seeded histories of a cluster: its metadata log, and the log directories that go with it. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { TIME, atom, map, term, tuple, type Value } from '../raft/encoder.js';
import { randomFrom, type Random } from '../records/random.js';
import type { RaftEntry } from './files.js';
import { Machine, headOf, sealedEnd, type Range, type Segment, type Topic } from './machine.js';
import { positionOf } from './routing.js';

/** Neighboring seeds give unrelated sequences. */
export const scrambled = (seed: number): Random => randomFrom(Math.imul(seed, 0x9e3779b1) >>> 1);

export function pick<T>(random: Random, items: readonly T[]): T | undefined {
  return items.length > 0 ? items[random(items.length)] : undefined;
}

export const rangeId = ({ topic, seq }: Range): Buffer => tuple(topic.name, seq);
export const segmentId = ({ range, seq }: Pick<Segment, 'range' | 'seq'>): Buffer =>
  tuple(rangeId(range), seq);
export const replicaSet = (nodes: readonly string[]): Buffer[] =>
  nodes.map((node) => tuple(atom('Elixir.Malachi.LogReplication'), atom(node)));

export interface Stored {
  readonly start: number;
  readonly frames: Uint8Array[];
  /** By node, how many of the frames its copy has. */
  readonly copies: Map<string, number>;
}

export type Action = [weight: number, perform: () => unknown];

/** The actions of a running cluster. A subclass chooses the history. */
export abstract class SimulatedCluster {
  readonly nodes: readonly string[];
  readonly log: RaftEntry[] = [];
  protected readonly random: Random;
  protected state = new Machine('strict');
  protected readonly stored = new Map<string, Stored>();
  readonly #written: { id: string; segment: Segment; offset: number; key: string | null }[] = [];
  readonly #replicas: number;
  readonly #racesEarly: boolean;
  /** Records of one size let the seal of a segment fit a later segment of the same name. */
  protected hasEqualRecords = false;
  protected term = 0;
  // In the past, because a salvage stamps its insertions with the present time.
  protected time = TIME - 2e11;

  /** @param racesEarly whether commands lose races at machine version 0, where the outcome depends on the release. */
  constructor(seed: number, nodeCount: number, racesEarly: boolean) {
    this.#racesEarly = racesEarly;
    this.random = scrambled(seed);
    this.nodes = Array.from({ length: nodeCount }, (_, at) => `malachi@n${at + 1}`);
    this.#replicas = Math.min(this.nodes.length, 1 + this.random(4));
  }

  /** Performs random actions on the topics, and creates those that are missing. */
  protected run(names: readonly string[], steps: number): void {
    for (let left = steps; left > 0; left--) {
      const name = String(pick(this.random, names));
      const topic = this.state.topics.get(name);
      if (topic) this.#step(topic);
      else this.submit('create_topic', name, this.random(10) ? 8 : 6);
    }
  }

  /** The acknowledged records that have neither expired nor been purged, in the order of writing. */
  get retained() {
    return this.#written.filter(
      ({ segment, offset }) =>
        this.state.segments.get(segment.name) === segment && offset >= segment.range.purgedBelow,
    );
  }

  /** Removes the overruns of segments with one replica. Such a segment has no failover, which is what leaves an overrun. */
  dropUnreplicatedOverruns(): void {
    for (const { name, replicas, seal } of this.state.segments.values()) {
      if (!seal || replicas.length > 1) continue;
      for (const node of replicas) {
        const copies = this.stored.get(name)?.copies;
        if (copies?.has(node)) copies.set(node, seal.length);
      }
    }
  }

  writeLogDirectory(node: string, root: string): void {
    mkdirSync(root, { recursive: true });
    for (const [name, { start, frames, copies }] of this.stored) {
      if (!copies.has(node)) continue;
      mkdirSync(join(root, name));
      if (frames.length === 0) continue;
      const path = join(root, name, `${String(start).padStart(20, '0')}.log`);
      writeFileSync(path, Buffer.concat(frames.slice(0, copies.get(node))));
    }
  }

  #step(topic: Topic): void {
    const random = this.random;
    const active = topic.ranges.filter(({ isActive }) => isActive);
    const [range, any] = [pick(random, active), pick(random, topic.ranges)];
    if (!range || !any) return;
    const weighted = this.actions(range, any, active).flatMap(([weight, action]) =>
      Array<typeof action>(weight).fill(action),
    );
    pick(random, weighted)?.();
  }

  /** @param range an active range. `any` is a range of the same topic, and may be retired. */
  protected actions(range: Range, any: Range, active: readonly Range[]): Action[] {
    const [random, { topic }] = [this.random, range];
    return [
      [12, () => this.produce(topic)],
      [4, () => this.seal(range)],
      [2, () => topic.ranges.length < 9 && this.#replace([range])],
      [2, () => this.#merge(range, active)],
      [3, () => this.#expire(any)],
      [4, () => this.commit(topic, active)],
      [2, () => this.#moveReplica(any)],
      [1, () => this.#hold(topic)],
      [1, () => this.purge(any, random(this.endOf(any) + 1))],
      [4, () => (this.#racesEarly || this.state.version > 0) && this.#refused(range, any)],
      [1, () => this.elect(random(2) ? 11 : this.state.version)],
    ];
  }

  #append(body: Buffer): boolean {
    const bytes = term(body);
    this.log.push({ term: this.term, bytes });
    return this.state.apply(bytes);
  }

  protected elect(version: number): void {
    this.term++;
    this.#append(tuple(atom('noop'), { ts: ++this.time }, version));
  }

  protected submit(name: string, ...args: Value[]): boolean {
    const command = tuple(atom(name), ...args);
    return this.#append(tuple(atom('$usr'), { ts: ++this.time }, command, atom('noreply')));
  }

  #somewhere(): Buffer[] {
    const first = this.random(this.nodes.length);
    return replicaSet([...this.nodes, ...this.nodes].slice(first, first + this.#replicas));
  }

  protected register(range: Range, seq: number, start: number): boolean {
    const format = this.state.version >= 10 && this.random(2) ? [atom('record')] : [];
    const id = segmentId({ range, seq });
    return this.submit('register_segment', rangeId(range), id, this.#somewhere(), start, ...format);
  }

  /** Registers the next segment of a range. */
  protected open(range: Range): void {
    this.register(range, (range.segments.at(-1)?.seq ?? -1) + 1, this.endOf(range));
  }

  #valueSize(key: string | null): number {
    if (!this.hasEqualRecords) return 1 + this.random(30);
    return 20 - (key === null ? 0 : 4 + key.length);
  }

  protected recordTime(): number {
    return ++this.time;
  }

  protected endOf(range: Range): number {
    const head = headOf(range);
    return head ? head.start + this.framesOf(head).length : (sealedEnd(range) ?? 0);
  }

  protected framesOf({ name }: Segment): readonly Uint8Array[] {
    return this.stored.get(name)?.frames ?? [];
  }

  protected produce(topic: Topic): void {
    const random = this.random;
    for (let records = 1 + random(8); records > 0; records--) {
      const key = random(20) ? `key-${random(40)}` : null;
      const position = positionOf(key, topic.bits);
      for (const range of topic.ranges) {
        if (!range.isActive || position < range.low || position >= range.high) continue;
        if (!headOf(range)) this.open(range);
        const segment = headOf(range);
        // The node can stop between the registration and the first write.
        if (!segment || random(30) === 0) return;
        const offset = this.store(segment, key, segment.replicas);
        this.#written.push({ id: `${segment.name}@${offset}`, segment, offset, key });
      }
    }
  }

  protected store({ name, start }: Segment, key: string | null, nodes: readonly string[]): number {
    const stored: Stored = this.stored.get(name) ?? { start, frames: [], copies: new Map() };
    this.stored.set(name, stored);
    const offset = start + stored.frames.length;
    const frame = encodeFrame({
      offset: BigInt(offset),
      timestamp: BigInt(this.recordTime()),
      key: key === null ? null : Buffer.from(key),
      value: Buffer.alloc(this.#valueSize(key), 'v'),
      headers: [],
    });
    stored.frames.push(frame);
    for (const node of nodes) stored.copies.set(node, stored.frames.length);
    return offset;
  }

  /** Sometimes leaves an overrun on one replica, or a lagging copy on another. */
  protected seal(range: Range): void {
    const [random, segment] = [this.random, headOf(range)];
    if (!segment) return;
    const { length } = this.framesOf(segment);
    const [primary = '', , third] = segment.replicas;
    const last = this.#written.findLast((record) => record.segment === segment);
    if (last && random(6) === 0) this.store(segment, last.key, [primary]);
    if (third && length > 1 && random(4) === 0)
      this.stored.get(segment.name)?.copies.set(third, length - 1);
    this.submitSeal(segment, length);
  }

  protected submitSeal(segment: Segment, length: number): boolean {
    const bytes = Buffer.concat(this.framesOf(segment).slice(0, length)).length;
    const sizes = this.state.version >= 10 && this.random(2) ? [bytes, bytes] : [bytes];
    return this.submit('seal_segment', segmentId(segment), length, ...sizes, this.time);
  }

  #replace(parents: readonly Range[]): void {
    for (const range of parents) this.seal(range);
    this.submit(parents.length > 1 ? 'merge_ranges' : 'split_range', ...parents.map(rangeId));
  }

  #merge(range: Range, active: readonly Range[]): void {
    const size = range.high - range.low;
    const buddy = active.find(({ low, high }) => low === (range.low ^ size) && high - low === size);
    if (buddy) this.#replace([range, buddy]);
  }

  /** An active range keeps its newest segment, so that no segment name is used twice. */
  #expire({ segments: [oldest, next], isActive }: Range): void {
    if (oldest?.seal && (next || !isActive)) this.delete(oldest);
  }

  /** A replica sometimes misses the deletion, and keeps an orphan. */
  protected delete(segment: Segment): boolean {
    if (!this.submit('delete_segment', segmentId(segment))) return false;
    const copies = this.stored.get(segment.name)?.copies;
    for (const node of this.nodes) if (this.random(8)) copies?.delete(node);
    return true;
  }

  protected commit(topic: Topic, active: readonly Range[]): void {
    const random = this.random;
    const group = random(2) ? 'billing' : 'search';
    const offsets = active.flatMap((range, at): [Value, Value][] => {
      if (at > 0 && random(2)) return [];
      const source = random(2) ? range.parents.length : random(range.parents.length + 1);
      const end = this.endOf(range.parents[source] ?? range);
      const position = tuple(source, random(2) ? end : random(end + 1));
      return [[rangeId(range), random(10) ? position : atom('start')]];
    });
    const generation = this.join(group, topic);
    this.submit('commit_offset', group, topic.name, map(...offsets), ...generation);
  }

  /** Opens the group if necessary. Returns the generation of its next commit, unless that has none. */
  protected join(group: string, { name }: Topic): number[] {
    const random = this.random;
    if (this.state.version >= 8 && random(4) === 0) this.submit('open_group', group, name);
    const opened = this.state.consumers.get(`${name}/${group}`)?.opened ?? 0;
    // A member of the previous generation is fenced.
    return opened > 0 ? [(opened - Number(random(6) === 0)) * 2 ** 32] : [];
  }

  /** Replaces the first replica by a spare node, or else rotates the set. */
  #moveReplica({ segments }: Range): void {
    const segment = pick(this.random, segments);
    if (!segment) return;
    const { replicas } = segment;
    const [old = '', ...rest] = replicas;
    const spare = this.nodes.find((node) => !replicas.includes(node)) ?? old;
    const expected = this.state.version >= 7 ? [replicaSet(replicas)] : [];
    const id = segmentId(segment);
    this.submit('set_segment_replicas', id, replicaSet([...rest, spare]), ...expected);
    const copies = this.stored.get(segment.name)?.copies;
    if (!copies || spare === old) return;
    copies.set(spare, segment.seal?.length ?? this.framesOf(segment).length);
    if (this.random(3)) copies.delete(old);
  }

  #hold({ name, isHeld }: Topic): void {
    if (this.state.version >= 11)
      this.submit('set_topic_hold', name, isHeld ? atom('nil') : { reason: 'audit', actor: 'law' });
  }

  protected purge(range: Range, offset: number): boolean {
    if (this.state.version < 9) return false;
    return this.submit('set_range_starts', range.topic.name, map([rangeId(range), offset]));
  }

  /** Submits a command that has lost a race, or that was invalid from the start. */
  #refused(range: Range, any: Range): void {
    const [head, last] = [headOf(range), range.segments.at(-1)];
    const sealed = any.segments.findLast(({ seal }) => seal);
    const other = range.topic.ranges.find(
      ({ low, high }) => high - low !== range.high - range.low || low === range.low,
    );
    const attempts = [
      () => this.submit('create_topic', range.topic.name, range.topic.bits),
      last && (() => this.register(range, last.seq, last.start)),
      head && (() => this.register(range, head.seq + 1, this.endOf(range))),
      !any.isActive &&
        (() => this.register(any, (any.segments.at(-1)?.seq ?? 8) + 1, this.endOf(any))),
      sealed && (() => this.submitSeal(sealed, this.framesOf(sealed).length)),
      head && (() => this.submit('split_range', rangeId(range))),
      !any.isActive && (() => this.submit('split_range', rangeId(any))),
      other && (() => this.submit('merge_ranges', rangeId(range), rangeId(other))),
      head && (() => this.submit('delete_segment', segmentId(head))),
      last && !head && (() => this.purge(range, this.endOf(range) + 3)),
    ];
    const attempt = pick(
      this.random,
      attempts.filter((one) => typeof one === 'function'),
    );
    if (attempt?.()) throw new Error(`entry ${this.log.length} should have been refused`);
  }
}

export class Simulation extends SimulatedCluster {
  constructor(seed: number, nodeCount = seed % 2 ? 1 : 3, racesEarly = true) {
    super(seed, nodeCount, racesEarly);
    this.elect(this.random(3) ? 11 : 0);
    const names = this.random(3) ? ['orders'] : ['orders', 'audit'];
    this.run(names, 15 + this.random(45));
  }
}
