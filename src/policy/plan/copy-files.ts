import { basename } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { FileChange } from '../changes/copy-change.js';
import {
  BLOCK_BYTES,
  type CopyPlan,
  type FileContents,
  type NodePlan,
  type PlanContents,
  type PlannedGroup,
} from './plan.js';

/** Space for a copy's directory, its intent marker and the manifest of its quarantine entry. */
export const COPY_OVERHEAD_BYTES = 32 * 1024;

type Files = readonly FileContents[] | null;
type BeforeAndAfter = Pick<CopyPlan, 'before' | 'after'>;

export interface Block {
  readonly sha256: string;
  readonly position: number;
  readonly bytes: number;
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

/** The files that are replaced or removed, and therefore backed up. */
export function supersededFiles({ before, after }: BeforeAndAfter): FileContents[] {
  return differingFiles(before, after);
}

/** Uses only replacements and removals, because an interrupted repair can resume only those. */
export function fileChangesOf(copy: BeforeAndAfter): FileChange[] {
  const remaining = new Set(copy.after?.map(({ name }) => name));
  return [
    ...writtenFiles(copy).map(({ name, bytes, sha256 }): FileChange => ({
      kind: 'replace',
      name,
      bytes,
      sha256,
    })),
    ...supersededFiles(copy).flatMap(({ name }): FileChange[] =>
      remaining.has(name) ? [] : [{ kind: 'remove', name }],
    ),
  ];
}

/** Locates each block that the copy has before the change. */
export function ownBlocks({ before }: BeforeAndAfter): Map<string, Block & { name: string }> {
  return new Map(
    before?.flatMap((file) =>
      blocksOf(file).map((block) => [block.sha256, { ...block, name: file.name }] as const),
    ),
  );
}

/** The blocks that the host must receive for this copy, in the order in which it writes them. */
export function blocksToSend(copy: BeforeAndAfter): Block[] {
  const own = ownBlocks(copy);
  return writtenFiles(copy)
    .flatMap(blocksOf)
    .filter(({ sha256 }) => !own.has(sha256));
}

export function bytesToSend(copies: readonly BeforeAndAfter[]): number {
  return sumOf(copies.flatMap(blocksToSend), ({ bytes }) => bytes);
}

/** An upper bound for the space that a host needs: the new files, and backups of the old ones. */
export function bytesToStore(copies: readonly BeforeAndAfter[]): number {
  const files = copies.flatMap((copy) => [...writtenFiles(copy), ...supersededFiles(copy)]);
  return sumOf(files, ({ bytes }) => bytes) + copies.length * COPY_OVERHEAD_BYTES;
}

export function changedCopies({ copies }: Pick<NodePlan, 'copies'>): CopyPlan[] {
  return copies.filter(({ action }) => action !== 'none');
}

export function countChangedCopies({ nodes }: Pick<PlanContents, 'nodes'>): number {
  return sumOf(nodes, (node) => changedCopies(node).length);
}

/** The number of copies that a plan changes on a node, plus one if it replaces the Raft directory. */
export function countChanges(plan: Pick<NodePlan, 'copies' | 'raft'>): number {
  return changedCopies(plan).length + (plan.raft?.after ? 1 : 0);
}

export function rebuiltNodes({ nodes }: Pick<PlanContents, 'nodes'>): string[] {
  return nodes.flatMap(({ node, raft }) => (raft?.after ? node : []));
}

/** Whether entries can be missing from a group without a trace. */
export function lacksMajority({ survivors, voters }: PlannedGroup): boolean {
  return 2 * survivors.length < voters.length;
}

export function segmentOf({ path }: Pick<CopyPlan, 'path'>): string {
  return basename(path);
}

/** Whether a newer plan shows that no change of an older plan was made. */
export function isUnapplied(older: PlanContents, newer: PlanContents): boolean {
  return older.nodes.every((nodePlan) => {
    const { copies, raft } = newer.nodes.find(({ node }) => node === nodePlan.node) ?? {};
    if (nodePlan.raft?.after && raft?.before !== nodePlan.raft.before) return false;
    const current = new Map(copies?.map(({ path, before }) => [path, before]));
    return changedCopies(nodePlan).every(({ path, before }) => {
      const files = current.get(path);
      return files !== undefined && areSameFiles(before, files);
    });
  });
}
