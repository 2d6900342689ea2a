/*
 * The surviving commands of the metadata group. Most entries are offset commits, so only their indexes are
 * kept, by shape. Memory otherwise depends on the number of segments.
 */
import { addTo } from '../../../basics/lists.js';
import {
  COMMANDS,
  IGNORED_COMMANDS,
  type Arguments,
} from '../../../control-plane/raft/commands.js';
import { CommitReader } from '../../../control-plane/raft/commit-reader.js';
import type { OffsetCommit } from '../../../control-plane/raft/consumer-groups.js';
import {
  elementsOf,
  entryTime,
  textOf,
  unsignedOf,
  type MaybeTerm,
} from '../../../format/raft/term-access.js';
import { RaftFormatError, TermReader } from '../../../format/raft/term.js';
import { refuseSalvage } from './refusal.js';
import { BACKUP_LACKS } from '../../common/old-raft-state.js';

export interface RaftCommand {
  readonly index: number;
  readonly time: bigint | null;
  readonly name: string;
  readonly args: Arguments;
  /** `null` if the command concerns no topic, or is malformed. */
  readonly topic: string | null;
  /** Set for offset commits. Only the first of each shape after another command or a gap is listed. */
  readonly commit?: CommitShape;
}

/** The commits of one group that name the same ranges and sources. They are all kept, or all omitted. */
export interface CommitShape {
  readonly group: string;
  readonly topic: string;
  readonly positions: readonly PositionShape[];
}

interface PositionShape {
  readonly range: number;
  /** The cursor's source; `null` if the consumer has no cursor in this range. */
  readonly source: number | null;
}

/** What the commits of one group say about one topic, unless a surviving opening fences them. */
export interface Consumer {
  readonly group: string;
  readonly topic: string;
  /** The number of times that the group has at least been opened. */
  epoch: number;
  /** The openings that survive. */
  opened: number;
  /** By range, and then by source. */
  readonly progress: Map<number, Map<number, ConsumerProgress>>;
}

export interface ConsumerProgress {
  furthest: number | bigint;
  /** The offset and the index of the last commit. */
  last: number | bigint;
  index: number;
  /** The highest generation of these commits; `null` if none has one. */
  generation: number | bigint | null;
}

export const SEGMENT_COMMANDS = [
  'register_segment',
  'seal_segment',
  'delete_segment',
  'set_segment_replicas',
];
export const RANGE_COMMANDS = ['split_range', 'merge_ranges'];
export const BINDINGS = ['bind_topic_policy', 'set_topic_policy'];
const MIGRATIONS = ['begin_migration', 'extract_topic', 'insert_topic'];

/** The number in a range's or segment's ID; `null` if the term is no such ID. */
export function seqOf(id: MaybeTerm): number | null {
  const elements = elementsOf(id);
  const seq = elements.length === 2 ? unsignedOf(elements[1]) : null;
  return seq !== null && seq <= Number.MAX_SAFE_INTEGER ? Number(seq) : null;
}

export function segmentIdOf({ name, args }: Pick<RaftCommand, 'name' | 'args'>): MaybeTerm {
  return args[name === 'register_segment' ? 1 : 0];
}

function topicOf(command: Pick<RaftCommand, 'name' | 'args'>): string | null {
  const { name, args } = command;
  if (name === 'define_policy') return null;
  if (name === 'open_group') return textOf(args[1]);
  const range = SEGMENT_COMMANDS.includes(name) ? elementsOf(segmentIdOf(command))[0] : args[0];
  return textOf(elementsOf(range)[0] ?? range);
}

/**
 * The server refuses a commit whose generation is lower than that of the stored position, so such a commit cannot
 * show that the group has moved back. Example: generation 2 commits offset 17, the range begins again, and
 * generation 1 commits offset 1. The group is still at 17, and must be rewound.
 */
function advance(
  progress: ConsumerProgress,
  { last, index, generation }: Omit<ConsumerProgress, 'furthest'>,
): void {
  if (last > progress.furthest) progress.furthest = last;
  const isOutranked = generation !== null && generation < (progress.generation ?? generation);
  if (isOutranked) {
    // The salvage may omit the earlier commit, which would let this one take effect.
    if (last > progress.last) progress.last = last;
    return;
  }
  progress.last = last;
  progress.index = index;
  progress.generation = generation ?? progress.generation;
}

