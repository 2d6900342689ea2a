/*
 * Salvages the log of the metadata group. The surviving commands stay in order. A command is inserted only if
 * later commands or the log directories prove that it was lost. See docs/internals/raft.md#salvaging.
 *
 * - `chain.ts` finds the surviving entries and the gaps.
 * - `traces.ts`, `segment-trace.ts` and `reconcile.ts` collect the evidence, and resolve its contradictions.
 * - `omitted-nodes.ts` and `copied-topics.ts` keep the result from lacking a node, or gaining a topic.
 * - `lifetimes.ts`, `first-range.ts` and `floors.ts` separate the topics of one name, and restore each first range.
 * - `range-history.ts` chooses each topic's history of splits and merges.
 * - `segments.ts` infers lost registrations, seals and deletions.
 * - `check-result.ts` checks the result, and corrects replica sets, consumer positions and purges.
 * - `salvage-groups.ts` decides which groups keep their logs, and creates missing groups.
 *
 * Every step follows these rules:
 *
 * 1. A log that the files contradict is never kept, even if it looks complete.
 * 2. There is one fallback. A range that fails the check against the files is registered from its directories, and
 *    its consumers move back. A second failure is a refusal.
 * 3. A deletion is replayed only if most replicas lack that segment, or a later deleted one. A lost volume counts as
 *    having it.
 * 4. Producers' clocks decide nothing.
 * 5. Purges are replayed, because dropping them brings erased records back. A purge after a gap can hide more than
 *    before, so the plan lists each segment whose records it hides.
 * 6. Unlisted records are saved. Unless its deletion is confirmed, an unlisted directory moves to the quarantine, and
 *    its records are written to `PLAN.discarded`.
 * 7. Truncating most copies is a data loss. The plan marks the records `DATA LOSS`, and saves them. With one replica,
 *    this applies to every overrun. A purged segment is never truncated, because the nodes delete it. If most of its
 *    copies have records beyond the purge, the plan saves those records.
 * 8. A segment with a fence on any node is sealed, because a fenced copy takes no write. The exceptions are batches
 *    and copies that may diverge, which are repaired as an active segment.
 * 9. Most copies choose the history. Copies of one segment name share a history if they start with the same record.
 *    Size never breaks a tie. If tied histories need different seals, the operator must choose with `--prefer`,
 *    because a written seal would rule out the others.
 *
 * The cost of these rules is that expired and unacknowledged records can be served.
 */
import { itemAt } from '../../../basics/lists.js';
import {
  FEATURE_VERSIONS,
  NEWEST_MACHINE_VERSION,
  newCommand,
} from '../../../control-plane/raft/command-shapes.js';
import { firstRangeOf } from '../../../control-plane/raft/machine-state.js';
import { followsStrictRules } from '../../../control-plane/raft/release-rules.js';
import type { Snapshot } from '../../../control-plane/snapshot.js';
import { UnlistedSegments } from '../../metadata/unlisted.js';
import type { HistoryChoice, SalvageFinding } from '../../advice/plan/plan.js';
import { risingSteps } from './chain.js';
import { checkResult } from './check-result.js';
import { Copies } from './copies.js';
import { DraftLog, type Insertion } from './draft.js';
import type { ByNode, CopyEvidence } from './evidence.js';
import {
  LostDeletion,
  lifetimeBelow,
  mayHaveVersion,
  rootedHistoryOf,
  type ReleaseFacts,
  type RootedHistory,
  type RootSources,
  showsEveryFence,
} from './first-range.js';
import { TopicFloors } from './floors.js';
import type { RangeChange } from './range-history.js';
import { reconcile } from './reconcile.js';
import { ObstacleRefusal, topicOf } from './refusal.js';
import { SegmentInference, type Losses, type CommandVerdict } from './segments.js';
import {
  isRangeCommand,
  type SurvivorOf,
  seqOf,
  type RaftCommand,
  type CommitShape,
  type Consumer,
} from './survivors.js';
import type { Tie } from './ties.js';
import type { Sources } from './topic-history.js';
import {
  hasDirectory,
  rangeTraceOf,
  NEVER,
  type Lifetime,
  type RangeTrace,
  type TopicTrace,
} from './segment-trace.js';
import { isGivenUp, type Traces } from './traces.js';

