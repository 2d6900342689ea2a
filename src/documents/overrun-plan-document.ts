import { shellWord } from '../basics/safe-text.js';
import { InvalidInputError } from '../errors.js';
import { parseSegmentName } from '../format/layout/names.js';
import { isNodeName, parseCopyKey, copyName } from '../control-plane/copy-key.js';
import { parseJson, type JsonNode } from '../json/json-node.js';
import { UNDECIDED_CAUSES, type UndecidedSeal } from '../control-plane/lost-safeguards.js';
import { readLostStretches, type LostStretch } from '../control-plane/lost-offsets.js';
import type { SourceText } from '../control-plane/snapshot.js';

export const OVERRUN_PLAN_SCHEMA = 'malachi.plan-overrun/1';
/** Starts the schema of every version of a cluster plan. */
const CLUSTER_PLAN_PREFIX = 'malachi.plan/';

/** One copy to settle, with its sizes at planning time. */
export interface PlannedAction {
  readonly replica: string;
  readonly segment: string;
  readonly startOffset: bigint;
  /** The sealed end offset from the metadata, not the copy's actual end. */
  readonly endOffset: bigint;
  /** The sealed size from the metadata. */
  readonly recordedBytes: bigint;
  /** The offsets that an operator's seal declares lost, which start at `endOffset`. Absent for an ordinary seal. */
  readonly lost?: readonly LostStretch[];
  /** Bytes of the copy's log files when the plan was made. */
  readonly storedBytes: bigint;
  readonly surplusBytes: bigint;
  /** Set if the node is outside the replica set. */
  readonly isStray?: true;
}

/** A copy that was above its sealed size when a batch was saved. */
export type SavedOverrun = Pick<
  PlannedAction,
  'replica' | 'segment' | 'startOffset' | 'endOffset' | 'recordedBytes' | 'lost'
>;

/** A copy that was refused instead of planned. */
export interface SavedRefusal {
  readonly replica: string;
  readonly segment: string;
  readonly message: string;
  /** `null` in a batch of 0.4.0. */
  readonly action: PlannedAction | null;
}

/** What `settle` needs from the metadata to detect a stale seal. */
export interface SealContext {
  readonly segment: string;
  /** Milliseconds since the Unix epoch; `null` if unknown. */
  readonly sealedAt: bigint | null;
  /** The snapshot has a time that cannot be read, so any record may be newer than the seal. */
  readonly isTimeUnreadable?: true;
  readonly legalHold?: true;
  /** The next segment starts later than this segment ends. */
  readonly gapFollows: boolean;
  /** The metadata lists the direct successor at the end of this segment. */
  readonly successorFollows: boolean;
  /** Replaces `sealedAt` for complete Raft state: the time of its last change. */
  readonly currentAt: bigint | null;
  /** A first record has this later time, but the files of the whole cluster have confirmed the seal. */
  readonly confirmedUntil?: bigint;
  /** Absent in batches from before 0.14.0. */
  readonly replicaSet?: readonly string[];
}

type SavedCopy = Pick<PlannedAction, 'replica' | 'segment'>;

/** A copy or, without a replica, a segment that was not compared with a seal. */
export interface SavedSkip {
  readonly segment: string;
  readonly replica: string | null;
  readonly reason: string;
}

/** A segment for which no copy that was read has the sealed size. */
interface SavedUnreached {
  readonly segment: string;
  readonly length: bigint;
  readonly sealedRecords?: bigint;
  readonly byteSize: bigint;
  readonly best: {
    readonly replica: string;
    readonly records: bigint | null;
    readonly bytes: bigint | null;
  } | null;
  readonly unknown: readonly string[];
}

/** The parts of a saved plan that `settle` needs. */
export interface SavedOverrunPlan {
  readonly batchSize: bigint;
  /** The `SEGMENT/NODE` cursor after which this batch starts. */
  readonly after: string | null;
  /** Includes those of `stray_actions`. */
  readonly actions: readonly PlannedAction[];
  /** The copies on running nodes that were sampled as blank. */
  readonly blankTails?: readonly SavedCopy[];
  /** The `after_seal` of each action that has one, by `SEGMENT/NODE`. */
  readonly samples: ReadonlyMap<string, string>;
  /** Absent in plans from earlier releases. */
  readonly seals?: readonly SealContext[];
  readonly nextAfter: string | null;
  readonly isLast: boolean;
  /** The nodes of the metadata. Empty in plans from earlier releases. */
  readonly nodes: readonly string[];
  readonly refused: readonly SavedRefusal[];
  readonly fencedFollowers: readonly SavedCopy[];
  readonly exceededSeals: readonly string[];
  readonly undecidedSeals: readonly UndecidedSeal[];
  readonly unverifiedCopies: readonly SavedCopy[];
  readonly hiddenOverruns?: readonly SavedCopy[];
  /** Every unsettled copy, including this batch. Absent in plans from earlier releases. */
  readonly overruns?: readonly SavedOverrun[];
  /** Total number of unsettled copies, including this batch. */
  readonly unsettled: bigint;
  /** Number of unsettled copies outside this batch. */
  readonly remaining: bigint;
  /** Number of copies compared with their seal. */
  readonly measured: number | null;
  readonly skipped: readonly SavedSkip[];
  readonly leftovers: readonly string[];
  /** Number of overruns that no batch covers. */
  readonly skippedOverruns: number;
  /** Those overruns. Absent if there are none, and in batches from before 0.14.0. */
  readonly skippedOverrunCopies?: readonly SavedOverrun[];
  /** The segments of `--segment`. Absent without that option, and in batches from before 0.14.0. */
  readonly selectedSegments?: readonly string[];
  /** The segments that the metadata lists as active, although a later segment is on disk. */
  readonly rolledSegments: readonly string[];
  readonly missingNodes: readonly string[];
  readonly short: readonly (SavedCopy & Pick<PlannedAction, 'recordedBytes'>)[];
  readonly orphanedFences: readonly SavedCopy[];
  readonly unreached: readonly SavedUnreached[];
  readonly errors: readonly Readonly<Record<'path' | 'code' | 'message', string>>[];
}

