/*
 * Validates plans and the file names in them. The controller checks a plan when it reads the file,
 * and each agent checks its part again. These rules keep every path inside a log directory.
 */
import * as v from 'valibot';
import { isNodeName } from '../control-plane/copy-key.js';
import {
  isCopyName,
  isShardName,
  matchesLogGlob,
  parseCopyFileName,
} from '../format/layout/names.js';
import { supersededFiles, writtenFiles } from '../policy/advice/plan/copy-files.js';
import {
  BLOCK_BYTES,
  COPY_ACTIONS,
  LOSS_KINDS,
  SEGMENT_FLAGS,
  type PlanAdvice,
  UNRESOLVED_REASONS,
  SALVAGE_FINDINGS,
  VOLUME_DOUBTS,
  type CopyPlan,
  type FileContents,
  type NodePlan,
  type PlanContents,
  type RaftTree,
} from '../policy/advice/plan/plan.js';

type Schema<T> = v.GenericSchema<unknown, T>;

const matching = (isValid: (text: string) => boolean, expectation: string) =>
  v.pipe(v.string(), v.check(isValid, expectation));

function uniqueList<T>(item: Schema<T>, keyOf: (value: T) => string, noun: string): Schema<T[]> {
  const isUnique = (items: T[]): boolean => new Set(items.map(keyOf)).size === items.length;
  return v.pipe(v.array(item), v.check(isUnique, `each ${noun} once`));
}

const integer = v.union([v.pipe(v.number(), v.safeInteger()), v.bigint()]);
export const u64 = v.pipe(
  integer,
  v.transform((value) => BigInt(value)),
  v.minValue(0n),
);
export const size = v.pipe(
  integer,
  v.transform((value) => Number(value)),
  v.safeInteger(),
  v.minValue(0),
);
export const sha256 = matching((text) => /^[\da-f]{64}$/.test(text), 'a SHA-256 digest');
export const planId = matching((text) => /^[\da-f]{16}$/.test(text), 'a plan ID');
export const nodeName = matching(isNodeName, 'a node name');
export const shardName = matching(isShardName, 'the name of a shard directory');
export const names = v.array(v.string());

export const copyPath = matching((path) => {
  const [segment, shard, ...rest] = path.split('/').reverse();
  const isInRoot = shard === undefined || (isShardName(shard) && rest.length === 0);
  return segment !== undefined && isCopyName(segment) && isInRoot;
}, 'a segment directory, relative to the log directory');

/** Whether a node or `malachi` would read a file of this name as part of a copy. */
export function isCopyFileName(name: string): boolean {
  return parseCopyFileName(name) !== null || (matchesLogGlob(name) && !/[/\0]/.test(name));
}

export const fileName = matching(isCopyFileName, 'the name of a segment file');

const holes = v.pipe(v.array(v.object({ position: size, bytes: size })), v.readonly());

const file = v.pipe(
  v.object({
    name: fileName,
    bytes: size,
    sha256,
    blocks: v.optional(v.array(sha256)),
    source: v.optional(v.object({ node: nodeName, path: copyPath, position: size })),
    holes: v.optional(holes),
  }),
  v.check(
    ({ bytes, blocks }) => !blocks || blocks.length === Math.ceil(bytes / BLOCK_BYTES),
    'one digest for each block of the file',
  ),
);

export const files = uniqueList<FileContents>(file, ({ name }) => name, 'file');

function isInstallable(copy: CopyPlan): boolean {
  if (copy.action === 'none') return true;
  const changed = [...writtenFiles(copy), ...supersededFiles(copy)];
  return (
    changed.length > 0 &&
    changed.every(({ name }) => parseCopyFileName(name) !== null) &&
    writtenFiles(copy).every(({ bytes, blocks, source }) =>
      source ? source.position <= bytes : blocks,
    )
  );
}

