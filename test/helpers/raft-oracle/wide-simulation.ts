/*
 * The wide profile of the simulation. It adds ranges that expire completely, reused segment names, empty sealed
 * segments, policy bindings, group epochs and wrong producer clocks, failovers and preallocated files, and can
 * continue from a salvaged log.
 */
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { atom } from '../raft/encoder.js';
import type { Disks, RaftEntry } from './files.js';
import { Machine, headOf, sealedEnd, type Range, type Segment, type Topic } from './machine.js';
import { positionOf } from './routing.js';
import { SimulatedCluster, pick, type Action, type Stored } from './simulation.js';

const CURRENT_VERSION = 11;
/** In milliseconds. Each command and record takes one. */
const CLOCK_ERRORS = [20, -20, 60_000, -60_000, 86_400_000, -86_400_000];

const KEYS = Array.from({ length: 40 }, (_, n) => `key-${n}`);

export interface Profile {
  /** Gives the same history, but with correct record times. */
  readonly hasRightClocks?: boolean;
  /** `false` omits failovers and preallocation, which gives the seed another history. */
  readonly hasFailovers?: boolean;
}

export class WideSimulation extends SimulatedCluster {
  /** How far the producers' clocks are ahead, in milliseconds. */
  readonly clockError: number;
  readonly #hasFailovers: boolean;
  readonly #padding: Buffer;
  readonly #names: readonly string[];
  /** Where each range without segments continues. The server forgets this when it restarts. */
  readonly #next = new Map<Range, { seq: number; start: number }>();
  /** By consumer, for the groups that have members. */
  readonly #rebalances = new Map<string, number>();
  /** By segment name, the nodes whose copy was fenced. */
  readonly #fences = new Map<string, readonly string[]>();
  /** By name, the last expired segment that had records. */
  readonly #expired = new Map<string, Stored>();
  readonly #oldCopies: (Stored & { name: string; node: string })[] = [];

