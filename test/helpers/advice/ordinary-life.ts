/* Seeded histories without corruption. At most one node is down, so a restart loses nothing. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { itemAt } from '../../../src/basics/lists.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { FIRST_GROUPS, LATER_GROUPS, METADATA_MACHINE } from '../../../src/format/raft/groups.js';
import { headOf, type Range, type Segment } from '../raft-oracle/machine.js';
import { positionOf } from '../raft-oracle/routing.js';
import {
  SimulatedCluster,
  pick,
  rangeId,
  replicaSet,
  scrambled,
  segmentId,
  type Action,
} from '../raft-oracle/simulation.js';
import { noop, numbered, type Entry } from '../raft/encoder.js';
import { writeRaftDirectory } from './volumes.js';

interface Copy {
  readonly node: string;
  readonly segment: Segment;
  frames: Uint8Array[];
  isFenced: boolean;
}

/** How a history ends. In the last two, a range expires completely while a node keeps its old segments. */
export type Ending = 'any' | 'reused name' | 'missed expiry';

const DAY = 86_400_000;
const KEYS = Array.from({ length: 2000 }, (_, n) => `key-${1000 + n}`);

export class OrdinaryLife extends SimulatedCluster {
  readonly history: string[] = [];
  readonly #seed: number;
  readonly #clockError = itemAt([0, 0, 0, 60_000, 30 * DAY, -30 * DAY], this.random(6));
  readonly #replicas = this.random(4) ? 3 : 2;
  /** The server pads an open file with zeros, and truncates it when it fences the copy. */
  readonly #padding = Buffer.alloc(this.random(2) ? 0 : 8192);
  readonly #acknowledged: { segment: Segment; value: string; frame: Uint8Array }[] = [];
  readonly #sealTimes = new Map<Segment, number>();
  /** The newest segment of each range, which the server remembers until a restart. */
  readonly #newest = new Map<Range, Segment>();
  readonly #oldSnapshot: string;
  #copies: Copy[] = [];
  #down: { node: string; entries: number } | null = null;

  constructor(seed: number, ending: Ending = 'any') {
    super(seed, itemAt([1, 3, 3, 5, 5], seed % 5), false);
    this.#seed = seed;
    this.hasEqualRecords = this.random(2) === 0;
    this.history.push(`${this.nodes.length} nodes, producer clock error ${this.#clockError} ms`);
    this.elect(11);
    const names = this.random(3) ? ['orders'] : ['orders', 'audit'];
    for (const name of names) this.submit('create_topic', name, 8);
    for (const { ranges } of this.state.topics.values()) this.#append(itemAt(ranges, 0));
    this.run(names, 3 + this.random(40));
    this.#oldSnapshot = this.#snapshot();
    this.history.push('take the old snapshot');
    this.run(names, 1 + this.random(5));
    if (ending === 'reused name') this.#reuseName();
    else if (ending === 'missed expiry') this.#missExpiry();
    else if (this.random(2)) this.#interruptFailover();
  }

