import { isDeepStrictEqual } from 'node:util';
import type {
  DirectoryEntry,
  Disk,
  FileStat,
  OpenFileCheck,
  HeldBy,
  OpenMode,
} from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { StorageError } from '../../../src/errors.js';
import {
  changed,
  DurableImage,
  synced,
  type NameChange,
  type PowerLoss,
  type Tree,
} from './durable-image.js';

/** A recorded disk operation. */
export interface DiskCall {
  readonly name: keyof Disk;
  /** The file's path, even for descriptor operations. For a rename, the source path. */
  readonly path: string;
  /** Bytes requested by a read or write, otherwise 0. */
  readonly bytes: number;
  readonly position: number;
  /** Whether the operation can modify the disk. */
  readonly changes: boolean;
}

/**
 * - `fail`: the operation fails with this errno and has no effect
 * - `short`: a read or write transfers at most this many bytes
 * - `crash`: throws `CrashError` before, halfway through or after the operation, and on every later
 *   call
 */
export type Fault =
  | { readonly kind: 'fail'; readonly code: string }
  | { readonly kind: 'short'; readonly bytes: number }
  | { readonly kind: 'crash'; readonly when: CrashMoment };

export type CrashMoment = 'before' | 'halfway' | 'after';

/** Writes up to this size are treated as atomic, because sector writes are atomic. */
const ATOMIC_WRITE_BYTES = 2;

/** Simulates process death. Code under test must not recover from this error. */
export class CrashError extends Error {}

/**
 * Wraps the real file system with fault injection. Given a `root`, it tracks fsynced state so that
 * `losePower` can discard the rest. Fsync calls are only recorded, to keep tests fast.
 */
export class FaultyDisk implements Disk {
  /** All operations so far, in order. */
  readonly calls: DiskCall[] = [];
  readonly #faults: { matches: (call: DiskCall) => boolean; fault: Fault; left: number }[] = [];
  readonly #open = new Map<number, { path: string; node: ReturnType<DurableImage['node']> }>();
  readonly #image: DurableImage | null;
  #dead = false;
  #observer: ((call: DiskCall) => void) | null = null;

  constructor(root?: string) {
    this.#image = root === undefined ? null : new DurableImage(root);
  }

  /** Injects the fault into the next `times` matching operations (default: all). */
  inject(fault: Fault, matches: (call: DiskCall) => boolean, times = Infinity): this {
    this.#faults.push({ matches, fault, left: times });
    return this;
  }

  /** Injects the fault into the `nth` mutating operation from now, counting from 1. */
  injectAtChange(fault: Fault, nth: number): this {
    let seen = 0;
    return this.inject(fault, (call) => call.changes && ++seen === nth, 1);
  }

  /** Calls `observer` before each mutating operation. It sees the files that a kill at that moment would leave. */
  beforeEachChange(observer: (call: DiskCall) => void): this {
    this.#observer = observer;
    return this;
  }

  /** The number of mutating operations so far. */
  get changes(): number {
    return this.calls.filter((call) => call.changes).length;
  }

  /** Descriptors that were opened and not closed. */
  get openDescriptors(): number {
    return this.#open.size;
  }

  /** The creations, removals and renames under `root` that a power loss can undo, in order. */
  get unsyncedNames(): NameChange[] {
    return this.#image?.unsyncedNames ?? [];
  }

