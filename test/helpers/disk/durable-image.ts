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
}

type Node = FileNode | DirectoryNode;

/** A file change that has not been fsynced. */
export type PendingChange =
  | { readonly kind: 'write'; readonly position: number; readonly bytes: Buffer }
  | { readonly kind: 'truncate'; readonly size: number };

export interface PowerLoss {
  /** Which directory entries survive: only the fsynced ones, or all. */
  readonly names: 'synced' | 'all';
  /** Selects the unsynced changes that survive. */
  readonly keep: (change: PendingChange) => boolean;
}

/** Directory entries, mapped to file contents or subtrees. */
export type Tree = Map<string, Buffer | Tree>;

/** Tracks changes under `root`. The initial contents are considered durable. */
export class DurableImage {
  readonly #root: string;
  readonly #tree: DirectoryNode;

  constructor(root: string) {
    this.#root = resolve(root);
    this.#tree = load(this.#root);
  }

  created(path: string, kind: Node['kind']): void {
    const node: Node =
      kind === 'file'
        ? { kind, durable: Buffer.alloc(0), pending: [] }
        : { kind, durable: new Map(), live: new Map() };
    this.#parent(path)?.live.set(basename(path), node);
  }

  removed(path: string): void {
    this.#parent(path)?.live.delete(basename(path));
  }

  renamed(from: string, to: string): void {
    const node = this.node(from);
    this.removed(from);
    if (node) this.#parent(to)?.live.set(basename(to), node);
  }

  directorySynced(path: string): void {
    const node = this.node(path);
    if (node?.kind === 'directory') node.durable = new Map(node.live);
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
    return treeLeftBy(loss, this.#tree);
  }

  /** Replaces the root's contents on disk with the given tree. */
  restore(left: Tree): void {
    for (const name of fs.readdirSync(this.#root)) {
      fs.rmSync(join(this.#root, name), { recursive: true });
    }
    store(left, this.#root);
  }

  #parent(path: string): DirectoryNode | undefined {
    const node = this.node(dirname(path));
    return node?.kind === 'directory' ? node : undefined;
  }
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
  return { kind: 'directory', live, durable: new Map(live) };
}

function treeLeftBy(loss: PowerLoss, directory: DirectoryNode): Tree {
  const names = loss.names === 'all' ? directory.live : directory.durable;
  const left = (node: Node): Buffer | Tree =>
    node.kind === 'file'
      ? replay(node.durable, node.pending.filter(loss.keep))
      : treeLeftBy(loss, node);
  return new Map([...names].map(([name, node]) => [name, left(node)]));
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