  /** Writes the files that fixtures/golden-ordinary/README.md describes. */
  write(cwd: string, hasRaft: boolean): void {
    const random = scrambled(this.#seed);
    const entries = this.log.map(({ term, bytes }, at): Entry => [at + 1, term, bytes.subarray(1)]);
    const others = Object.entries({ ...FIRST_GROUPS, ...LATER_GROUPS }).map(([name, machine]) => ({
      name,
      machine,
      log: numbered([noop(0)]),
    }));
    for (const node of this.nodes) {
      const volume = join(cwd, 'v', node.replace(/.*@/, ''));
      this.writeLogDirectory(node, join(volume, 'log'));
      const log = node === this.#down?.node ? entries.slice(0, this.#down.entries) : entries;
      const groups = [{ name: 'malachi_log', machine: METADATA_MACHINE, log }, ...others];
      if (hasRaft) writeRaftDirectory(join(volume, 'ra', node), this.nodes, groups, random);
    }
    const values = (isListed: boolean) =>
      this.#acknowledged
        .filter(({ segment }) => this.#isListed(segment) === isListed)
        .map(({ value }) => value);
    const expected = { acknowledged: values(true), expired: values(false) };
    writeFileSync(join(cwd, 'expected.json'), JSON.stringify(expected));
    writeFileSync(join(cwd, 'current.json'), this.#snapshot());
    writeFileSync(join(cwd, 'old.json'), this.#oldSnapshot);
  }

  override writeLogDirectory(node: string, root: string): void {
    mkdirSync(root, { recursive: true });
    writeFileSync(join(root, 'malachi.cluster'), 'cluster=malachi_log\n');
    writeFileSync(join(root, 'malachi.format'), 'format=1\nwritten_by=0.22.0\nrequires=0.12.0\n');
    writeFileSync(join(root, 'malachi.incarnation'), '1\n');
    for (const { segment, frames, isFenced } of this.#copies.filter((copy) => copy.node === node)) {
      const directory = join(root, segment.name);
      const file = `${String(segment.start).padStart(20, '0')}.log`;
      mkdirSync(directory);
      if (frames.length > 0)
        writeFileSync(
          join(directory, file),
          Buffer.concat(isFenced ? frames : [...frames, this.#padding]),
        );
      if (isFenced) writeFileSync(join(directory, 'SEALED'), '');
    }
  }

  protected override actions(range: Range, any: Range, active: readonly Range[]): Action[] {
    this.time += 1000 * this.random(600);
    const size = range.high - range.low;
    const buddy = active.find(({ low, high }) => low === (range.low ^ size) && high - low === size);
    return [
      [12, () => this.#append(range)],
      [6, () => this.seal(range)],
      [1, () => this.#seal(this.#head(range), false)],
      [2, () => range.topic.ranges.length < 7 && this.#retire('split_range', [range])],
      [1, () => buddy && this.#retire('merge_ranges', [range, buddy])],
      [3, () => this.#expire(any.segments.slice(0, 1 + this.random(3)))],
      [1, () => this.#expire(any.segments.slice(1, -1).slice(0, 1))],
      [1, () => this.#beginAgain(range)],
      [2, () => this.#move(any)],
      [3, () => this.#fail()],
      [1, () => this.#fail(this.#head(range).replicas[0])],
      [1, () => this.#rejoin()],
    ];
  }

  protected override framesOf(segment: Segment): Uint8Array[] {
    return this.#acknowledged.filter((one) => one.segment === segment).map(({ frame }) => frame);
  }

  protected override seal(range: Range): void {
    const head = headOf(range);
    if (head) this.#seal(head, false);
  }

  #isListed(segment: Segment): boolean {
    return this.state.segments.get(segment.name) === segment;
  }

  #running(nodes: readonly string[]): string[] {
    return nodes.filter((node) => node !== this.#down?.node);
  }

  #find(node: string, name: string): Copy | undefined {
    return this.#copies.find((copy) => copy.node === node && copy.segment.name === name);
  }

  /** Creates or extends a copy, so that it has every acknowledged record. */
  #sync(node: string, segment: Segment): Copy {
    const copy = this.#find(node, segment.name) ?? { node, segment, frames: [], isFenced: false };
    if (!this.#copies.includes(copy)) this.#copies.push(copy);
    copy.frames.push(...this.framesOf(segment).slice(copy.frames.length));
    return copy;
  }

  /** Returns the active segment, and registers it on running nodes if necessary. */
  #head(range: Range): Segment {
    const head = headOf(range);
    if (head) return head;
    const last = this.#newest.get(range);
    const [seq, start] = last ? [last.seq + 1, last.start + this.framesOf(last).length] : [0, 0];
    const running = this.#running(this.nodes);
    const nodes = [...running.splice(this.random(running.length)), ...running].slice(
      0,
      this.#replicas,
    );
    this.submit(
      'register_segment',
      rangeId(range),
      segmentId({ range, seq }),
      replicaSet(nodes),
      start,
    );
    const segment = headOf(range);
    if (!segment) throw new Error(`seed ${this.#seed}: a registration was refused`);
    // The orphan sweep has removed any earlier segment of this name from the replicas.
    this.#copies = this.#copies.filter(
      (copy) => copy.segment.name !== segment.name || !nodes.includes(copy.node),
    );
    this.#newest.set(range, segment);
    this.history.push(`open ${segment.name} at ${start} on ${nodes.join()}`);
    return segment;
  }

  #record(segment: Segment) {
    const { low, high, topic } = segment.range;
    const key = KEYS.slice(this.random(1000)).find((one) => {
      const position = positionOf(one, topic.bits);
      return position >= low && position < high;
    });
    const value = `value-${++this.time}${'x'.repeat(this.hasEqualRecords ? 0 : this.random(9))}`;
    const frame = encodeFrame({
      offset: BigInt(segment.start + this.framesOf(segment).length),
      timestamp: BigInt(this.time + this.#clockError),
      key: Buffer.from(String(key)),
      value: Buffer.from(value),
      headers: [],
    });
    return { segment, value, frame };
  }

  #append(range: Range): void {
    const [segment, count] = [this.#head(range), 1 + this.random(6)];
    for (let n = 0; n < count; n++) this.#acknowledged.push(this.#record(segment));
    for (const node of this.#running(segment.replicas)) this.#sync(node, segment);
    this.history.push(`append ${count} to ${segment.name}`);
  }

  /** A failover fences every running replica. Any other seal fences only the primary. */
  #seal(segment: Segment, isFailover: boolean): void {
    const running = this.#running(segment.replicas);
    for (const node of isFailover ? running : running.slice(0, 1))
      this.#sync(node, segment).isFenced = true;
    const { length } = this.framesOf(segment);
    this.#sealTimes.set(segment, this.time);
    this.submitSeal(segment, length);
    this.history.push(`seal ${segment.name} with ${length} records`);
  }

  #retire(command: string, ranges: readonly Range[]): void {
    for (const range of ranges) this.seal(range);
    this.submit(command, ...ranges.map(rangeId));
    this.history.push(
      `${command} ${ranges.map(({ topic, seq }) => `${topic.name}-r${seq}`).join()}`,
    );
  }

  #expire(segments: readonly Segment[]): void {
    for (const segment of segments.filter(({ seal }) => seal)) {
      const reached = this.#running(segment.replicas);
      this.submit('delete_segment', segmentId(segment));
      this.#copies = this.#copies.filter(
        (copy) => copy.segment !== segment || !reached.includes(copy.node),
      );
      this.history.push(`expire ${segment.name}`);
    }
  }

  #expireRange(range: Range): void {
    this.seal(range);
    this.time += DAY;
    this.#expire(range.segments);
  }

  #beginAgain(range: Range): void {
    this.#expireRange(range);
    this.elect(11);
    for (const one of this.#newest.keys()) if (one.segments.length === 0) this.#newest.delete(one);
    this.history.push('restart the running nodes');
    this.#append(range);
  }

  /** A node misses the expiry of segment 0. It is either outside the new replica set, or its third member. */
  #reuseName(): void {
    const ranges = [...this.state.ranges.values()].filter(({ isActive }) => isActive);
    const range = pick(this.random, ranges);
    if (!range) return;
    this.#rejoin();
    this.#beginAgain(range);
    this.seal(range);
    const node = itemAt(range.segments, 0).replicas.at(-1);
    this.#fail(node);
    this.#beginAgain(range);
    const segment = this.#head(range);
    if (this.#down && segment.replicas.length === 2 && this.random(3)) {
      const nodes = [...segment.replicas, this.#down.node];
      this.submit(
        'set_segment_replicas',
        segmentId(segment),
        replicaSet(nodes),
        replicaSet(segment.replicas),
      );
      this.history.push(`add ${this.#down.node} to ${segment.name}`);
    }
    if (this.random(2)) {
      this.seal(range);
      this.#append(range);
    }
  }

  /** A node misses the expiry of segments 0 and 1. The next write or roll lists one of those names again. */
  #missExpiry(): void {
    const range = pick(
      this.random,
      [...this.state.ranges.values()].filter(({ isActive }) => isActive),
    );
    if (!range) return;
    this.#rejoin();
    this.#beginAgain(range);
    this.seal(range);
    this.#append(range);
    this.#fail(pick(this.random, this.#head(range).replicas));
    this.#append(range);
    if (this.random(2)) this.#beginAgain(range);
    else this.#expireRange(range);
  }

  /** The former replica keeps its files. */
  #move({ segments }: Range): void {
    const segment = pick(this.random, segments);
    if (!segment?.seal) return;
    const { name, replicas } = segment;
    const spare = this.#running(this.nodes).find(
      (node) => !replicas.includes(node) && !this.#find(node, name),
    );
    if (!spare) return;
    const nodes = [...this.#running(replicas).slice(1 - this.#replicas), spare];
    this.submit(
      'set_segment_replicas',
      segmentId(segment),
      replicaSet(nodes),
      replicaSet(replicas),
    );
    if (segment.seal.length > 0) this.#sync(spare, segment);
    this.history.push(`move ${name} to ${nodes.join()}`);
  }

  #fail(node = itemAt(this.nodes, this.random(this.nodes.length))): void {
    const heads = [...this.state.segments.values()].filter(({ seal }) => !seal);
    // Every active segment must keep a write quorum.
    const blocksWrites = heads.some(
      ({ replicas }) => replicas.length < 3 && replicas.includes(node, 1),
    );
    if (this.#down || this.nodes.length === 1 || blocksWrites) return;
    this.#down = { node, entries: this.log.length };
    this.history.push(`${node} fails`);
    if (this.random(2)) this.elect(11);
    for (const segment of heads.filter(({ replicas }) => replicas[0] === node)) {
      if (this.random(3)) this.#writeOnlyOn(node, segment);
      this.#seal(segment, true);
    }
  }

  #writeOnlyOn(node: string, segment: Segment): void {
    this.#sync(node, segment).frames.push(this.#record(segment).frame);
    this.history.push(`${node} keeps an unacknowledged record of ${segment.name}`);
  }

  /** The outage begins after a failover has fenced some followers, and before it commits the seal. */
  #interruptFailover(): void {
    const segment = pick(
      this.random,
      [...this.state.segments.values()].filter(({ seal }) => !seal),
    );
    if (!segment) return;
    if (this.random(2)) this.#writeOnlyOn(itemAt(segment.replicas, 0), segment);
    for (const node of this.#running(segment.replicas.slice(this.random(4) ? 1 : 2))) {
      this.#sync(node, segment).isFenced = true;
      this.history.push(`fence ${segment.name} on ${node}`);
    }
  }

  /** The Raft state catches up at once, and an active copy with the next write. */
  #rejoin(): void {
    if (this.#down) this.history.push(`${this.#down.node} returns`);
    this.#down = null;
  }

  #snapshot(): string {
    const topics = [...this.state.topics.values()].map(({ name, ranges }) => ({
      name,
      taken_at: this.time + 1,
      ranges: ranges.map(({ seq, isActive, low, high, parents, segments }) => ({
        seq,
        state: isActive ? 'active' : 'sealed',
        key_start: low,
        key_end: high,
        parents: parents.length,
        segments: segments.map((segment) => ({
          seq: segment.seq,
          state: segment.seal ? 'sealed' : 'active',
          start_offset: segment.start,
          length: segment.seal?.length ?? null,
          byte_size: segment.seal ? Buffer.concat(this.framesOf(segment)).length : null,
          sealed_at: this.#sealTimes.get(segment) ?? null,
          primary: segment.replicas[0],
          replica_set: segment.replicas,
        })),
      })),
    }));
    return JSON.stringify({ topics });
  }
}
