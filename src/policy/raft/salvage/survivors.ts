/*
 * The surviving commands of the metadata group. Most entries are offset commits, so only their indexes are
 * kept, by shape. Memory otherwise depends on the number of segments.
 */
import { addTo } from '../../../basics/lists.js';
import {
  decodeCommand,
  newCommand,
  rawCommandOf,
  type CommandKind,
  type MetadataCommand,
  type RawCommand,
} from '../../../control-plane/raft/command-shapes.js';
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
import { refuseNewerData } from '../../../format/newer-data.js';
import { electionVersion } from '../../../format/raft/log-files.js';

/** A surviving command. Its raw form serves only to report it, and to write it again. */
export type RaftCommand = MetadataCommand & RawCommand & LogPosition;
export type SurvivorOf<Kind extends CommandKind> = Extract<RaftCommand, { kind: Kind }>;
export type SegmentCommand = SurvivorOf<
  'register_segment' | 'set_segment_replicas' | SealCommand['kind'] | Deletion['kind']
>;
export type SealCommand = SurvivorOf<'seal_segment' | 'seal_blocked_segment'>;
export type Deletion = SurvivorOf<'delete_segment' | 'expire_segment'>;
export type RangeCommand = SurvivorOf<'split_range' | 'merge_ranges'>;

interface LogPosition {
  readonly index: number;
  readonly time: bigint | null;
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

export function isSegmentCommand(command: RaftCommand): command is SegmentCommand {
  const { kind } = command;
  return (
    kind === 'register_segment' ||
    kind === 'set_segment_replicas' ||
    isSeal(command) ||
    isDeletion(command)
  );
}

export function isSeal(command: RaftCommand): command is SealCommand {
  return command.kind === 'seal_segment' || command.kind === 'seal_blocked_segment';
}

export function isDeletion(command: RaftCommand): command is Deletion {
  return command.kind === 'delete_segment' || command.kind === 'expire_segment';
}

export function isRangeCommand(command: RaftCommand): command is RangeCommand {
  return command.kind === 'split_range' || command.kind === 'merge_ranges';
}

/** The number in a range's or segment's ID; `null` if the term is no such ID. */
export function seqOf(id: MaybeTerm): number | null {
  const elements = elementsOf(id);
  const seq = elements.length === 2 ? unsignedOf(elements[1]) : null;
  return seq !== null && seq <= Number.MAX_SAFE_INTEGER ? Number(seq) : null;
}

/** Why a log with this command cannot be salvaged; `null` if it can. */
function refusalOf(command: MetadataCommand, index: number, version: number): Error | null {
  switch (command.kind) {
    case 'begin_migration':
    case 'extract_topic':
    case 'insert_topic':
    case 'cede_arc':
    case 'reclaim_arc':
      return refuseSalvage(`entry ${index} moves a topic between the groups of a sharded cluster`);
    case 'unknown':
      return refuseNewerData(
        'the Raft log',
        `at machine version ${version}, entry ${index} is an unknown command`,
      );
    case 'create_topic':
    case 'seal_topic':
    case 'delete_topic':
    case 'retire_topic':
    case 'raise_floors':
    case 'set_topic_hold':
    case 'bind_topic_policy':
    case 'set_range_starts':
    case 'split_range':
    case 'merge_ranges':
    case 'register_segment':
    case 'seal_segment':
    case 'seal_blocked_segment':
    case 'delete_segment':
    case 'expire_segment':
    case 'set_segment_replicas':
    case 'open_group':
    case 'commit_offset':
    case 'end_migration':
    case 'no_effect':
      return null;
  }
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
  /** The highest machine version of the elections so far. */
  #version = 0;

  /** Takes the entries in order. @throws RefusedError `ENEWER` for an unknown command, `ERAFT` for another that cannot be salvaged. */
  add(index: number, bytes: Buffer): void {
    if (index !== this.#next) {
      this.#isAfterGap = true;
      this.#listed.clear();
    }
    this.#next = index + 1;
    try {
      const reader = new TermReader(bytes);
      if (!reader.enterTuple('$usr')) {
        const version = electionVersion({ buffer: bytes, start: 0, end: bytes.length });
        if (version !== null) this.#version = Math.max(this.#version, version);
        return;
      }
      reader.skip();
      const start = reader.position;
      if (this.#addCommit(index, bytes, reader)) return;
      reader.rewind(start);
      this.#addCommand(index, bytes, rawCommandOf(reader.read()));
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
    const raw = newCommand.commitOffsets(topic, group, []);
    this.commands.push({ ...decodeCommand(raw), ...raw, index, time, commit: shape });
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

  #addCommand(index: number, bytes: Buffer, raw: RawCommand): void {
    const command = decodeCommand(raw);
    const refusal = refusalOf(command, index, this.#version);
    if (refusal) throw refusal;

    this.#listed.clear();
    const group = command.kind === 'open_group' ? textOf(command.group) : null;
    if (command.topic !== null && group !== null) this.#consumerOf(command.topic, group).opened++;
    this.commands.push({ ...command, ...raw, index, time: entryTime(bytes) });
  }
}