export class Survivors {
  /** In order. */
  readonly commands: RaftCommand[] = [];
  /** The indexes of the commits after the first gap. */
  readonly commits = new Map<CommitShape, number[]>();
  readonly consumers: Consumer[] = [];
  /** By topic, and then by group. */
  readonly #consumers = new Map<string, Map<string, Consumer>>();
  readonly #reader = new CommitReader(seqOf);
  readonly #shapes = new Map<string, CommitShape>();
  readonly #listed = new Set<CommitShape>();
  #next = 1;
  #isAfterGap = false;

  /** Takes the entries in order. @throws RefusedError `ERAFT` for a command whose effect is not known. */
  add(index: number, bytes: Buffer): void {
    if (index !== this.#next) {
      this.#isAfterGap = true;
      this.#listed.clear();
    }
    this.#next = index + 1;
    try {
      const reader = new TermReader(bytes);
      if (!reader.enterTuple('$usr')) return;
      reader.skip();
      const start = reader.position;
      if (this.#addCommit(index, bytes, reader)) return;
      reader.rewind(start);
      this.#addCommand(index, bytes, elementsOf(reader.read()));
    } catch (error) {
      if (!(error instanceof RaftFormatError)) throw error;
      throw refuseSalvage(`entry ${index} cannot be decoded: ${error.message}`);
    }
  }

  #addCommit(index: number, bytes: Buffer, reader: TermReader): boolean {
    const commit = this.#reader.read(reader);
    if (commit) this.#track(index, commit);
    if (!commit || !this.#isAfterGap) return commit !== null;
    const { group, topic, cursors } = commit;
    let key = `${topic}/${group}/`;
    for (const { key: range, cursor } of cursors) key += `${range}:${cursor?.source},`;
    let shape = this.#shapes.get(key);
    if (!shape) {
      const positions = cursors.flatMap(({ key: range, cursor }) =>
        range === null ? [] : { range, source: cursor && cursor.source },
      );
      this.#shapes.set(key, (shape = { group, topic, positions }));
    }
    addTo(this.commits, shape, index);
    if (this.#listed.has(shape)) return true;
    this.#listed.add(shape);
    const time = entryTime(bytes);
    this.commands.push({ index, time, name: 'commit_offset', args: [], topic, commit: shape });
    return true;
  }

  #track(index: number, { group, topic, cursors, generation }: OffsetCommit<number | null>): void {
    const consumer = this.#consumerOf(topic, group);
    // The upper 32 bits count the openings, each of which is an earlier entry.
    const epoch = Math.min(index, Math.floor(Number(generation) / 2 ** 32));
    const isFenced = epoch > 0 && epoch < consumer.opened;
    if (isFenced) return;
    consumer.epoch = Math.max(consumer.epoch, epoch);
    for (const { key: range, cursor } of cursors) {
      if (range === null || !cursor) continue;
      const { source, offset } = cursor;
      const bySource = consumer.progress.get(range);
      const progress = bySource?.get(source);
      if (progress) advance(progress, { last: offset, index, generation });
      else
        consumer.progress.set(
          range,
          (bySource ?? new Map<number, ConsumerProgress>()).set(source, {
            furthest: offset,
            last: offset,
            index,
            generation,
          }),
        );
    }
  }

  #consumerOf(topic: string, group: string): Consumer {
    const existing = this.#consumers.get(topic)?.get(group);
    if (existing) return existing;
    const consumer = { group, topic, epoch: 0, opened: 0, progress: new Map() };
    this.#consumers.set(
      topic,
      (this.#consumers.get(topic) ?? new Map<string, Consumer>()).set(group, consumer),
    );
    this.consumers.push(consumer);
    return consumer;
  }

  #addCommand(index: number, bytes: Buffer, [head, ...args]: Arguments): void {
    const name = typeof head === 'string' ? head : '';
    if (MIGRATIONS.includes(name))
      throw refuseSalvage(`entry ${index} moves a topic between the groups of a sharded cluster`);
    if (!COMMANDS[`${name}/${args.length}`] && ![...IGNORED_COMMANDS, 'open_group'].includes(name))
      throw refuseSalvage(
        `entry ${index} is an unknown command`,
        `Upgrade malachi, or restore ra/ from a backup. ${BACKUP_LACKS}`,
      );
    this.#listed.clear();
    const topic = topicOf({ name, args });
    const group = name === 'open_group' ? textOf(args[0]) : null;
    if (topic !== null && group !== null) this.#consumerOf(topic, group).opened++;
    this.commands.push({ index, time: entryTime(bytes), name, args, topic });
  }
}
