/* The salvaged log as it grows: the strict state machine, and the edits made so far. */
import {
  decodeCommand,
  type CommandKind,
  type MetadataCommand,
  type RawCommand,
} from '../../../control-plane/raft/command-shapes.js';
import { applyCommand } from '../../../control-plane/raft/commands.js';
import { commitOffsets } from '../../../control-plane/raft/consumer-groups.js';
import { MachineState, type SegmentState } from '../../../control-plane/raft/machine-state.js';
import { RaftFormatError } from '../../../format/raft/term.js';
import { refuseSalvage, refuseTopic } from './refusal.js';
import type { CommitShape, RaftCommand } from './survivors.js';
import type { RangeTrace, SegmentTrace } from './segment-trace.js';
import { keyOf } from '../../../format/raft/term-access.js';

/** A command that the log must have lost. */
export interface Insertion extends RawCommand {
  readonly kind: CommandKind;
  /** It precedes the survivor with this index. The end of the log counts as one. */
  readonly index: number;
  readonly time: bigint;
  readonly topic: string;
  /** The topic, range or segment that it changes. */
  readonly subject: string;
}

export class DraftLog {
  readonly state = new MachineState();
  readonly insertions: Insertion[] = [];
  /** The survivors that an insertion stands in for. */
  readonly replaced: RaftCommand[] = [];
  /** The position in the log, the time of the entry there, and the group's machine version. */
  index = 0;
  time: bigint;
  version = 0;
  /** Where an insertion has raised the machine version. */
  readonly raises: { readonly index: number; readonly version: number }[] = [];
  /** The position of the last insertion, not counting deletions. */
  lastAddition = 0;

  readonly #highestVersion: number;

  /** @param highestVersion the machine version that no insertion may exceed. */
  constructor(time: bigint, highestVersion = 0) {
    this.time = time;
    this.#highestVersion = highestVersion;
  }

  /** Applies a command by the rules of the newest release. @throws RefusedError `ERAFT` if it is malformed. */
  apply(command: MetadataCommand): void {
    if (command.since > this.version) return;
    const { state, version, index, time: timestamp } = this;
    try {
      applyCommand({ state, version, index, timestamp, allowsEarlyRule: () => false }, command);
    } catch (error) {
      if (!(error instanceof RaftFormatError)) throw error;
      throw refuseSalvage(`entry ${index} cannot be decoded: ${error.message}`);
    }
  }

  /**
   * Raises the machine version as far as the command needs.
   *
   * @throws RefusedError `ERAFT` if no surviving election has that version. A node that is pinned below it would never become ready.
   */
  insert(topic: string, subject: string, raw: RawCommand, time = this.time): void {
    const command = decodeCommand(raw);
    if (command.since > this.version) this.#raiseVersion(command.since, topic, subject);
    this.apply(command);
    if (command.kind !== 'delete_segment') this.lastAddition = this.index;
    this.insertions.push({ index: this.index, time, topic, subject, kind: command.kind, ...raw });
  }

  #raiseVersion(version: number, topic: string, subject: string): void {
    if (version > this.#highestVersion)
      throw refuseTopic(
        topic,
        `${subject} needs machine version ${version}, but the surviving Raft state has only version ${this.#highestVersion}`,
      );
    this.version = version;
    this.raises.push({ index: this.index, version });
  }

  /** Replaces an earlier survivor with a command of the same kind. `state` does not change. */
  replace(command: RaftCommand, topic: string, raw: RawCommand): void {
    const { index, kind, time } = command;
    const at = this.insertions.findLastIndex((one) => one.index <= index) + 1;
    this.insertions.splice(at, 0, {
      index,
      time: time ?? this.time,
      topic,
      subject: topic,
      kind,
      ...raw,
    });
    this.replaced.push(command);
  }

  /** Whether an applied command is a purge that has had no effect. */
  hasRefusedPurge(command: RaftCommand): boolean {
    if (command.kind !== 'set_range_starts' || !command.starts) return false;
    return command.starts.some(({ rangeId }) => {
      const range = this.state.ranges.get(keyOf(rangeId));
      return !range?.purges.some(({ index }) => index === command.index);
    });
  }

  /** The epoch of a consumer group; 0 if it has not been opened. */
  epochOf(topic: string, group: string): number {
    const epoch = this.state.consumers.get(topic)?.get(group)?.epoch;
    return typeof epoch === 'number' ? epoch : 0;
  }

  /** A commit fixes the epoch of a group that has no opening, so a floor that rises later no longer counts for it. */
  fixEpoch({ topic, group }: CommitShape): void {
    commitOffsets(this.state, { topic, group, cursors: [], generation: Infinity }, this.index);
  }

  has({ key }: RangeTrace): boolean {
    return this.state.ranges.has(key);
  }

  listed({ key }: SegmentTrace): SegmentState | undefined {
    return this.state.segments.get(key);
  }

  /** The end of a range's sealed segments; `null` if it has none. */
  endOf({ key }: RangeTrace): bigint | null {
    return this.state.ranges.get(key)?.sealedEnd ?? null;
  }
}