  constructor(seed: number, { hasRightClocks = false, hasFailovers = true }: Profile = {}) {
    super(seed, seed % 2 ? 1 : 3, false);
    const { random } = this;
    const error = random(2) ? 0 : Number(pick(random, CLOCK_ERRORS));
    this.clockError = hasRightClocks ? 0 : error;
    this.hasEqualRecords = random(2) === 0;
    this.#names = random(3) ? ['orders'] : ['orders', 'audit'];
    this.#hasFailovers = hasFailovers;
    this.#padding = Buffer.alloc(hasFailovers && random(2) ? 512 : 0);
    this.elect(random(8) ? CURRENT_VERSION : 0);
    this.run(this.#names, 8 + random(40));
    this.#interruptSeals();
  }

  /** Starts the cluster on the result of a salvage, writes to every topic, and performs more actions. */
  resume(log: readonly RaftEntry[], disks: Disks): void {
    this.log.splice(0, Infinity, ...log);
    this.state = new Machine('strict');
    for (const { bytes } of log) this.state.apply(bytes);
    this.term = log.at(-1)?.term ?? 0;
    this.time = Date.now();
    this.#load(disks);
    this.#restart();
    for (const range of this.state.ranges.values()) {
      const head = headOf(range);
      // A fenced copy accepts no records, so the server must seal the segment first.
      if (head && this.#fences.has(head.name)) this.submitSeal(head, this.framesOf(head).length);
    }
    for (const topic of this.state.topics.values()) this.produce(topic);
    this.run(this.#names, 4 + this.random(20));
    this.#interruptSeals();
  }

  /** Empties the log directory of one node, unless it is the only one. */
  loseVolume(node: string): void {
    if (this.nodes.length > 1) for (const { copies } of this.stored.values()) copies.delete(node);
  }

  /**
   * Lets a range begin again, and gives the third node the expired segments under the names that are live on the other
   * two. With three replicas that node is inside the replica set, and with two it is outside.
   *
   * @returns the frames of the retained records, or `null` if no name qualifies.
   */
  leaveOldCopies(): Uint8Array[] | null {
    const range = [...this.state.ranges.values()].find(({ isActive }) => isActive);
    for (let lives = 0; range && lives < 2; lives++) {
      this.#idle(range);
      this.#restart();
      for (let segments = 1 + this.random(3); segments > 0; segments--) {
        this.seal(range);
        this.produce(range.topic);
      }
    }
    for (const segment of range?.segments ?? []) {
      const { name, replicas } = segment;
      const [live, old] = [this.stored.get(name), this.#expired.get(name)];
      const witnesses = replicas.slice(0, 2).filter((one) => live?.copies.get(one));
      const node = this.nodes.find((one) => !witnesses.includes(one));
      if (!old || witnesses.length < 2 || node === undefined) continue;
      live?.copies.delete(node);
      this.#oldCopies.push({ ...old, name, node });
    }
    // Without any Raft state, a salvage assumes the default number of key bits.
    const hasOtherBits = [...this.state.topics.values()].some(({ bits }) => bits !== 8);
    if (this.#oldCopies.length === 0 || hasOtherBits) return null;
    return this.retained.flatMap(
      ({ segment, offset }) => this.framesOf(segment)[offset - segment.start] ?? [],
    );
  }

  override writeLogDirectory(node: string, root: string): void {
    super.writeLogDirectory(node, root);
    for (const { name, start, frames } of this.#oldCopies.filter((copy) => copy.node === node)) {
      mkdirSync(join(root, name));
      writeFileSync(
        join(root, name, `${String(start).padStart(20, '0')}.log`),
        Buffer.concat(frames),
      );
    }
    for (const [name, { start, frames, copies }] of this.stored) {
      if (!copies.has(node)) continue;
      const stem = join(root, name, String(start).padStart(20, '0'));
      if (this.#fences.get(name)?.includes(node)) {
        writeFileSync(join(root, name, 'SEALED'), '');
        if (copies.get(node) === 0) rmSync(`${stem}.log`, { force: true });
        else writeFileSync(`${stem}.sealed`, '');
      } else if (frames.length > 0) appendFileSync(`${stem}.log`, this.#padding);
    }
  }

  protected override actions(range: Range, any: Range, active: readonly Range[]): Action[] {
    return [
      ...super.actions(range, any, active),
      [3, () => this.#idle(any)],
      [1, () => any.topic.ranges.forEach((one) => this.#idle(one))],
      [2, () => this.#restart()],
      [2, () => this.#openStream(range)],
      [2, () => this.#bind(range.topic)],
      [2, () => this.purge(range, this.endOf(range))],
      [1, () => this.submit('create_topic', range.topic.name, range.topic.bits)],
      [3, () => this.commit(range.topic, active)],
      [this.#hasFailovers ? 3 : 0, () => this.#failOver(range)],
    ];
  }

  protected override open(range: Range): void {
    const last = range.segments.at(-1);
    const seq = last ? last.seq + 1 : (this.#next.get(range)?.seq ?? 0);
    if (!this.register(range, seq, this.endOf(range))) throw new Error('a registration is refused');
    // The orphan sweep has removed any earlier segment of this name.
    this.stored.delete(`${range.name}-s${seq}`);
    this.#fences.delete(`${range.name}-s${seq}`);
  }

  protected override endOf(range: Range): number {
    return range.segments.length > 0 ? super.endOf(range) : (this.#next.get(range)?.start ?? 0);
  }

  protected override recordTime(): number {
    return super.recordTime() + this.clockError;
  }

  /** Usually only the primary's copy is fenced. Fencing creates the directory of an empty segment. */
  protected override submitSeal(segment: Segment, length: number): boolean {
    if (!super.submitSeal(segment, length)) return false;
    const { name, start, replicas } = segment;
    const fenced = this.random(3) ? replicas.slice(0, 1) : replicas;
    const stored = this.stored.get(name) ?? {
      start,
      frames: [],
      copies: new Map<string, number>(),
    };
    this.stored.set(name, stored);
    if (stored.frames.length === 0) for (const node of fenced) stored.copies.set(node, 0);
    this.#fences.set(
      name,
      fenced.filter((node) => stored.copies.get(node) === length),
    );
    return true;
  }

  protected override delete(segment: Segment): boolean {
    const { range, seq } = segment;
    const start = sealedEnd(range) ?? 0;
    if (!super.delete(segment)) return false;
    const stored = this.stored.get(segment.name);
    if (stored?.frames.length) this.#expired.set(segment.name, stored);
    if (range.segments.length === 0) this.#next.set(range, { seq: seq + 1, start });
    return true;
  }

  /** A group is opened whenever it gains a first member. */
  protected override join(group: string, { name }: Topic): number[] {
    if (this.state.version < 8) return [];
    const [{ random }, key] = [this, `${name}/${group}`];
    if (!this.#rebalances.has(key) || random(3) === 0) {
      this.submit('open_group', group, name);
      this.#rebalances.set(key, 1);
    } else this.#rebalances.set(key, Number(this.#rebalances.get(key)) + random(3));
    const epoch = Number(this.state.consumers.get(key)?.opened);
    const isStale = epoch > 1 && random(8) === 0;
    return [(epoch - Number(isStale)) * 2 ** 32 + Number(this.#rebalances.get(key))];
  }

  /** The primary fails during a write, which may be the segment's first. */
  #failOver(range: Range): void {
    if (this.random(2)) this.seal(range);
    if (!headOf(range)) this.open(range);
    const head = headOf(range);
    if (!head || head.replicas.length < 2) return;
    const { length } = this.framesOf(head);
    const key = KEYS.find((one) => {
      const position = positionOf(one, range.topic.bits);
      return range.low <= position && position < range.high;
    });
    this.#fence(head, head.replicas.slice(1));
    if (key !== undefined) this.store(head, key, head.replicas.slice(0, 1));
    super.submitSeal(head, length);
  }

  /** The outage begins after the fences of a roll or a failover, and before its seal is committed. */
  #interruptSeals(): void {
    for (const range of this.#hasFailovers ? this.state.ranges.values() : []) {
      const head = headOf(range);
      if (!head || this.random(4)) continue;
      const { replicas } = head;
      this.#fence(
        head,
        replicas.length > 1 && this.random(3) ? replicas.slice(1) : replicas.slice(0, 1),
      );
    }
  }

  #fence({ name, start }: Segment, nodes: readonly string[]): void {
    const stored = this.stored.get(name) ?? {
      start,
      frames: [],
      copies: new Map<string, number>(),
    };
    this.stored.set(name, stored);
    for (const node of nodes) stored.copies.set(node, stored.frames.length);
    this.#fences.set(name, nodes);
  }

  #restart(): void {
    this.#next.clear();
    this.#rebalances.clear();
    this.elect(CURRENT_VERSION);
  }

  /** Seals a range without a successor, and expires all its segments. */
  #idle(range: Range): void {
    this.seal(range);
    for (const segment of range.segments) if (!this.delete(segment)) return;
    if (this.random(4) === 0) this.#restart();
  }

  /** Opening a producer stream registers a segment before any record. */
  #openStream(range: Range): void {
    this.seal(range);
    this.open(range);
    if (this.random(3)) this.seal(range);
  }

  #bind({ name }: Topic): void {
    const policy = pick(this.random, ['week', 'year', 'year', atom('nil')]);
    if (policy && this.state.version >= 4) this.submit('bind_topic_policy', name, policy);
  }

  /** A plan may have padded, truncated or resynced the copies. */
  #load(disks: Disks): void {
    const previous = new Map(this.stored);
    this.stored.clear();
    for (const [name, copies] of disks) {
      const [longest = []] = [...copies.values()].sort((a, b) => b.length - a.length);
      const start = longest[0]?.offset ?? this.state.segments.get(name)?.start;
      this.stored.set(name, {
        start: start ?? previous.get(name)?.start ?? 0,
        frames: longest.map(({ bytes }) => bytes),
        copies: new Map([...copies].map(([node, { length }]) => [node, length])),
      });
    }
  }
}