const copyFields: Schema<CopyPlan> = v.object({
  path: copyPath,
  action: v.picklist(COPY_ACTIONS),
  copiedRecords: u64,
  overrunRecords: u64,
  before: v.nullable(files),
  after: v.nullable(files),
  stamp: v.optional(sha256),
});

const treePath = matching(
  (path) =>
    path.split('/').every((name) => !['', '.', '..'].includes(name) && !name.includes('\0')),
  'a path inside the Raft directory',
);

export const raftTree: Schema<RaftTree> = v.object({
  directories: v.array(treePath),
  files: v.array(
    v.pipe(
      v.object({ path: treePath, bytes: size, blocks: v.array(sha256), holes: v.optional(holes) }),
      v.check(
        ({ bytes, blocks }) => blocks.length === Math.ceil(bytes / BLOCK_BYTES),
        'one digest for each block of the file',
      ),
    ),
  ),
});

export const owner = v.object({ ownerId: size, groupId: size });

export const raftDirectoryName = matching(
  (name) => name.includes('@') && !/[/\0]/.test(name),
  'the name of a directory in ra/',
);

export const nodePlan: Schema<NodePlan> = v.object({
  node: nodeName,
  root: v.pipe(v.string(), v.nonEmpty('a path')),
  remote: v.boolean(),
  fingerprint: sha256,
  layout: v.optional(sha256),
  volumeDoubt: v.nullable(v.picklist(VOLUME_DOUBTS)),
  format: v.nullable(v.string()),
  upgradesFormat: v.boolean(),
  shards: v.array(shardName),
  copies: uniqueList(
    v.pipe(copyFields, v.check(isInstallable, 'changes to segment files, with their blocks')),
    ({ path }) => path,
    'copy',
  ),
  raft: v.optional(
    v.object({
      before: v.nullable(sha256),
      after: v.nullable(raftTree),
      hasParent: v.boolean(),
      owner,
      newName: v.optional(raftDirectoryName),
      leftovers: v.optional(v.array(v.object({ name: raftDirectoryName, digest: sha256 }))),
      unreadable: v.optional(v.array(v.object({ path: treePath, holes }))),
    }),
  ),
  changedAt: v.optional(u64),
  quickCutoff: v.optional(u64),
  createsRoot: v.optional(v.literal(true)),
});

const segment = matching(isCopyName, 'a segment name');
const offsets = v.array(v.object({ first: u64, last: u64 }));

const groupSalvage = v.object({
  gaps: v.array(v.object({ first: size, last: v.nullable(size) })),
  machineVersion: v.nullable(size),
  assumed: v.array(v.picklist(['name', 'members'])),
  inserted: v.array(v.object({ command: v.string(), subject: v.string(), topic: v.string() })),
  omitted: v.array(v.object({ index: size, command: v.string(), topic: v.string() })),
  omittedCommits: v.array(v.object({ group: v.string(), topic: v.string(), commits: size })),
  findings: v.optional(
    v.array(
      v.object({ kind: v.picklist(SALVAGE_FINDINGS), topic: v.string(), subject: v.string() }),
    ),
  ),
  mayLackUpgrade: v.optional(v.literal(true)),
  metadataVersion: v.optional(size),
});

