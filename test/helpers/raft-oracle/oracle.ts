/*
 * Judges a salvaged metadata log by what the server would do with it. The log from before the loss defines
 * which records were acknowledged, their order, and what each consumer group has read.
 */
import type { Disks, RaftEntry, StoredRecord } from './files.js';
import {
  Machine,
  commandOf,
  headOf,
  positionsOf,
  rangeName,
  sealedEnd,
  segmentName,
  type Position,
  type Range,
  type Rules,
  type Segment,
} from './machine.js';
import { positionOf } from './routing.js';
import { asCount, asPairs, asText } from './terms.js';

export interface Served extends StoredRecord, Position {
  readonly topic: string;
  readonly range: string;
  readonly segment: string;
}

/** The records of a segment that its replicas have. */
function recordsOf({ name, start, seal, replicas }: Segment, disks: Disks): StoredRecord[] {
  const stored = replicas.flatMap((node) => disks.get(name)?.get(node) ?? []);
  return [...new Map(stored.map((record) => [record.offset, record])).values()]
    .filter(({ offset }) => offset >= start && (!seal || offset < start + seal.length))
    .sort((a, b) => a.offset - b.offset);
}

/** A consumer reads a range's ancestors first, and takes only the keys of the range from them. */
function read(range: Range, disks: Disks): Served[] {
  const { topic, low, high } = range;
  return [...range.parents, range].flatMap((from, source) =>
    from.segments.flatMap((segment) =>
      recordsOf(segment, disks).flatMap((record) => {
        const position = positionOf(record.key, topic.bits);
        if (from !== range && (position < low || position >= high)) return [];
        if (record.offset < from.purgedBelow) return [];
        return { ...record, source, topic: topic.name, range: from.name, segment: segment.name };
      }),
    ),
  );
}

export function serve({ ranges }: Machine, disks: Disks): Served[] {
  return [...ranges.values()].flatMap((range) => (range.isActive ? read(range, disks) : []));
}

const isBefore = (a: Position, b: Position): boolean =>
  a.source < b.source || (a.source === b.source && a.offset < b.offset);

/** The offset of the next record that is written to a range. */
export function endOf(range: Range, disks: Disks): number {
  const head = headOf(range);
  if (!head) return sealedEnd(range) ?? 0;
  return (recordsOf(head, disks).at(-1)?.offset ?? head.start - 1) + 1;
}

/** Whether a consumer's position is beyond the end of its range, or in a range that does not exist yet. */
function isAhead(
  { consumers, ranges }: Machine,
  disks: Disks,
  consumer: string,
  name: string,
): boolean {
  const [position, range] = [consumers.get(consumer)?.positions.get(name), ranges.get(name)];
  const end = range
    ? { source: range.parents.length, offset: endOf(range, disks) }
    : { source: 0, offset: 0 };
  return position !== undefined && isBefore(end, position);
}

const HOLDS_VERSION = 11;

export interface Verdict {
  readonly faults: string[];
  /** Directories that the log neither lists nor deletes. They are among the faults. */
  readonly unlisted: string[];
  /** Consequences of the loss that the design accepts. */
  readonly notes: string[];
}

export class Oracle {
  readonly before: Machine;
  /** For each key, in the order of writing. */
  readonly acknowledged: readonly Served[];
  readonly #disks: Disks;
  readonly #commands: readonly (ReturnType<typeof commandOf> & { isAccepted: boolean })[];
  /** By group, the records before any position that the group has tried to commit. */
  readonly #consumed = new Map<string, Set<string>>();

