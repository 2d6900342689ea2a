import * as fs from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';

/*
 * Models a directory tree after power loss. File contents and directory entries are durable as of
 * their last fsync. Any subset of later changes may also survive.
 */
interface FileNode {
  readonly kind: 'file';
  durable: Buffer;
  pending: PendingChange[];
}

interface DirectoryNode {
  readonly kind: 'directory';
  durable: Map<string, Node>;
  live: Map<string, Node>;
  /** The changes that lead from `durable` to `live`, in order. */
  pending: NameChange[];
}

type Node = FileNode | DirectoryNode;

/** A file change that has not been fsynced. */
export type PendingChange =
  | { readonly kind: 'write'; readonly position: number; readonly bytes: Buffer }
  | { readonly kind: 'truncate'; readonly size: number };

/** A creation, removal or rename that no directory fsync has covered. It survives entirely or not at all. */
export interface NameChange {
  readonly description: string;
  /** The directory entries that it sets. An entry without a node is removed. */
  readonly entries: readonly Entry[];
  /** The earlier changes that it cannot survive without, directly or indirectly. */
  readonly needs: ReadonlySet<NameChange>;
}

interface Entry {
  readonly directory: DirectoryNode;
  readonly name: string;
  readonly node: Node | undefined;
}

export interface PowerLoss {
  /** Which directory entries survive: only the fsynced ones, all, or the fsynced ones and these changes. */
  readonly names: 'synced' | 'all' | ReadonlySet<NameChange>;
  /** Selects the unsynced changes that survive. */
  readonly keep: (change: PendingChange) => boolean;
}

/** Directory entries, mapped to file contents or subtrees. */
export type Tree = Map<string, Buffer | Tree>;

/** Tracks changes under `root`. The initial contents are considered durable. */
export class DurableImage {
  readonly #root: string;
  readonly #tree: DirectoryNode;
  readonly #unsynced = new Set<NameChange>();

  constructor(root: string) {
    this.#root = resolve(root);
    this.#tree = load(this.#root);
  }

