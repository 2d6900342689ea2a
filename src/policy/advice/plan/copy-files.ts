import { basename } from 'node:path';
import { sumOf } from '../../../basics/lists.js';
import { MANIFEST_SUFFIX, parseLogName } from '../../../format/layout/names.js';
import { forbiddenManifests, mayCountExpiry } from '../../../format/sidecar/file-manifest.js';
import type { FileChange } from '../../changes/copy-change.js';
import {
  BLOCK_BYTES,
  type CopyPlan,
  type FileContents,
  type NodePlan,
  type PlanContents,
  type PlannedGroup,
  type RaftLeftover,
} from './plan.js';
import { overlapsEveryMajority } from '../../../basics/majority.js';

/** Space for a copy's directory, its intent marker and the manifest of its quarantine entry. */
export const COPY_OVERHEAD_BYTES = 32 * 1024;

type Files = readonly FileContents[] | null;
type BeforeAndAfter = Pick<CopyPlan, 'before' | 'after'>;

export interface Block {
  readonly sha256: string;
  readonly position: number;
  readonly bytes: number;
}

/** Bytes of a file on another node. */
export interface SourceRange extends Omit<Block, 'sha256'> {
  readonly node: string;
  readonly path: string;
  readonly name: string;
}

export function blocksOf({ bytes, blocks = [] }: Pick<FileContents, 'bytes' | 'blocks'>): Block[] {
  return blocks.map((sha256, index) => {
    const position = index * BLOCK_BYTES;
    return { sha256, position, bytes: Math.min(BLOCK_BYTES, bytes - position) };
  });
}

/** The files of `files` that `others` lacks or has with different contents. */
function differingFiles(files: Files, others: Files): FileContents[] {
  const digests = new Map(others?.map(({ name, bytes, sha256 }) => [name, `${bytes} ${sha256}`]));
  return (
    files?.filter(({ name, bytes, sha256 }) => digests.get(name) !== `${bytes} ${sha256}`) ?? []
  );
}

/** A missing directory equals an empty one, because a killed run can leave either. */
export function areSameFiles(a: Files, b: Files): boolean {
  return differingFiles(a, b).length + differingFiles(b, a).length === 0;
}

export function writtenFiles({ before, after }: BeforeAndAfter): FileContents[] {
  return differingFiles(after, before);
}

/**
 * The files that applying a plan leaves. Plans of releases up to 0.12.0 can write a manifest for an empty log
 * file, which crashes the server's scrubber. The copy is complete without that manifest.
 */
export function filesToInstall(copy: BeforeAndAfter): Files {
  const { after } = copy;
  if (after === null) return null;

  const forbidden = forbiddenManifests(after);
  const omitted = writtenFiles(copy).filter(({ name }) => forbidden.includes(name));
  return after.filter((file) => !omitted.includes(file));
}

/** Whether the files are the result of the plan, as this release or an earlier one applies it. */
export function isInstalled(files: Files, copy: BeforeAndAfter): boolean {
  return areSameFiles(files, copy.after) || areSameFiles(files, filesToInstall(copy));
}

/** The files that are changed or removed. */
export function supersededFiles({ before, after }: BeforeAndAfter): FileContents[] {
  return differingFiles(before, after);
}

/** Whether a plan replaces or removes a file that can be a manifest of version 3. */
export function supersedesManifestV3({ nodes }: Pick<PlanContents, 'nodes'>): boolean {
  return nodes
    .flatMap(changedCopies)
    .flatMap(supersededFiles)
    .some(({ name, bytes }) => name.endsWith(MANIFEST_SUFFIX) && mayCountExpiry(bytes));
}

export function removalsOf(copy: BeforeAndAfter): FileChange[] {
  const remaining = new Set(copy.after?.map(({ name }) => name));
  return supersededFiles(copy).flatMap(({ name }) =>
    remaining.has(name) ? [] : { kind: 'remove', name },
  );
}

/** The length of the start that the plan shows a new log file to share with the old one. */
export function retainedBytes({ before }: BeforeAndAfter, file: FileContents): number {
  const old = before?.find(({ name }) => name === file.name && parseLogName(name) !== null);
  if (!old) return 0;
  if (file.source) return file.source.position;
  return (
    blocksOf(file).find(({ sha256 }, at) => sha256 !== old.blocks?.[at])?.position ?? file.bytes
  );
}

