/* Checks a salvaged log against the promises of a salvage. A finding in the review excuses no lost record. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Disks, RaftEntry } from './files.js';
import { Machine, commandOf, headOf, rangeName, segmentName, type Range } from './machine.js';
import { endOf, serve, type Served } from './oracle.js';
import { asCount, asPairs, asText } from './terms.js';

export interface Finding {
  readonly kind: string;
  readonly topic: string;
  readonly subject: string;
}

export interface Violation {
  readonly invariant: string;
  readonly detail: string;
}

export interface Recovery {
  readonly original: readonly RaftEntry[];
  readonly originalDisks: Disks;
  readonly lost: ReadonlySet<number>;
  readonly log: readonly RaftEntry[];
  readonly disks: Disks;
  readonly isRewritten: boolean;
  readonly findings: readonly Finding[];
  /** The IDs of the records in the plan's file of discarded records. */
  readonly saved: ReadonlySet<string>;
  /** The IDs of the records that the plan lists as a loss. */
  readonly counted: ReadonlySet<string>;
  /** The faults of `Oracle.judge`. */
  readonly faults: readonly string[];
}

const UNLISTED_RECORDS = 'record: unlisted, and not saved';
const NEEDS_PADDING = 'position: beyond the end of an active segment';

export function replay(log: readonly RaftEntry[]) {
  const state = new Machine('strict');
  const commands = log.map(({ bytes }, at) => ({
    ...commandOf(bytes),
    index: at + 1,
    bytes,
    isAccepted: state.apply(bytes),
  }));
  return { state, commands };
}

const topicOf = (name: string): string => name.replace(/-r\d+(-s\d+)?$/, '');

/** Returns the violated invariants. */
export function checkContract(recovery: Recovery): Violation[] {
  return new Contract(recovery).check();
}

/** The acknowledged, undeleted records on disk that the new log does not serve. Placeholders are no records. */
export function unservedRecords({
  original,
  originalDisks,
  log,
  disks,
}: Pick<Recovery, 'original' | 'originalDisks' | 'log' | 'disks'>) {
  const after = replay(log).state;
  const served = new Map(serve(after, disks).map(({ id, bytes }) => [id, bytes]));
  const fateOf = ({ segment, offset }: Served) => {
    const entry = after.segments.get(segment);
    if (!entry) return 'unlisted';
    if (entry.seal && offset >= entry.start + entry.seal.length) return 'truncated';
    return offset < entry.range.purgedBelow ? 'hidden by a purge' : 'listed, but not served';
  };
  return serve(replay(original).state, originalDisks)
    .filter(({ id, bytes }) => !served.get(id)?.equals(bytes) && !bytes.includes('malachi-repair'))
    .map((record) => ({ ...record, fate: fateOf(record) }));
}

/**
 * The active segments that can take no write, and that the server does not seal. A write needs an
 * unfenced majority, and the server seals a segment whose primary is fenced.
 */
export function blockedSegments(
  { segments }: Machine,
  roots: ReadonlyMap<string, string>,
): string[] {
  return [...segments.values()].flatMap(({ name, seal, replicas }) => {
    if (seal) return [];
    const open = replicas.filter(
      (node) => !existsSync(join(String(roots.get(node)), name, 'SEALED')),
    );
    return open[0] === replicas[0] && 2 * open.length <= replicas.length ? name : [];
  });
}

class Contract {
  readonly #recovery: Recovery;
  readonly #before: ReturnType<typeof replay>;
  readonly #after: Machine;
  readonly #violations: Violation[] = [];

  constructor(recovery: Recovery) {
    this.#recovery = recovery;
    this.#before = replay(recovery.original);
    this.#after = replay(recovery.log).state;
  }

  check(): Violation[] {
    for (const fault of this.#recovery.faults) this.#classify(fault);
    this.#checkRecords();
    this.#checkDirectories();
    this.#checkConsumers();
    this.#checkSettings();
    this.#checkPurges();
    return this.#violations;
  }

  #fail(invariant: string, detail: string): void {
    this.#violations.push({ invariant, detail });
  }