export interface SalvageInputs extends Losses, ReleaseFacts, Pick<RootSources, 'versions'> {
  /** The number of nodes that were declared lost. */
  readonly absentVolumes: number;
  readonly commands: readonly RaftCommand[];
  readonly consumers: readonly Consumer[];
  readonly traces: Traces;
  readonly evidence: ByNode<CopyEvidence>;
  /** The salvaged nodes have the group of the cluster flags. */
  readonly hasFlagsGroup: boolean;
  /** The saved metadata, if any. */
  readonly snapshot?: Snapshot | null;
  /** The directories that only duplicate a listed segment. */
  readonly manualCopies?: readonly string[];
  readonly prefer?: readonly HistoryChoice[];
  /** The time of the insertions at the end, in epoch milliseconds. */
  readonly now: bigint;
}

export interface MetadataEdits {
  readonly insertions: readonly Insertion[];
  /** Survivors that the server may have accepted, but that contradict the directories. */
  readonly omitted: readonly RaftCommand[];
  /** Survivors without any effect. They are left out too, so that every release replays the log alike. */
  readonly refused: readonly RaftCommand[];
  /** Commits whose positions depend on a lost split or merge. */
  readonly ambiguousCommits: ReadonlySet<CommitShape>;
  readonly findings: readonly SalvageFinding[];
  /** The points at which the new log raises the machine version, including those that an insertion needs. */
  readonly versions: Sources['versions'];
  /** If there are any, the edits are a guess and must not be written. */
  readonly ties: readonly Tie[];
}

/**
 * Checks each range against the files. There is one fallback: a range that fails is registered from its directories.
 *
 * @throws RefusedError `ERAFT` if that fails too.
 */
export function salvageMetadata(inputs: SalvageInputs): MetadataEdits {
  const copies = new Copies(inputs.evidence, inputs.prefer);
  const lifetimes = new Map([...inputs.traces.lifetimes, ...savedLifetimes(inputs)]);
  const leftovers = leftoversOf(inputs, copies);
  const contradicted = new Set<string>();
  const emptied = new Set<string | null>();
  for (;;) {
    const traces = inputs.traces.uncorrected(
      emptied,
      new Set(leftovers.map(({ subject }) => subject)),
      new Map(lifetimes),
    );
    try {
      const { gaps, findings } = reconcile(traces, copies, inputs, contradicted);
      const salvage = new MetadataSalvage({ ...inputs, traces, gaps }, copies, emptied);
      return withFindings([...findings, ...leftovers], salvage.run());
    } catch (error) {
      if (error instanceof LostDeletion) {
        lifetimes.set(error.topic, error.lifetime);
        continue;
      }
      if (!(error instanceof ObstacleRefusal)) throw error;
      const range =
        'segment' in error.obstacle && traces.segmentNamed(error.obstacle.segment).range;
      if (range && !contradicted.has(range.key)) {
        contradicted.add(range.key);
        continue;
      }
      // A topic without files, such as one that was set aside, must not block the others.
      const topic = topicOf(error.obstacle);
      const hasFiles = [...traces.stored.values()].some(({ range }) => range.topic.name === topic);
      if (hasFiles || emptied.has(topic)) throw error;
      emptied.add(topic);
    }
  }
}