/** The order of the keys is part of the plan's ID. */
export const planContents: Schema<PlanContents> = v.object({
  metadata: v.object({ paths: names, explicit: v.boolean(), sha256: v.nullable(sha256) }),
  options: v.object({
    prefer: v.array(v.object({ segment, node: nodeName })),
    fillLost: v.array(segment),
    trustMetadata: v.array(segment),
    donors: names,
    without: v.array(nodeName),
    backfill: v.boolean(),
    ignoreFormat: v.boolean(),
    discardUnproven: v.optional(v.array(segment)),
    quick: v.optional(v.literal(true)),
  }),
  losses: v.array(
    v.object({
      segment,
      kind: v.picklist(LOSS_KINDS),
      nodes: v.array(nodeName),
      offsets,
      reason: v.nullable(v.string()),
    }),
  ),
  reconstructed: v.array(v.object({ segment, offsets })),
  unresolved: v.array(v.object({ segment: v.string(), reason: v.picklist(UNRESOLVED_REASONS) })),
  consumerGroups: v.optional(
    v.array(
      v.object({
        group: v.string(),
        topic: v.string(),
        range: u64,
        segment,
        committed: u64,
        end: u64,
        inherited: v.exactOptional(v.literal(true)),
        expired: v.exactOptional(v.literal(true)),
        rangeSealed: v.exactOptional(v.literal(true)),
        resolved: v.boolean(),
      }),
    ),
  ),
  unproven: v.optional(v.array(v.object({ segment, nodes: names, offsets, kept: v.boolean() }))),
  notReconstructed: v.optional(v.array(v.object({ segment, offsets }))),
  overruns: v.optional(v.array(v.object({ segment, nodes: names, offsets }))),
  expired: v.optional(v.array(v.object({ segment, nodes: names, offsets }))),
  donated: v.optional(v.array(v.object({ segment, nodes: names, offsets }))),
  discardedRecords: v.optional(u64),
  readsManifestV3: v.optional(v.literal(true)),
  legalHolds: v.optional(names),
  recheck: v.optional(names),
  raftGroups: v.optional(
    v.array(
      v.object({
        group: v.string(),
        entries: size,
        uncommitted: size,
        sources: names,
        voters: names,
        survivors: names,
        dropped: v.array(v.object({ nodes: names, commands: size })),
        salvage: v.optional(groupSalvage),
      }),
    ),
  ),
  renamedNodes: v.optional(v.array(v.object({ from: nodeName, to: raftDirectoryName }))),
  nodes: v.pipe(
    uniqueList(nodePlan, ({ node }) => node, 'node'),
    v.check(hasOwnSources, 'sources that the plan lists and does not change'),
  ),
});

export const planAdvice: Schema<PlanAdvice> = v.object({
  alternatives: v.optional(
    v.array(
      v.object({
        segment,
        nodes: names,
        offsets,
        needsPlaceholders: v.boolean(),
        command: v.string(),
      }),
    ),
  ),
  decisions: v.optional(
    v.array(
      v.object({
        options: v.array(v.object({ flag: v.picklist(SEGMENT_FLAGS), value: v.string() })),
        dataLoss: v.boolean(),
        reason: v.string(),
      }),
    ),
  ),
  ineffectiveOptions: v.optional(
    v.array(v.object({ flag: v.picklist(SEGMENT_FLAGS), segment, node: v.optional(nodeName) })),
  ),
  expiredRecords: v.optional(u64),
  exceededSeals: v.optional(v.array(segment)),
});

function hasOwnSources(nodes: NodePlan[]): boolean {
  const unchanged = new Set(
    nodes.flatMap(({ node, copies }) =>
      copies.flatMap(({ path, action }) => (action === 'none' ? `${node} ${path}` : [])),
    ),
  );
  return nodes
    .flatMap(({ copies }) => copies.flatMap(writtenFiles))
    .every(({ source }) => !source || unchanged.has(`${source.node} ${source.path}`));
}

/**
 * Validates a value.
 *
 * @param errorOf creates the error from a text of the form "POINTER: expected X, found Y".
 */
export function validated<T>(
  schema: Schema<T>,
  value: unknown,
  errorOf: (text: string) => Error,
): T {
  const result = v.safeParse(schema, value, { abortEarly: true });
  if (result.success) return result.output;
  const [{ path = [], type, message, expected, received }] = result.issues;
  const pointer = path.map(({ key }) => `/${String(key)}`).join('');
  const expectation = message.startsWith('Invalid ') ? (expected ?? type) : message;
  const place = pointer.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`) || '/';
  throw errorOf(`${place}: expected ${expectation}, found ${received.slice(0, 80)}`);
}
