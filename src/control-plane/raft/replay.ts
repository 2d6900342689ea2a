import { sliceOf, type EntryBytes, type EntrySink } from '../../format/raft/log-files.js';
import { votersOf, type SnapshotHeader } from '../../format/raft/state-files.js';
import {
  asUnsigned,
  elementsOf,
  fieldOf,
  unsignedOf,
  keyOf,
} from '../../format/raft/term-access.js';
import {
  RaftFormatError,
  TermReader,
  decodeTerm,
  NewerVersionError,
} from '../../format/raft/term.js';
import {
  FEATURE_VERSIONS,
  NEWEST_MACHINE_VERSION,
  decodeCommand,
  rawCommandOf,
  type CommandKind,
  type MetadataCommand,
} from './command-shapes.js';
import { applyCommand } from './commands.js';
import { commitOffsets, loadPositions, positionsIn } from './consumer-groups.js';
import { MachineState, type Deletion } from './machine-state.js';
import type { MemberLog } from './member-log.js';
import { followsStrictRules } from './release-rules.js';
import { replayedTopic, type ReplayedTopic } from './topics.js';
import { CommitReader } from './commit-reader.js';

/** These commands change no range or segment, so they do not make the metadata newer. */
const LEAVES_TOPICS: ReadonlySet<CommandKind> = new Set([
  'open_group',
  'bind_topic_policy',
  'no_effect',
]);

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
  /** The first entry that the server may have applied, but that the replay cannot. */
  #unknownEntry: number | null = null;
  /** The first unknown command, while the group is at version 0. */
  #unknownAtVersion0: number | null = null;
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
    const entry = this.#unknownEntry ?? this.#unknownAtVersion0;
    return entry === null ? null : `entry ${entry} is an unknown command`;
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
    try {
      const stored = decodeTerm(state);
      this.state.load(stored, index);
      loadPositions(this.state, stored, index);
    } catch (error) {
      // The snapshot has a valid checksum, so a later machine version has changed the shape of the state.
      if (error instanceof RaftFormatError && machineVersion > NEWEST_MACHINE_VERSION)
        throw new NewerVersionError(`the snapshot has machine version ${machineVersion}`);
      throw error;
    }
  }

  add(index: number, term: number, entry: EntryBytes): void {
    if (index !== this.index + 1 || term !== this.#log.termAt(index)) return;
    try {
      if (!this.#applyCommit(entry)) this.#apply(index, sliceOf(entry));
      this.index = index;
    } catch (error) {
      if (!(error instanceof RaftFormatError)) throw error;
      // The entry has a valid checksum, so a later machine version has given it another shape.
      if (this.version > NEWEST_MACHINE_VERSION) {
        this.#unknownEntry ??= index;
        this.index = index;
        return;
      }
      this.fault = `entry ${index} cannot be decoded: ${error.message}`;
    }
  }

  /** The fast path for offset commits. Returns `false` for any other entry. */
  #applyCommit(entry: EntryBytes): boolean {
    const reader = new TermReader(entry.buffer, entry.start, entry.end);
    if (!reader.enterTuple('$usr')) return false;
    reader.skip();
    const commit = this.#commits.read(reader);
    if (!commit) return false;
    if (commit.generation !== null && this.version < FEATURE_VERSIONS.consumerGroups) return true;
    commitOffsets(this.state, commit, this.lastChange);
    if (this.#strictState) commitOffsets(this.#strictState, commit, this.lastChange);
    return true;
  }

  #apply(index: number, bytes: Buffer): void {
    const [kind, meta, body] = elementsOf(decodeTerm(bytes));
    if (kind === 'noop') return this.#raiseVersion(Number(asUnsigned(body)));
    if (kind === '$ra_cluster_change') {
      this.voters = votersOf(body);
      return;
    }

    const command = kind === '$usr' ? decodeCommand(rawCommandOf(body)) : null;
    const timestamp = unsignedOf(fieldOf(meta, 'ts'));
    if (!command || !LEAVES_TOPICS.has(command.kind)) {
      this.lastChange = index;
      this.changedAt = timestamp;
    }

    if (kind === '$ra_cluster' && body === 'delete') {
      this.state = new MachineState();
      this.#strictState = null;
    } else if (!command) this.#unknownEntry ??= index;
    else if (command.since <= this.version) this.#run(command, index, timestamp);
  }

  /**
   * A group accepts only the commands of its machine version, so at a known version the server has refused an unknown
   * command. Example: a newer release that is pinned at version 21 logs each new shape, and then an older one.
   * Version 0 proves nothing until the log leaves it, because releases without versions have it too.
   */
  #skipUnknown(index: number): void {
    if (this.version === 0) this.#unknownAtVersion0 ??= index;
    else if (this.version > NEWEST_MACHINE_VERSION) this.#unknownEntry ??= index;
  }

  /** A node applies its own release's rules to its whole log, including entries of version 0. */
  #raiseVersion(version: number): void {
    if (version <= this.version) return;
    this.version = version;
    this.#unknownAtVersion0 = null;
    this.state = this.#strictState ?? this.state;
    this.#strictState = null;
  }

  #run(command: MetadataCommand, index: number, timestamp: bigint | null): void {
    if (command.kind === 'unknown') return this.#skipUnknown(index);

    const { state, version } = this;
    const entry = { version, index, timestamp };
    if (this.#strictState)
      applyCommand({ ...entry, state: this.#strictState, allowsEarlyRule: () => false }, command);
    const allowsEarlyRule = (): boolean => {
      if (version === 0) this.#strictState ??= state.clone();
      return version === 0;
    };
    applyCommand({ ...entry, state, allowsEarlyRule }, command);
  }
}