  #isNamed(kind: string, topic: string): boolean {
    return this.#recovery.findings.some((one) => one.kind === kind && one.topic === topic);
  }

  #classify(fault: string): void {
    // The other methods check these more strictly.
    if (/orphan sweep|would skip|hold command|no longer purged|is not served/.test(fault)) return;
    const [, name = '', offset] = /(\S+)@(\d+)/.exec(fault) ?? [];
    const frames = [...(this.#recovery.originalDisks.get(name)?.values() ?? [])].flat();
    // A placeholder from an earlier recovery is not an acknowledged record.
    if (frames.some((one) => one.offset === Number(offset) && one.bytes.includes('malachi-repair')))
      return;
    if (fault.includes(' skips ')) return this.#fail('position: skips a stored record', fault);
    this.#fail(`other: ${fault.replace(/^\S+ \d* ?/, '')}`, fault);
  }

  #checkRecords(): void {
    const { saved, counted, findings } = this.#recovery;
    for (const { id, segment, fate } of unservedRecords(this.#recovery)) {
      const isNamed = findings.some(
        ({ kind, subject }) => kind === 'early_purge' && subject === segment,
      );
      // With one replica, records beside an orphan look like an overrun. That limit is accepted.
      const hasOneReplica = this.#before.state.segments.get(segment)?.replicas.length === 1;
      if (fate === 'truncated' && hasOneReplica && saved.has(id) && counted.has(id)) continue;
      if (fate === 'unlisted') {
        if (!saved.has(id)) this.#fail(UNLISTED_RECORDS, id);
      } else if (fate !== 'hidden by a purge' || !isNamed) this.#fail(`record: ${fate}`, id);
    }
  }

  #checkDirectories(): void {
    const { disks, lost, findings } = this.#recovery;
    const { state, commands } = this.#before;
    for (const [name, copies] of disks) {
      const isNamed = findings.some((one) => one.kind === 'unlisted' && one.subject === name);
      if (this.#after.segments.has(name) || isNamed) continue;
      const deletions = commands.filter(
        (one) => one.name === 'delete_segment' && segmentName(one.args[0]) === name,
      );
      const isLive = state.segments.has(name);
      // The deletion of an earlier segment of the same name does not count.
      const since = isLive ? (deletions.findLast(({ isAccepted }) => isAccepted)?.index ?? 0) : 0;
      const isDeleted = deletions.some(
        ({ index, isAccepted }) =>
          index > since && !lost.has(index) && (isAccepted || this.#followsLostHold(name, index)),
      );
      if (isDeleted) continue;
      const isEmpty = [...copies.values()].every(({ length }) => length === 0);
      const kind = isEmpty ? 'an empty segment' : isLive ? 'acknowledged records' : 'an orphan';
      this.#fail(`directory: unlisted, with ${kind}`, name);
    }
  }

  /** If the hold is lost, nothing shows that the server refused a deletion. */
  #followsLostHold(segment: string, index: number): boolean {
    const hold = this.#accepted('set_topic_hold', topicOf(segment)).findLast(
      (one) => one.index < index,
    );
    return !!hold && hold.args[1] !== Symbol.for('nil') && this.#recovery.lost.has(hold.index);
  }

  #accepted(command: string, topic: string) {
    return this.#before.commands.filter(
      ({ name, args, isAccepted }) => isAccepted && name === command && asText(args[0]) === topic,
    );
  }

  #checkConsumers(): void {
    const { disks, originalDisks, isRewritten } = this.#recovery;
    for (const [key, { positions, opened }] of this.#after.consumers)
      for (const [name, { source, offset, generation }] of positions) {
        const range = this.#after.ranges.get(name);
        // The server ignores a position in a range that is not active.
        if (!range?.isActive) continue;
        if (generation > (opened + 1) * 2 ** 32 + 1)
          this.#fail('group: cannot commit', `${key} in ${name}, after ${opened} open_group`);
        const from = sourceAhead(this.#after, disks, key, name);
        if (!from) continue;
        const detail = `${key} is at ${source}:${offset} in ${name}; ${from.name} ends at ${endOf(from, disks)}`;
        const wasAhead = sourceAhead(this.#before.state, originalDisks, key, name) !== null;
        if (from !== range) {
          if (!wasAhead && from.segments.length > 0)
            this.#fail('position: beyond the end of a retired range (false alarm)', detail);
        } else if (wasAhead) {
          if (isRewritten)
            this.#fail(
              headOf(range) ? NEEDS_PADDING : 'position: beyond the end, as before the loss',
              detail,
            );
        } else if (headOf(range)) this.#fail(NEEDS_PADDING, detail);
        else if (range.segments.length > 0) this.#fail('position: beyond the last seal', detail);
        else this.#fail('position: in a range that restarts at 0', detail);
      }
  }

  #checkSettings(): void {
    const settings = [
      ['hold', 'set_topic_hold', 'isHeld'],
      ['binding', 'bind_topic_policy', 'policy'],
    ] as const;
    for (const [name, topic] of this.#before.state.topics)
      for (const [kind, command, field] of settings) {
        const last = this.#accepted(command, name).at(-1);
        if (!last || this.#recovery.lost.has(last.index) || this.#isNamed(kind, name)) continue;
        if ((this.#after.topics.get(name)?.[field] || null) !== (topic[field] || null))
          this.#fail(`${kind}: survives without effect`, `entry ${last.index}`);
      }
  }

  #checkPurges(): void {
    const { disks, originalDisks, lost } = this.#recovery;
    for (const topic of this.#before.state.topics.keys()) {
      if (this.#isNamed('purge', topic)) continue;
      for (const { index, args } of this.#accepted('set_range_starts', topic))
        for (const [id, term] of lost.has(index) ? [] : asPairs(args[1])) {
          const [range, start] = [this.#after.ranges.get(rangeName(id)), asCount(term)];
          if ((range?.purgedBelow ?? 0) >= start) continue;
          const records = (range?.segments ?? []).flatMap(({ name }) =>
            [...(disks.get(name)?.values() ?? [])].flat(),
          );
          const effect = records.some(({ offset }) => offset < start) ? 'records' : 'no records';
          const reachesEnd = range?.isActive && range.purgedBelow >= endOf(range, originalDisks);
          if (reachesEnd && this.#isNamed('shortened_purge', topic)) continue;
          this.#fail(`purge: survives without effect, and ${effect} return`, `entry ${index}`);
        }
    }
    const hidesNext = (range: Range | undefined, stored: Disks): boolean =>
      range?.isActive === true && range.purgedBelow > endOf(range, stored);
    for (const [name, range] of this.#after.ranges) {
      const old = this.#before.state.ranges.get(name);
      if (hidesNext(range, disks) && !hidesNext(old, originalDisks))
        if (!this.#isNamed('purge', range.topic.name))
          this.#fail('purge: hides the next records', `${name} below ${range.purgedBelow}`);
    }
  }
}

/** The range that a consumer is reading, if its position is beyond the offset at which that range resumes. */
function sourceAhead(state: Machine, disks: Disks, consumer: string, name: string): Range | null {
  const range = state.ranges.get(name);
  const position = state.consumers.get(consumer)?.positions.get(name);
  if (!range?.isActive || !position) return null;
  if (position.source > range.parents.length) return range;
  const from = range.parents[position.source] ?? range;
  return position.offset > endOf(from, disks) ? from : null;
}
