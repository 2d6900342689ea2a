import { sliceOf, type EntryBytes, type EntrySink } from '../../format/raft/log-files.js';
import { votersOf, type SnapshotHeader } from '../../format/raft/state-files.js';
import {
  asUnsigned,
  elementsOf,
  fieldOf,
  unsignedOf,
  keyOf,
} from '../../format/raft/term-access.js';
import { RaftFormatError, TermReader, decodeTerm } from '../../format/raft/term.js';
import { COMMANDS, IGNORED_COMMANDS, type Arguments, type Handler } from './commands.js';
import { commitOffsets, loadPositions, nameOf, openGroup, positionsIn } from './consumer-groups.js';
import { MachineState, type Deletion } from './machine-state.js';
import type { MemberLog } from './member-log.js';
import { followsStrictRules } from './release-rules.js';
import { replayedTopic, type ReplayedTopic } from './topics.js';
import { CommitReader } from './commit-reader.js';

/** The outcome of a replay, as plain data. */
export interface ReplayResult extends Readonly<
  Pick<Replay, 'voters' | 'version' | 'unknownRules' | 'lastChange' | 'changedAt'>
> {
  readonly topics: readonly ReplayedTopic[];
  readonly deleted: readonly Deletion[];
}

/** Applies the entries of one member. `log`, from an earlier pass, identifies overwritten entries. */
export class Replay implements EntrySink {
  state = new MachineState();
  voters: readonly string[];
  version = 0;
  /** The last entry that was replayed, and the last one that could have changed a topic. */
  index: number;
  lastChange = 0;
  /** The time of that change, in epoch milliseconds. */
  changedAt: bigint | null = null;
  /** Why an entry could not be decoded. The replay stops before it. */
  fault: string | null = null;
  #unknownEntry: number | null = null;
  /** The state under the rules of later releases, once it differs from `state`. */
  #strictState: MachineState | null = null;
  readonly #commits = new CommitReader(keyOf);
  readonly #log: MemberLog;

  constructor(log: MemberLog, voters: readonly string[]) {
    this.#log = log;
    this.index = log.base;
    this.voters = voters;
  }

  /** Why the server may have reached another state; `null` if all rules are known. */
  get unknownRules(): string | null {
    return this.#unknownEntry === null ? null : `entry ${this.#unknownEntry} is an unknown command`;
  }

  /** @param hasFlagsGroup whether the member's node has the group of the cluster flags. */
  result(hasFlagsGroup: boolean): ReplayResult {
    const { voters, version, unknownRules, lastChange, changedAt } = this;
    const strict = this.#strictState;
    const state = strict && followsStrictRules(hasFlagsGroup, strict) ? strict : this.state;
    const topics = [...state.topics.values()].map((topic) =>
      replayedTopic(topic, state.migrating.has(topic.name), positionsIn(state, topic)),
    );
    return { topics, deleted: state.deleted, voters, version, unknownRules, lastChange, changedAt };
  }

  loadSnapshot({ index, voters, machineVersion }: SnapshotHeader, state: Buffer): void {
    this.voters = voters;
    this.version = machineVersion;
    const stored = decodeTerm(state);
    this.state.load(stored, index);
    loadPositions(this.state, stored, index);
  }

  add(index: number, term: number, entry: EntryBytes): void {
    if (index !== this.index + 1 || term !== this.#log.termAt(index)) return;
    try {
      if (!this.#applyWithoutTopicChange(entry)) this.#apply(index, sliceOf(entry));
      this.index = index;
    } catch (error) {
      if (!(error instanceof RaftFormatError)) throw error;
      this.fault = `entry ${index} cannot be decoded: ${error.message}`;
    }
  }

  /** Applies an entry without fully decoding it. Returns `false` if it may change a topic. */
  #applyWithoutTopicChange(entry: EntryBytes): boolean {
    const reader = new TermReader(entry.buffer, entry.start, entry.end);
    if (!reader.enterTuple('$usr')) return false;
    reader.skip();
    const start = reader.position;
    const hasGenerations = this.version >= GENERATIONS_VERSION;
    const commit = this.#commits.read(reader);
    if (commit) {
      if (commit.generation !== null && !hasGenerations) return true;
      commitOffsets(this.state, commit, this.lastChange);
      if (this.#strictState) commitOffsets(this.#strictState, commit, this.lastChange);
      return true;
    }
    reader.rewind(start);
    if (reader.smallTupleSize() === 3 && reader.enterTuple('open_group')) {
      const [group, topic] = [nameOf(reader.read()), nameOf(reader.read())];
      if (hasGenerations) openGroup(this.state, topic, group);
      return true;
    }
    return IGNORED_COMMANDS.some((name) => reader.enterTuple(name));
  }

  #apply(index: number, bytes: Buffer): void {
    const [kind, meta, body] = elementsOf(decodeTerm(bytes));
    if (kind === 'noop') this.#raiseVersion(Number(asUnsigned(body)));
    else if (kind === '$ra_cluster_change') this.voters = votersOf(body);
    else {
      const [name, ...args] = elementsOf(body);
      const command =
        kind === '$usr' && typeof name === 'string' && COMMANDS[`${name}/${args.length}`];
      const timestamp = unsignedOf(fieldOf(meta, 'ts'));
      this.lastChange = index;
      this.changedAt = timestamp;
      if (kind === '$ra_cluster' && body === 'delete') {
        this.state = new MachineState();
        this.#strictState = null;
      } else if (!command) this.#unknownEntry ??= index;
      else if (command[0] <= this.version) this.#run(command[1], args, index, timestamp);
    }
  }

  /** A node applies its own release's rules to its whole log, including entries of version 0. */
  #raiseVersion(version: number): void {
    if (version <= this.version) return;
    this.version = version;
    this.state = this.#strictState ?? this.state;
    this.#strictState = null;
  }

  #run(handler: Handler, args: Arguments, index: number, timestamp: bigint | null): void {
    const { state, version } = this;
    const entry = { version, index, timestamp };
    if (this.#strictState)
      handler({ ...entry, state: this.#strictState, allowsEarlyRule: () => false }, args);
    const allowsEarlyRule = (): boolean => {
      if (version === 0) this.#strictState ??= state.clone();
      return version === 0;
    };
    handler({ ...entry, state, allowsEarlyRule }, args);
  }
}

/** The machine version that added generations to commits, and `open_group`. */
export const GENERATIONS_VERSION = 8;