  constructor(log: readonly RaftEntry[], disks: Disks, rules: Rules) {
    const before = (this.before = new Machine(rules));
    this.#disks = disks;
    this.#commands = log.map(({ bytes }) => ({
      ...commandOf(bytes),
      isAccepted: before.apply(bytes),
    }));
    this.acknowledged = serve(before, disks);
    for (const { args } of this.#commands.filter(({ name }) => name === 'commit_offset')) {
      const consumed = this.#consumed.get(asText(args[0])) ?? new Set();
      this.#consumed.set(asText(args[0]), consumed);
      for (const [name, position] of positionsOf(args[2])) {
        const range = before.ranges.get(name);
        for (const record of range ? read(range, disks) : [])
          if (isBefore(record, position)) consumed.add(record.id);
      }
    }
  }

  /**
   * @param lost the indexes of the entries that no node has.
   * @param disks the log directories, if a repair has changed them.
   */
  judge(
    log: readonly RaftEntry[],
    lost: ReadonlySet<number>,
    rules: Rules,
    disks = this.#disks,
  ): Verdict {
    const after = new Machine(rules);
    const verdict: Verdict = { faults: [], unlisted: [], notes: [] };
    for (const [at, { term, bytes }] of log.entries()) {
      const rise = term - (log[at - 1]?.term ?? 0);
      if (rise < 0 || rise > 0 !== (commandOf(bytes).name === 'noop'))
        verdict.faults.push(`entry ${at + 1} has the wrong term`);
      after.apply(bytes);
    }
    const removals = this.#removals(lost);
    const served = serve(after, disks);
    this.#checkRecords(served, removals, verdict);
    this.#checkDirectories(after, disks, removals, verdict);
    this.#checkConsumers(after, disks, verdict);
    for (const [name, isHeld] of this.#admitsHolds(lost) ? removals.holds : [])
      if (after.topics.get(name)?.isHeld === !isHeld)
        verdict.faults.push(`the last hold command of ${name} survives, but has no effect`);
    return verdict;
  }

  /** A salvage never raises the machine version above the highest surviving election, if there is one. */
  #admitsHolds(lost: ReadonlySet<number>): boolean {
    const versions = this.#commands.flatMap(({ name, args }, at) =>
      name === 'noop' && !lost.has(at + 1) ? asCount(args[0]) : [],
    );
    return versions.length === 0 || Math.max(...versions) >= HOLDS_VERSION;
  }

  /**
   * The surviving deletions, purges and holds. If a topic's hold is lost, nothing shows that the server refused
   * the deletions and purges during the hold, so those are listed as `unheld`.
   */
  #removals(lost: ReadonlySet<number>) {
    const removed = () => ({ segments: new Set<string>(), starts: new Map<string, number>() });
    const [accepted, unheld] = [removed(), removed()];
    const holds = new Map<string, boolean>();
    /** By topic: whether it was held, and whether the surviving commands say so. */
    const [wasHeld, seemsHeld] = [new Set<string>(), new Set<string>()];
    for (const [at, { name, args, isAccepted }] of this.#commands.entries()) {
      const survives = !lost.has(at + 1);
      if (name === 'set_topic_hold' && isAccepted) {
        const [topic, isHeld] = [asText(args[0]), args[1] !== Symbol.for('nil')];
        for (const topics of survives ? [wasHeld, seemsHeld] : [wasHeld])
          topics[isHeld ? 'add' : 'delete'](topic);
        if (survives) holds.set(topic, isHeld);
        else holds.delete(topic);
      }
      if (!survives || (name !== 'delete_segment' && name !== 'set_range_starts')) continue;
      const subject = name === 'delete_segment' ? segmentName(args[0]) : asText(args[0]);
      const topic = subject.replace(/-r\d+-s\d+$/, '');
      if (seemsHeld.has(topic) || !(isAccepted || wasHeld.has(topic))) continue;
      const { segments, starts } = isAccepted ? accepted : unheld;
      if (name === 'delete_segment') segments.add(subject);
      else
        for (const [id, offset] of asPairs(args[1]))
          starts.set(rangeName(id), Math.max(asCount(offset), starts.get(rangeName(id)) ?? 0));
    }
    return { accepted, unheld, holds };
  }

  #checkRecords(served: readonly Served[], { accepted, unheld }: Removals, verdict: Verdict): void {
    const { faults, notes } = verdict;
    const places = new Map<string, number>();
    for (const [place, { id, range, offset }] of served.entries()) {
      if (places.has(id)) faults.push(`${id} is served twice`);
      if (offset < Number(accepted.starts.get(range))) faults.push(`${id} is no longer purged`);
      places.set(id, place);
    }
    const previous = new Map<string, number>();
    for (const { id, topic, range, segment, key, offset } of this.acknowledged) {
      const place = places.get(id);
      if (place !== undefined) {
        if (place < Number(previous.get(`${topic}/${key}`))) faults.push(`${id} is out of order`);
        previous.set(`${topic}/${key}`, place);
      } else if (unheld.segments.has(segment) || offset < Number(unheld.starts.get(range)))
        notes.push('a removal that a lost hold had refused takes effect');
      else faults.push(`${id} is not served`);
    }
  }

  #checkDirectories(
    after: Machine,
    disks: Disks,
    { accepted, unheld }: Removals,
    verdict: Verdict,
  ): void {
    for (const name of disks.keys()) {
      if (after.segments.has(name) || accepted.segments.has(name) || unheld.segments.has(name))
        continue;
      // Retention deletes in order, so a later deletion proves a lost one.
      const [range = '', seq] = name.split(/(?<=-s)(?=\d+$)/);
      const isLater = (other: string) =>
        other.startsWith(range) && Number(other.slice(range.length)) > Number(seq);
      if (
        !this.before.segments.has(name) &&
        [...accepted.segments, ...unheld.segments].some(isLater)
      ) {
        verdict.notes.push('an orphan stays unlisted because a later deletion survives');
        continue;
      }
      verdict.unlisted.push(name);
      verdict.faults.push(`${name} is left for the orphan sweep`);
    }
    for (const { name, start, seal, range } of after.segments.values()) {
      const copies = [...(disks.get(name)?.values() ?? [])];
      if (!seal) {
        if (!range.isActive) verdict.faults.push(`${name} is active in a retired range`);
      } else if (copies.length === 0 && seal.length > 0 && !this.before.segments.has(name))
        verdict.notes.push('an expired segment is listed');
      const last = seal && copies.flat().filter(({ offset }) => offset === start + seal.length - 1);
      if (last?.length && last.every(({ end }) => end !== seal?.bytes))
        verdict.faults.push(`${name} has another size than its seal`);
    }
  }

  #checkConsumers(after: Machine, disks: Disks, { faults }: Verdict): void {
    const acknowledged = new Set(this.acknowledged.map(({ id }) => id));
    for (const [key, { group, positions }] of after.consumers)
      for (const [name, position] of positions) {
        const range = after.ranges.get(name);
        if (range?.isActive === false) continue;
        const skipped = (range ? read(range, disks) : []).find(
          (one) =>
            isBefore(one, position) &&
            acknowledged.has(one.id) &&
            !this.#consumed.get(group)?.has(one.id),
        );
        if (skipped) faults.push(`${group} skips ${skipped.id}`);
        if (isAhead(after, disks, key, name) && !isAhead(this.before, this.#disks, key, name))
          faults.push(`${group} would skip the next records of ${name}`);
      }
  }
}

interface Removed {
  readonly segments: ReadonlySet<string>;
  readonly starts: ReadonlyMap<string, number>;
}

interface Removals {
  readonly accepted: Removed;
  readonly unheld: Removed;
}