  /**
   * Rewrites the files as a power loss would leave them. Requires a `root`.
   *
   * @param seen outcomes to skip without writing them.
   * @returns the surviving tree, or `null` if it is in `seen`.
   */
  losePower(loss: PowerLoss, seen: readonly Tree[] = []): Tree | null {
    if (!this.#image) throw new Error('losePower needs a root');
    const left = this.#image.leftBy(loss);
    if (seen.some((one) => isDeepStrictEqual(one, left))) return null;
    this.#image.restore(left);
    return left;
  }

  open(path: string, mode: OpenMode, permissions?: number): number {
    const call = { name: 'open', path, changes: mode === 'create' } as const;
    return this.#run(call, () => {
      const fd = nodeDisk.open(path, mode, permissions);
      if (mode === 'create') this.#image?.created(path, 'file');
      this.#open.set(fd, { path, node: this.#image?.node(path) });
      return fd;
    });
  }

  close(fd: number): void {
    this.#run({ name: 'close', path: this.#path(fd) }, () => {
      this.#open.delete(fd);
      nodeDisk.close(fd);
    });
  }

  read(fd: number, target: Uint8Array, position: number): number {
    const call = { name: 'read', path: this.#path(fd), bytes: target.length, position } as const;
    return this.#run(call, (limit) => nodeDisk.read(fd, target.subarray(0, limit), position));
  }

  write(fd: number, source: Uint8Array, position: number): number {
    const call = { name: 'write', path: this.#path(fd), bytes: source.length, position } as const;
    return this.#run({ ...call, changes: true }, (limit) => {
      const written = nodeDisk.write(fd, source.subarray(0, limit), position);
      const bytes = Buffer.from(source.subarray(0, written));
      changed(this.#open.get(fd)?.node, { kind: 'write', position, bytes });
      return written;
    });
  }

  truncate(fd: number, size: number): void {
    this.#run({ name: 'truncate', path: this.#path(fd), changes: true }, () => {
      nodeDisk.truncate(fd, size);
      changed(this.#open.get(fd)?.node, { kind: 'truncate', size });
    });
  }

  changeOwner(fd: number, ownerId: number, groupId: number): void {
    this.#run({ name: 'changeOwner', path: this.#path(fd), changes: true }, () => {
      nodeDisk.changeOwner(fd, ownerId, groupId);
    });
  }

  changeMode(fd: number, mode: number): void {
    this.#run({ name: 'changeMode', path: this.#path(fd), changes: true }, () => {
      nodeDisk.changeMode(fd, mode);
    });
  }

  sync(fd: number): void {
    this.#run({ name: 'sync', path: this.#path(fd), changes: true }, () => {
      nodeDisk.fstat(fd);
      synced(this.#open.get(fd)?.node);
    });
  }

  syncDirectory(path: string): void {
    this.#run({ name: 'syncDirectory', path, changes: true }, () => {
      nodeDisk.stat(path);
      this.#image?.directorySynced(path);
    });
  }

  stat(path: string): FileStat {
    return this.#run({ name: 'stat', path }, () => nodeDisk.stat(path));
  }

  lstat(path: string): FileStat {
    return this.#run({ name: 'lstat', path }, () => nodeDisk.lstat(path));
  }

  fstat(fd: number): FileStat {
    return this.#run({ name: 'fstat', path: this.#path(fd) }, () => nodeDisk.fstat(fd));
  }

  readDirectory(path: string): DirectoryEntry[] {
    return this.#run({ name: 'readDirectory', path }, () => nodeDisk.readDirectory(path));
  }

  someNames(path: string, count: number): string[] {
    return this.#run({ name: 'someNames', path }, () => nodeDisk.someNames(path, count));
  }

  realPath(path: string): string {
    return this.#run({ name: 'realPath', path }, () => nodeDisk.realPath(path));
  }

  readLink(path: string): string {
    return this.#run({ name: 'readLink', path }, () => nodeDisk.readLink(path));
  }

  symbolicLink(target: string, path: string): void {
    this.#run({ name: 'symbolicLink', path, changes: true }, () => {
      nodeDisk.symbolicLink(target, path);
    });
  }

  rename(from: string, to: string): void {
    this.#run({ name: 'rename', path: from, changes: true }, () => {
      nodeDisk.rename(from, to);
      this.#image?.renamed(from, to);
    });
  }

  unlink(path: string): void {
    this.#run({ name: 'unlink', path, changes: true }, () => {
      nodeDisk.unlink(path);
      this.#image?.removed(path);
    });
  }

  makeDirectory(path: string, permissions?: number): void {
    this.#run({ name: 'makeDirectory', path, changes: true }, () => {
      nodeDisk.makeDirectory(path, permissions);
      this.#image?.created(path, 'directory');
    });
  }

  removeDirectory(path: string): void {
    this.#run({ name: 'removeDirectory', path, changes: true }, () => {
      nodeDisk.removeDirectory(path);
      this.#image?.removed(path);
    });
  }

  freeBytes(path: string): number {
    return this.#run({ name: 'freeBytes', path }, () => nodeDisk.freeBytes(path));
  }

  isLocal(path: string): boolean {
    return this.#run({ name: 'isLocal', path }, () => nodeDisk.isLocal(path));
  }

  copyAccessList(model: string, fd: number): void {
    this.#run({ name: 'copyAccessList', path: this.#path(fd) }, () =>
      nodeDisk.copyAccessList(model, fd),
    );
  }

  whoHolds(paths: readonly string[], by: HeldBy): OpenFileCheck {
    const path = paths[0] ?? '';
    return this.#run({ name: 'whoHolds', path }, () => nodeDisk.whoHolds(paths, by));
  }

  #path(fd: number): string {
    return this.#open.get(fd)?.path ?? `file descriptor ${fd}`;
  }

  /** @param perform runs the operation on at most `limit` bytes. */
  #run<T>(
    asked: Pick<DiskCall, 'name' | 'path'> & Partial<DiskCall>,
    perform: (limit: number) => T,
  ): T {
    if (this.#dead) throw new CrashError(`${asked.name} after the crash`);
    const call: DiskCall = { bytes: 0, position: 0, changes: false, ...asked };
    this.calls.push(call);
    if (call.changes) this.#observer?.(call);
    const planned = this.#faults.find((entry) => entry.left > 0 && entry.matches(call));
    if (planned) planned.left--;
    const fault = planned?.fault;
    switch (fault?.kind) {
      case undefined:
        return perform(call.bytes);
      case 'fail':
        throw new StorageError(
          fault.code,
          call.path,
          `${call.path}: ${fault.code}: injected, ${call.name}`,
        );
      case 'short':
        return perform(Math.min(fault.bytes, call.bytes));
      case 'crash':
        try {
          if (fault.when === 'after') perform(call.bytes);
          if (fault.when === 'halfway' && call.bytes > ATOMIC_WRITE_BYTES) {
            perform(Math.floor(call.bytes / 2));
          }
        } finally {
          this.#die();
          // The crash takes precedence over an error from the operation itself.
          throw new CrashError(`crash ${fault.when} ${call.name} of ${call.path}`);
        }
    }
  }

  #die(): void {
    this.#dead = true;
    for (const fd of this.#open.keys()) nodeDisk.close(fd);
    this.#open.clear();
  }
}