/** The deletions that only the saved metadata shows, by a topic that starts above range 0. The files must not end below it. */
function savedLifetimes(inputs: SalvageInputs): [string, Lifetime][] {
  const { snapshot, traces, gaps } = inputs;
  const certain = replayToFirstGap(inputs).certain.roots;
  return [...(snapshot?.firstRanges ?? [])].flatMap(([name, first]): [string, Lifetime][] => {
    const [topic, floor] = [traces.topics.get(name), Number(first)];
    if (!topic || floor <= (certain.get(name) ?? topic.lifetime.floor)) return [];

    const ranges = [...topic.ranges.values()];
    const stored = ranges.filter(({ proven }) => proven.some(hasDirectory));
    if (stored.length > 0 && stored.every(({ seq }) => seq < floor)) return [];

    const hasPredecessor = certain.has(name) || ranges.some(({ seq }) => seq < floor);
    const lifetime = hasPredecessor
      ? lifetimeBelow(topic, floor, gaps)
      : { ...topic.lifetime, floor };
    return lifetime ? [[name, lifetime]] : [];
  });
}

/** The manual copies, and the directories that the saved metadata shows to have expired. */
function leftoversOf(
  { snapshot, traces, manualCopies = [] }: SalvageInputs,
  copies: Copies,
): SalvageFinding[] {
  const unlisted = snapshot && new UnlistedSegments(snapshot, copies.asFiles());
  return [...traces.stored.values()]
    .filter(({ range }) => range.seq >= (snapshot?.firstRanges?.get(range.topic.name) ?? range.seq))
    .filter(({ name }) => manualCopies.includes(name) || unlisted?.classify(name) === 'leftover')
    .map(({ name, range }) => ({ kind: 'unlisted', topic: range.topic.name, subject: name }));
}

function withFindings(findings: readonly SalvageFinding[], edits: MetadataEdits): MetadataEdits {
  const distinct = new Map(
    [...findings, ...edits.findings].map((one) => [`${one.kind} ${one.topic} ${one.subject}`, one]),
  );
  return { ...edits, findings: [...distinct.values()] };
}

/**
 * Returns the first ranges and the floor that the log gives before its first gap.
 *
 * `refused` has the indexes of the splits and merges that the server refused there. Example: a split is refused
 * while s1 is active, and s1 later expires. Accepting that split would seal s1 empty, and void a purge of its records.
 */
function replayToFirstGap(inputs: SalvageInputs) {
  const { commands, gaps, versions, lastSure, hasFlagsGroup, now } = inputs;
  const refused = new Set<number>();
  const log = new DraftLog(now);
  for (const command of commands.filter(({ index }) => index <= itemAt(gaps, 0))) {
    const { index } = command;
    const rangesBefore = log.state.ranges.size;
    log.index = index;
    log.version = versions.findLast((since) => since.index <= index)?.version ?? log.version;
    log.apply(command);
    const isRefused = isRangeCommand(command) && log.state.ranges.size === rangesBefore;
    if (isRefused && index <= lastSure) refused.add(index);
  }
  // Release 0.7.8 retires a range that has an active segment.
  if (versions.length === 0 && !followsStrictRules(hasFlagsGroup, log.state)) refused.clear();

  const { topics, rangeSeqFloor } = log.state;
  const roots = new Map([...topics].map(([name, topic]) => [name, Number(firstRangeOf(topic))]));
  return { refused, certain: { roots, floor: Number(rangeSeqFloor) } };
}

interface TopicPlan extends Omit<RootedHistory, 'changes'> {
  /** The changes that have yet to be made, in order. */
  readonly pending: RangeChange[];
}

class MetadataSalvage {
  readonly #inputs: SalvageInputs;
  readonly #emptied: ReadonlySet<string | null>;
  readonly #draft: DraftLog;
  readonly #copies: Copies;
  readonly #segments: SegmentInference;
  readonly #floors: TopicFloors;
  readonly #plans = new Map<TopicTrace, TopicPlan>();
  readonly #ambiguousCommits = new Set<CommitShape>();
  /** The old log before its first gap, if the draft omits segment commands there. */
  readonly #unedited: DraftLog | null;
  readonly #firstGap: number;
  /** The keys of the ranges that existed before the first gap. */
  #certainRanges: ReadonlySet<string> | null = null;