  /** The changes that a power loss can undo, in order. */
  get unsyncedNames(): NameChange[] {
    return [...this.#unsynced];
  }

  created(path: string, kind: Node['kind']): void {
    const node: Node =
      kind === 'file'
        ? { kind, durable: Buffer.alloc(0), pending: [] }
        : { kind, durable: new Map(), live: new Map(), pending: [] };
    this.#change('create', [[path, node]]);
  }

  removed(path: string): void {
    if (this.node(path)) this.#change('remove', [[path, undefined]]);
  }

  renamed(from: string, to: string): void {
    const node = this.node(from);
    if (!node) return;
    this.#change('rename', [
      [from, undefined],
      [to, node],
    ]);
  }

  directorySynced(path: string): void {
    const node = this.node(path);
    if (node?.kind !== 'directory') return;
    for (const change of node.pending)
      for (const covered of [change, ...change.needs]) this.#unsynced.delete(covered);
    node.durable = new Map(node.live);
    node.pending = [];
  }

  /** Returns the current entry at `path`, or `undefined` if missing or outside the root. */
  node(path: string): Node | undefined {
    const way = relative(this.#root, resolve(path));
    if (way === '') return this.#tree;
    let node: Node | undefined = this.#tree;
    for (const name of way.split(sep)) {
      node = node?.kind === 'directory' ? node.live.get(name) : undefined;
    }
    return node;
  }

  /** Computes the tree that survives the power loss. */
  leftBy(loss: PowerLoss): Tree {
    const left = (node: Node): Buffer | Tree =>
      node.kind === 'file' ? replay(node.durable, node.pending.filter(loss.keep)) : treeOf(node);
    const treeOf = (directory: DirectoryNode): Tree =>
      new Map([...this.#namesLeftBy(loss, directory)].map(([name, node]) => [name, left(node)]));
    return treeOf(this.#tree);
  }

  /** Replaces the root's contents on disk with the given tree. */
  restore(left: Tree): void {
    for (const name of fs.readdirSync(this.#root)) {
      fs.rmSync(join(this.#root, name), { recursive: true });
    }
    store(left, this.#root);
  }

  #namesLeftBy({ names }: PowerLoss, directory: DirectoryNode): Map<string, Node> {
    if (names === 'all') return directory.live;
    if (names === 'synced') return directory.durable;
    const left = new Map(directory.durable);
    for (const change of directory.pending) {
      // A rename is atomic, so an fsync of its other directory has made it durable here too.
      if (this.#unsynced.has(change) && !names.has(change)) continue;
      for (const entry of change.entries) if (entry.directory === directory) setEntry(left, entry);
    }
    return left;
  }

  #change(verb: string, paths: readonly [string, Node | undefined][]): void {
    const entries = paths.flatMap(([path, node]) => {
      const directory = this.#parent(path);
      return directory ? [{ directory, name: basename(path), node }] : [];
    });
    if (entries.length === 0) return;
    const change: NameChange = {
      description: `${verb} ${paths.map(([path]) => relative(this.#root, path)).join(' to ')}`,
      entries,
      needs: new Set(prerequisites(entries).flatMap((earlier) => [earlier, ...earlier.needs])),
    };
    for (const entry of entries) setEntry(entry.directory.live, entry);
    for (const { pending } of new Set(entries.map(({ directory }) => directory)))
      pending.push(change);
    this.#unsynced.add(change);
  }

  #parent(path: string): DirectoryNode | undefined {
    const node = this.node(dirname(path));
    return node?.kind === 'directory' ? node : undefined;
  }
}

function setEntry(names: Map<string, Node>, { name, node }: Entry): void {
  if (node) names.set(name, node);
  else names.delete(name);
}

/** Changes to the same name reach the disk in order, and a directory is emptied before it is removed. */
function prerequisites(entries: readonly Entry[]): NameChange[] {
  return entries.flatMap(({ directory, name }) => {
    const sameName = directory.pending.filter((earlier) =>
      earlier.entries.some((entry) => entry.directory === directory && entry.name === name),
    );
    const old = directory.live.get(name);
    const isRemoved = old?.kind === 'directory' && !entries.some(({ node }) => node === old);
    return isRemoved ? [...sameName, ...old.pending] : sameName;
  });
}

export function changed(node: Node | undefined, change: PendingChange): void {
  if (node?.kind === 'file') node.pending.push(change);
}

export function synced(node: Node | undefined): void {
  if (node?.kind !== 'file') return;
  node.durable = replay(node.durable, node.pending);
  node.pending = [];
}

function replay(durable: Buffer, changes: readonly PendingChange[]): Buffer {
  let bytes = Buffer.from(durable);
  for (const change of changes) {
    const end = change.kind === 'truncate' ? change.size : change.position + change.bytes.length;
    if (change.kind === 'truncate' && end < bytes.length) bytes = bytes.subarray(0, end);
    if (end > bytes.length) bytes = Buffer.concat([bytes, Buffer.alloc(end - bytes.length)]);
    if (change.kind === 'write') bytes.set(change.bytes, change.position);
  }
  return bytes;
}

function load(path: string): DirectoryNode {
  const live = new Map<string, Node>();
  for (const entry of fs.readdirSync(path, { withFileTypes: true })) {
    const child = join(path, entry.name);
    if (entry.isDirectory()) live.set(entry.name, load(child));
    if (entry.isFile()) {
      live.set(entry.name, { kind: 'file', durable: fs.readFileSync(child), pending: [] });
    }
  }
  return { kind: 'directory', live, durable: new Map(live), pending: [] };
}

function store(tree: Tree, path: string): void {
  for (const [name, left] of tree) {
    const child = join(path, name);
    if (left instanceof Map) {
      fs.mkdirSync(child);
      store(left, child);
    } else {
      fs.writeFileSync(child, left);
    }
  }
}