/**
 * Parses the output of `malachi plan-overrun --json`. The operator may have removed actions.
 * An action that ends before its start is accepted: `settle` rejects it and processes the others.
 *
 * @throws {InvalidInputError} naming the JSON pointer, what was expected and what was found.
 */
export function parseOverrunPlan({ name, text }: SourceText): SavedOverrunPlan {
  const root = parseJson(name, text).object('a plan, an object');
  const schema = root.field('schema');
  if (typeof schema.value === 'string' && schema.value.startsWith(CLUSTER_PLAN_PREFIX)) {
    throw new InvalidInputError(
      `${name}: expected a batch from plan-overrun --json, found a plan from diagnose --plan-out. Run "malachi apply ${shellWord(name)}" with the same volumes`,
    );
  }
  if (schema.value !== OVERRUN_PLAN_SCHEMA) throw schema.error(`"${OVERRUN_PLAN_SCHEMA}"`);
  const batchSize = root.field('batch_size');
  if (batchSize.u64() === 0n) throw batchSize.error('a whole number of 1 or more');
  const list = (key: string): JsonNode[] =>
    root.has(key) ? [...root.field(key).elements('an array')] : [];
  const copies = (key: string) =>
    list(key).map((node) => readCopy(node.object('a copy, an object')));
  const segments = (key: string) => list(key).map((node) => node.text("a segment's name"));
  const amount = (key: string) => Number(root.field(key).u64());
  const remaining = root.field('remaining').u64();
  return {
    batchSize: batchSize.u64(),
    after: root.field('after').nullable(readKey),
    actions: readActions([
      ...root.field('actions').elements('an array of actions'),
      ...list('stray_actions'),
    ]),
    samples: readSamples([...list('actions'), ...list('stray_actions')]),
    ...(root.has('seals') && {
      seals: [...root.field('seals').elements('an array of seals')].map(readSeal),
    }),
    nextAfter: root.field('next_after').nullable(readKey),
    unsettled: root.field('unsettled').u64(),
    remaining,
    // Earlier releases omit is_last if nothing remains.
    isLast: root.field('is_last').value === true || remaining === 0n,
    nodes: list('nodes').map((node) => node.text('the name of a node')),
    refused: list('refused').map(readRefusal),
    exceededSeals: segments('exceeded_seals'),
    undecidedSeals: list('undecided_seals').map(readUndecidedSeal),
    unverifiedCopies: copies('unverified_copies'),
    blankTails: copies('blank_tails'),
    fencedFollowers: copies('fenced_followers'),
    ...(root.has('hidden_overruns') && { hiddenOverruns: copies('hidden_overruns') }),
    ...(root.has('overruns') && { overruns: list('overruns').map(readOverrun) }),
    measured: root.has('measured') ? amount('measured') : null,
    skipped: list('skipped').map(readSkip),
    leftovers: segments('leftovers'),
    skippedOverruns: root.has('skipped_overruns') ? amount('skipped_overruns') : 0,
    ...(root.has('skipped_overrun_copies') && {
      skippedOverrunCopies: list('skipped_overrun_copies').map(readOverrun),
    }),
    ...(root.has('selected_segments') && { selectedSegments: segments('selected_segments') }),
    rolledSegments: segments('rolled_segments'),
    missingNodes: list('missing_nodes').map((node) => node.text('the name of a node')),
    short: list('short').map(readShortCopy),
    orphanedFences: copies('orphaned_fences'),
    unreached: list('unreached').map(readUnreached),
    errors: list('errors').map(readError),
  };
}

function readSkip(node: JsonNode): SavedSkip {
  return {
    segment: node.object('a skipped copy, an object').field('segment').text("a segment's name"),
    replica: node.field('replica').nullable((name) => name.text('the name of a node')),
    reason: node.field('reason').text('a reason'),
  };
}

function readShortCopy(node: JsonNode): SavedOverrunPlan['short'][number] {
  const copy = readCopy(node.object('a short copy, an object'));
  return { ...copy, recordedBytes: node.field('recorded_bytes').u64() };
}