  constructor(inputs: SalvageInputs, copies: Copies, emptied: ReadonlySet<string | null>) {
    this.#inputs = inputs;
    this.#emptied = emptied;
    this.#firstGap = itemAt(inputs.gaps, 0);
    // Without a surviving election, what the files prove decides.
    this.#draft = new DraftLog(inputs.now, inputs.machineVersion ?? NEWEST_MACHINE_VERSION);
    this.#copies = copies;
    this.#segments = new SegmentInference(this.#draft, this.#copies, inputs);
    const { traces } = inputs;
    const isEdited = [...traces.segments.keys()].some((command) => this.#isOmitted(command));
    this.#unedited = isEdited ? new DraftLog(inputs.now) : null;
    // The fallback says nothing about when a range existed, so the history uses its original traces.
    // Otherwise the range would seem to be written to forever, and no split could have retired it.
    const hasFallback = traces.ranges().some(({ restartedAt }) => restartedAt === NEVER);
    const unedited = hasFallback ? traces.uncorrected() : traces;
    const { refused, certain } = replayToFirstGap(inputs);
    const hasEveryFence = inputs.absentVolumes === 0 && showsEveryFence(unedited.ranges(), copies);
    const sources = { ...inputs, copies, certain, hasEveryFence };
    for (const topic of traces.topics.values()) {
      const ranges = new Map(topic.ranges);
      for (const [seq, { restartedAt }] of topic.ranges)
        if (restartedAt === NEVER) ranges.set(seq, rangeTraceOf(unedited.topic(topic.name), seq));
      const changes = topic.changes.filter(({ index }) => !refused.has(index));
      const history = rootedHistoryOf({ ...topic, ranges, changes }, sources);
      this.#plans.set(topic, { ...history, pending: [...history.changes] });
    }
    const roots = [...this.#plans].map(([topic, { root }]) => [topic, root] as const);
    this.#floors = new TopicFloors(this.#draft, new Map(roots));
  }

  run(): MetadataEdits {
    const { commands, consumers, traces, gaps, lastSure, now } = this.#inputs;
    const left: Record<Exclude<CommandVerdict, 'keep'>, RaftCommand[]> = { omit: [], refused: [] };
    for (const command of commands) {
      this.#moveTo(command.index, command.time ?? now);
      this.#floors.deleteBefore(command.index);
      const verdict = isGivenUp(command, this.#emptied) ? 'omit' : this.#process(command);
      if (verdict !== 'keep') left[verdict].push(command);
    }
    this.#moveTo(itemAt(gaps, gaps.length - 1), now);
    this.#floors.deleteBefore(Infinity);
    this.#finish();
    const findings = checkResult({
      draft: this.#draft,
      traces,
      copies: this.#copies,
      commands,
      consumers,
      gaps,
      lastCertain: Math.min(this.#firstGap, lastSure),
      deleted: this.#segments.deleted,
      isAmbiguous: (range, source) => this.#isAmbiguous(range, source),
    });
    return {
      insertions: this.#draft.insertions,
      findings: [...findings, ...this.#joinedTopics()],
      versions: risingSteps([...this.#inputs.versions, ...this.#draft.raises]),
      omitted: [...left.omit, ...this.#draft.replaced],
      refused: left.refused,
      ties: [...this.#segments.ties.values()],
      ambiguousCommits: this.#ambiguousCommits,
    };
  }

  #joinedTopics(): SalvageFinding[] {
    return [...this.#plans].flatMap(([{ name }, { possibleRoot }]) =>
      possibleRoot === undefined
        ? []
        : { kind: 'joined_topic', topic: name, subject: `${name}-r${possibleRoot}` },
    );
  }

  #moveTo(index: number, time: bigint): void {
    const draft = this.#draft;
    if (index >= this.#firstGap) this.#certainRanges ??= new Set(draft.state.ranges.keys());
    const step = this.#inputs.versions.findLast((one) => one.index <= index);
    if (step && step.version > draft.version) draft.version = step.version;
    draft.index = index;
    draft.time = time;
  }

  #pendingOf(topic: TopicTrace): RangeChange[] {
    return this.#plans.get(topic)?.pending ?? [];
  }

  /** Inserts what a survivor needs, and applies it unless it must be left out. */
  #process(command: RaftCommand): CommandVerdict {
    const { traces, lastSure } = this.#inputs;
    const { kind, index } = command;
    const topic =
      traces.isCurrent(command) && command.topic !== null && traces.topics.get(command.topic);
    const isDoubtful = index > Math.min(this.#firstGap, lastSure);
    if (!isDoubtful && this.#wasRefusedPurge(command)) return 'refused';
    if (this.#isOmitted(command)) return 'omit';
    if (kind === 'retire_topic' || kind === 'raise_floors') {
      // A deletion that the topic has outlived was refused.
      if (topic) return 'refused';
      this.#floors.apply(command);
      return 'keep';
    }
    const segment = traces.segments.get(command);
    if (segment && topic) {
      if (isDoubtful && segment.rank !== null) this.#reach(segment.range, true);
      const verdict = isDoubtful ? this.#segments.prepare(command, segment) : 'keep';
      if (verdict !== 'keep') return verdict;
      if (!this.#segments.apply(command, segment)) return 'refused';
      // Deleting a segment implies that all older ones were deleted. Insert their deletions now,
      // because a later hold would reject them.
      const precedesHold = index < Number(segment.range.topic.holds.at(-1)?.index);
      if (isDoubtful && precedesHold && kind === 'delete_segment')
        this.#segments.expire(segment.range, 'early');
      return 'keep';
    }
    if (topic && isRangeCommand(command)) {
      if (!this.#prepareChange(topic, index)) return 'refused';
    } else if (topic && isDoubtful && kind === 'set_range_starts') {
      if (!this.#preparePurge(command, topic)) return 'omit';
    } else if (topic && kind === 'create_topic') this.#floors.prepare(topic);
    else if (topic && isDoubtful) this.#prepareOther(command, topic);
    if (command.commit) this.#draft.fixEpoch(command.commit);
    this.#draft.apply(command);
    return 'keep';
  }

  /** A segment command that does not describe the files stays only if the log shows the whole expiry of its range. */
  #isOmitted(command: RaftCommand): boolean {
    const { traces } = this.#inputs;
    const restartedAt = traces.segments.get(command)?.range.restartedAt;
    if (restartedAt === undefined || traces.isCurrent(command)) return false;
    return !(command.index < restartedAt && restartedAt < this.#firstGap);
  }

  /** Omitting a range's segments must not make a refused purge succeed. Call it with each command before the first gap. */
  #wasRefusedPurge(command: RaftCommand): boolean {
    const log = this.#unedited;
    if (!log) return false;
    [log.index, log.version] = [command.index, this.#draft.version];
    log.apply(command);
    return log.hasRefusedPurge(command);
  }

  #prepareChange(topic: TopicTrace, index: number): boolean {
    const pending = this.#pendingOf(topic);
    if (!pending.some((change) => change.index === index && !change.isLost)) return false;
    this.#create(topic, true);
    while (pending[0]?.isLost) this.#insertChange(topic);
    this.#retireParents(topic);
    return true;
  }

  #preparePurge({ starts }: SurvivorOf<'set_range_starts'>, topic: TopicTrace): boolean {
    this.#create(topic, false);
    return (starts ?? []).every(({ rangeId, offset }) => {
      const seq = seqOf(rangeId);
      const range = seq === null ? null : rangeTraceOf(topic, seq);
      if (!range || offset === null) return true;
      if (!this.#reach(range, this.#segments.countReached(range, offset) > 0)) return true;
      return this.#draft.index < range.restartedAt || this.#segments.preparePurge(range, offset);
    });
  }

  #prepareOther({ kind, commit }: RaftCommand, topic: TopicTrace): void {
    // A later creation may be a refused duplicate, and the topic would then lose its hold or policy.
    this.#create(topic, kind === 'set_topic_hold' || kind === 'bind_topic_policy');
    if (!commit) return;
    for (const { range: seq, source } of commit.positions) {
      const range = rangeTraceOf(topic, seq);
      this.#reach(range, false);
      if (source !== null && this.#isAmbiguous(range, source)) this.#ambiguousCommits.add(commit);
    }
  }

  /** Whether a consumer's position may have meant other records in the lost history. */
  #isAmbiguous({ topic, seq, key }: RangeTrace, source: number): boolean {
    const plan = this.#plans.get(topic);
    const isRoot = seq === (plan?.root ?? topic.lifetime.floor) && plan?.isRootCertain !== false;
    const isCertain =
      isRoot ||
      seq < topic.lifetime.floor ||
      this.#emptied.has(topic.name) ||
      this.#certainRanges?.has(key) === true;
    if (isCertain) return false;
    // Without the topic's creation, its key bits are a guess, and so are the bounds of its ranges. A key that
    // belonged to r1 may now belong to r2. If r2's consumer is further ahead in r0, neither would read that record.
    return topic.createdBits === null || !plan?.isRootCertain || !plan.isUnambiguous(seq, source);
  }

  /**
   * Creates a missing topic that has segments, or a later creation.
   *
   * @param isNeeded `false` for a command that may simply precede a surviving creation, such as a commit.
   */
  #create(topic: TopicTrace, isNeeded: boolean): void {
    if (isNeeded || topic.createdBits === null) this.#floors.create(topic);
  }

  /** Inserts the lost splits and merges that lead to a range. Returns whether it then exists. */
  #reach(range: RangeTrace, isNeeded: boolean): boolean {
    const [draft, { topic }] = [this.#draft, range];
    this.#create(topic, isNeeded);
    const isDue = ([next]: readonly RangeChange[]): boolean =>
      next?.isLost === true && next.index <= draft.index;
    while (!draft.has(range) && draft.state.topics.has(topic.name) && isDue(this.#pendingOf(topic)))
      this.#insertChange(topic);
    return draft.has(range);
  }

  /** Takes the next change of the plan, and returns its parents. */
  #retireParents(topic: TopicTrace): RangeTrace[] {
    const change = this.#pendingOf(topic).shift();
    if (!change) return [];
    const parents = change.parents.map((seq) => rangeTraceOf(topic, seq));
    for (const range of parents) this.#segments.retire(range);
    return parents;
  }

  #insertChange(topic: TopicTrace): void {
    const parents = this.#retireParents(topic);
    this.#draft.insert(
      topic.name,
      parents.map(({ seq }) => `${topic.name}-r${seq}`).join(' and '),
      newCommand.changeRanges(parents.map(({ id }) => id)),
    );
  }

  /** Appends what only the directories and the saved metadata show. */
  #finish(): void {
    const { traces } = this.#inputs;
    const segments = this.#segments;
    for (const topic of this.#plans.keys()) {
      this.#create(topic, true);
      while (this.#pendingOf(topic).length > 0) this.#insertChange(topic);
    }
    this.#floors.finish();
    const ranges = traces.ranges();
    for (const range of ranges) segments.catchUp(range);
    for (const range of ranges) segments.sealLast(range);
    for (const range of ranges) segments.expire(range, 'at_end');
    if (!mayHaveVersion(this.#inputs, FEATURE_VERSIONS.ttls)) return;
    const unreadVolumes = this.#inputs.absentVolumes + this.#copies.lostVolumes;
    for (const topic of traces.topics.values()) {
      const hasTtls = this.#usesTtls(topic);
      for (const range of topic.ranges.values())
        segments.expireByTtl(range, hasTtls, unreadVolumes);
    }
  }

  #usesTtls(topic: TopicTrace): boolean {
    const segments = [...topic.ranges.values()].flatMap(({ proven }) => proven);
    const showsTtl = (command: RaftCommand): boolean =>
      command.kind === 'expire_segment' || ('expiry' in command && command.expiry === 'all');
    const { unowned } = this.#inputs.snapshot ?? {};
    return (
      this.#copies.haveTtls(topic) ||
      segments.some(({ name, commands }) => unowned?.has(name) || commands.some(showsTtl))
    );
  }
}