/** Locates each block that the copy has before the change. */
export function ownBlocks({ before }: BeforeAndAfter): Map<string, Block & { name: string }> {
  return new Map(
    before?.flatMap((file) =>
      blocksOf(file).map((block) => [block.sha256, { ...block, name: file.name }] as const),
    ),
  );
}

/** What the host must receive for this copy, in the order in which it writes it. */
export function partsToSend(copy: BeforeAndAfter): (Block | SourceRange)[] {
  const own = ownBlocks(copy);
  return writtenFiles(copy).flatMap((file): (Block | SourceRange)[] => {
    if (!file.source) return blocksOf(file).filter(({ sha256 }) => !own.has(sha256));
    const position = retainedBytes(copy, file);
    const bytes = file.bytes - position;
    return bytes > 0 ? [{ ...file.source, name: file.name, position, bytes }] : [];
  });
}

export function bytesToSend(copies: readonly BeforeAndAfter[]): number {
  return sumOf(copies.flatMap(partsToSend), ({ bytes }) => bytes);
}

export function appendedFiles(copy: BeforeAndAfter): FileContents[] {
  return writtenFiles(copy).filter(isAppended);
}

function isAppended({ source }: FileContents): boolean {
  return source !== undefined && source.position > 0;
}

/** Estimates the new bytes and the backups from the plan alone. Only a host's check is exact enough to refuse. */
export function bytesToStore(copy: CopyPlan): number {
  const sizes = new Map(supersededFiles(copy).map(({ name, bytes }) => [name, bytes]));
  const growth = sumOf(writtenFiles(copy), (file) => {
    const oldBytes = sizes.get(file.name);
    if (oldBytes === undefined) return file.bytes;
    const isTruncated = copy.copiedRecords === 0n && file.bytes < oldBytes;
    if (!isTruncated && !isAppended(file)) return file.bytes;
    sizes.set(file.name, isTruncated ? oldBytes - file.bytes : 0);
    return (isTruncated ? 1 : 2) * (file.bytes - retainedBytes(copy, file));
  });
  return growth + sumOf(sizes.values(), (bytes) => bytes) + COPY_OVERHEAD_BYTES;
}

export function changedCopies({ copies }: Pick<NodePlan, 'copies'>): CopyPlan[] {
  return copies.filter(({ action }) => action !== 'none');
}

export function countChangedCopies({ nodes }: Pick<PlanContents, 'nodes'>): number {
  return sumOf(nodes, (node) => changedCopies(node).length);
}

/** The number of copies that a plan changes on a node, plus one if it changes `ra/`. */
export function countChanges(plan: Pick<NodePlan, 'copies' | 'raft'>): number {
  return changedCopies(plan).length + ((plan.raft?.after ?? plan.raft?.leftovers) ? 1 : 0);
}

export function rebuiltNodes({ nodes }: Pick<PlanContents, 'nodes'>): string[] {
  return nodes.flatMap(({ node, raft }) => (raft?.after ? node : []));
}

/** Whether entries can be missing from a group without a trace. */
export function lacksMajority({
  survivors,
  voters,
}: Pick<PlannedGroup, 'survivors' | 'voters'>): boolean {
  return !overlapsEveryMajority(survivors.length, voters.length);
}

export function segmentOf({ path }: Pick<CopyPlan, 'path'>): string {
  return basename(path);
}

/** Whether a newer plan shows that no change of an older plan was made. */
export function isUnapplied(older: PlanContents, newer: PlanContents): boolean {
  return older.nodes.every((nodePlan) => {
    const { copies, raft, root } = newer.nodes.find(({ node }) => node === nodePlan.node) ?? {};
    // A copy of a volume says nothing about the volume.
    if (countChanges(nodePlan) > 0 && root !== nodePlan.root) return false;
    if (nodePlan.raft?.after && raft?.before !== nodePlan.raft.before) return false;
    const isPresent = ({ digest }: RaftLeftover) =>
      raft?.leftovers?.some((one) => one.digest === digest);
    if (nodePlan.raft?.leftovers?.every(isPresent) === false) return false;
    const current = new Map(copies?.map(({ path, before }) => [path, before]));
    return changedCopies(nodePlan).every(({ path, before }) => {
      const files = current.get(path);
      return files !== undefined && areSameFiles(before, files);
    });
  });
}

/** Whether the plan gives up records or Raft entries. */
export function losesData({ losses, raftGroups = [] }: PlanContents): boolean {
  return (
    losses.length > 0 || raftGroups.some(({ salvage, dropped }) => salvage ?? dropped.length > 0)
  );
}