function readUnreached(node: JsonNode): SavedUnreached {
  return {
    segment: node.object('a segment, an object').field('segment').text("a segment's name"),
    length: node.field('length').u64(),
    ...(node.has('sealed_records') && { sealedRecords: node.field('sealed_records').u64() }),
    byteSize: node.field('byte_size').u64(),
    best: node.field('best').nullable((best) => ({
      replica: best.object('a copy, an object').field('replica').text('the name of a node'),
      records: best.field('records').nullable((records) => records.u64()),
      bytes: best.field('bytes').nullable((bytes) => bytes.u64()),
    })),
    unknown: readNodes(node.field('unknown')),
  };
}

function readError(node: JsonNode): SavedOverrunPlan['errors'][number] {
  return {
    path: node.object('an error, an object').field('path').text('a path'),
    code: node.field('code').text('an error code'),
    message: node.field('message').text('a message'),
  };
}

function readRefusal(node: JsonNode): SavedRefusal {
  return {
    ...readCopy(node.object('a refused copy, an object')),
    message: node.field('message').text('the reason for the refusal'),
    action: node.has('stored_bytes') ? readAction(node) : null,
  };
}

function readSeal(node: JsonNode): SealContext {
  const gapFollows = node.object('a seal, an object').field('gap_follows');
  if (typeof gapFollows.value !== 'boolean') throw gapFollows.error('true or false');
  return {
    segment: node.field('segment').text("a segment's name"),
    sealedAt: node.field('sealed_at').nullable((time) => time.u64()),
    ...(node.field('is_time_unreadable').value === true && { isTimeUnreadable: true }),
    ...(node.field('legal_hold').value === true && { legalHold: true }),
    gapFollows: gapFollows.value,
    successorFollows: node.field('successor_follows').value === true,
    currentAt: node.has('current_at')
      ? node.field('current_at').nullable((time) => time.u64())
      : null,
    ...(node.has('confirmed_until') && { confirmedUntil: node.field('confirmed_until').u64() }),
    ...(node.has('replica_set') && { replicaSet: readNodes(node.field('replica_set')) }),
  };
}

function readNodes(list: JsonNode): string[] {
  return [...list.elements('an array of nodes')].map((node) => node.text('the name of a node'));
}

function readUndecidedSeal(node: JsonNode): UndecidedSeal {
  const causeField = node.object('an undecided seal, an object').field('cause');
  const cause = UNDECIDED_CAUSES.find((one) => one === causeField.value);
  if (!cause) throw causeField.error('"unreadable", "unmounted" or "sizes_only"');
  return {
    segment: node.field('segment').text("a segment's name"),
    cause,
    ...(node.has('nodes') && { nodes: readNodes(node.field('nodes')) }),
  };
}

function readSamples(actions: readonly JsonNode[]): Map<string, string> {
  return new Map(
    actions
      .filter((action) => action.has('after_seal'))
      .map((action) => [copyName(readCopy(action)), action.field('after_seal').text('a sample')]),
  );
}

function readKey(node: JsonNode): string {
  const key = node.text('SEGMENT/NODE, or null');
  parseCopyKey(key, node.place);
  return key;
}

function readActions(elements: readonly JsonNode[]): PlannedAction[] {
  const keys = new Set<string>();
  const actions: PlannedAction[] = [];
  for (const element of elements) {
    const action = readAction(element);
    const key = copyName(action);
    if (keys.has(key)) throw element.error('each copy once', `${key} again`);
    keys.add(key);
    actions.push(action);
  }
  return actions;
}

function readCopy(element: JsonNode): SavedCopy {
  const replica = element.field('replica').text('the name of a node');
  const segment = element.field('segment').text("a segment's name");
  if (!isNodeName(replica)) throw element.field('replica').error('a name without a slash');
  if (!parseSegmentName(segment))
    throw element.field('segment').error('a segment such as events-r0-s3');
  return { replica, segment };
}

function readOverrun(element: JsonNode): SavedOverrun {
  const copy = readCopy(element.object('a copy, an object'));
  const startOffset = element.field('start_offset').u64();
  const lost = readLostStretches(element.field('lost'), startOffset);
  return {
    ...copy,
    startOffset,
    endOffset: element.field('end_offset').u64(),
    recordedBytes: element.field('recorded_bytes').u64(),
    ...(lost.length > 0 && { lost }),
  };
}

function readAction(element: JsonNode): PlannedAction {
  const overrun = readOverrun(element.object('an action, an object'));
  const { recordedBytes } = overrun;
  const storedNode = element.field('stored_bytes');
  const surplusNode = element.field('surplus_bytes');
  const storedBytes = storedNode.u64();
  // The sizes are equal if `settle` was interrupted after truncating.
  if (storedBytes < recordedBytes) throw storedNode.error(`${recordedBytes} or more`);
  const surplusBytes = storedBytes - recordedBytes;
  if (surplusNode.u64() !== surplusBytes) throw surplusNode.error(String(surplusBytes));
  const isStray = element.field('is_stray').value === true;
  return { ...overrun, storedBytes, surplusBytes, ...(isStray && { isStray }) };
}
