/*
 * The staging area has one log directory per node. Every segment directory of the node exists there,
 * because the engine chooses shards and detects stale metadata from their names. Only the segments of
 * the current batch are on disk. The others are empty and exist in memory, where they take no disk block.
 */
import { basename, dirname, join } from 'node:path';
import { RETRY_IF_CHANGED } from '../../basics/stop-advice.js';
import { addTo, itemAt, sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import {
  createFile,
  pathExists,
  writeFully,
  realDirectory,
  writeAndClose,
} from '../../disk/durable.js';
import { EmptyDirectories } from '../../disk/empty-directories.js';
import { overlay } from '../../disk/overlay.js';
import { SparseTails } from '../../disk/sparse-tails.js';
import { makeDirectories, removeTree } from '../../disk/tree.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { digestOf } from '../../engine/quarantine/file-pieces.js';
import { RefusedError, unlessMissing } from '../../errors.js';
import { FORMAT_MARKER, isShardName, matchesLogGlob } from '../../format/layout/names.js';
import { readInChunks } from '../../format/scan/byte-source.js';
import { blocksOf, segmentOf } from '../../policy/advice/plan/copy-files.js';
import type { FileContents } from '../../policy/advice/plan/plan.js';
import { BLANK_BLOCK, blankDigest } from '../../remote/file-hash.js';
import type { ListedCopy, Responses } from '../../remote/messages.js';
import { readableParts, receiveBlock } from '../../remote/readable-parts.js';
import { protocolError } from '../../remote/transport/frames.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEveryHost } from '../../remote/transport/hosts.js';
import type { StagedCopy } from './discarded-records.js';
import { withFile } from '../../disk/file-source.js';
import { readProcedure } from '../../remote/agent/handlers.js';

export type ListedHost = Responses['list'] & { readonly host: Host };

export interface StagedNode extends NodeRoot {
  readonly listing: ListedHost;
  /** The listed copies, by segment. */
  readonly copies: ReadonlyMap<string, ListedCopy>;
}

interface WantedBlock extends Pick<FileContents, 'holes'> {
  readonly sha256: string;
  readonly bytes: number;
  /** The file to read it from, relative to the log directory, and its position there. */
  readonly path: string;
  readonly name: string;
  readonly position: number;
}

export class Staging {
  /** Skips the fsyncs and the checks for open files, which private temporary files do not need. */
  readonly disk: Disk;
  readonly nodes: readonly StagedNode[];
  readonly #controller: Controller;
  readonly #unloaded: EmptyDirectories;
  readonly #tails: SparseTails;
  readonly #originals: OriginalFiles;
  /** For loading and unloading, which supersede nothing. */
  readonly #plainDisk: Disk;

  constructor(controller: Controller, directory: string, listings: readonly ListedHost[]) {
    const unloaded = new EmptyDirectories(controller.disk);
    this.#tails = new SparseTails(unloaded.disk);
    const disk = overlay(this.#tails.disk, {
      sync: () => undefined,
      syncDirectory: () => undefined,
      copyAccessList: () => undefined,
      whoHolds: () => ({ kind: 'free' }),
      readDirectory: (path) => (path === '/proc' ? [] : unloaded.disk.readDirectory(path)),
    });
    this.#plainDisk = disk;
    this.#originals = new OriginalFiles(disk, this.#tails);
    this.disk = this.#originals.disk;
    this.#controller = controller;
    this.#unloaded = unloaded;
    this.nodes = listings.map((listing, index) => {
      const root = join(directory, `node-${index}`, 'segments');
      for (const path of new Set([
        '',
        ...listing.shards,
        ...listing.directories.map((one) => dirname(one)),
      ]))
        makeDirectories(disk, join(root, path));
      for (const path of listing.directories) unloaded.add(join(root, path));
      if (listing.format !== null)
        createFile(disk, join(root, FORMAT_MARKER), Buffer.from(listing.format, 'latin1'));
      const copies = new Map(listing.copies.map((copy) => [segmentOf(copy), copy]));
      return { node: listing.host.target.node, root, listing, copies };
    });
  }

  /** Rebuilds the copies of some segments. Each distinct block is fetched once, from one host. Blank blocks stay sparse. */
  async load(segments: readonly string[]): Promise<void> {
    const destinations = new Map<string, { file: string; position: number }[]>();
    const sources = new Map<Host, WantedBlock[]>();
    const tailStarts = new Map<string, number>();
    // Prefer a local copy, and then the host that has the least to send.
    const costOf = ({ listing: { host } }: StagedNode): number =>
      host.isRemote ? (sources.get(host) ?? []).length : -1;
    for (const segment of segments) {
      for (const node of this.nodes.toSorted((a, b) => costOf(a) - costOf(b))) {
        const copy = node.copies.get(segment);
        if (!copy) continue;
        const directory = this.#makeCopy(node, copy);
        for (const contents of copy.files) {
          const file = join(directory, contents.name);
          const tailStart = blankTailStart(contents);
          if (matchesLogGlob(contents.name)) {
            this.#originals.add(file, supersededOf(node, segment));
            tailStarts.set(file, tailStart);
          }
          this.#withFile(file, 'create', (fd) => this.disk.truncate(fd, contents.bytes));
          for (const { sha256, position, bytes } of blocksOf(contents)) {
            if (sha256 === BLANK_BLOCK || position >= tailStart) continue;
            const { name, holes } = contents;
            const source = { sha256, bytes, path: copy.path, name, position, holes };
            if (!destinations.has(sha256)) addTo(sources, node.listing.host, source);
            addTo(destinations, sha256, { file, position });
          }
        }
      }
    }
    const requests = [...sources].map(([host, blocks]) => ({ host, blocks }));
    const total = sumOf(requests, ({ blocks }) => sumOf(blocks, ({ bytes }) => bytes));
    await onEveryHost(
      this.#controller,
      { label: 'Fetching from', total },
      requests,
      ({ host, blocks }) =>
        this.#fetch(host, blocks, (sha256, bytes) => {
          for (const { file, position } of destinations.get(sha256) ?? [])
            this.#withFile(file, 'write', (fd) => writeFully(this.disk, fd, bytes, position));
        }),
    );
    for (const [file, start] of tailStarts) this.#tails.add(file, start);
  }

  /** The size of the loaded blank tails, which cost almost nothing to read through `disk`. */
  get blankBytes(): number {
    return this.#tails.bytes;
  }

  /** Finds a node's copies of the segments, including new ones. Returns relative paths by segment. */
  locate({ root, copies }: StagedNode, segments: readonly string[]): Map<string, string> {
    const { disk } = this;
    const shards = disk.readDirectory(root).flatMap(({ name }) => (isShardName(name) ? name : []));
    return new Map(
      segments.flatMap((segment) => {
        const candidates = ['', ...shards].map((parent) => join(parent, segment));
        const path =
          copies.get(segment)?.path ?? candidates.find((one) => pathExists(disk, join(root, one)));
        return path === undefined ? [] : [[segment, path] as const];
      }),
    );
  }

  /** Locates the old and new files of each copy of a loaded segment. */
  copiesOf(segment: string): StagedCopy[] {
    const ifPresent = (path: string): string | null =>
      realDirectory(this.disk, path) === null ? null : path;
    return this.nodes.map((node) => {
      const path = this.locate(node, [segment]).get(segment);
      const repaired = path === undefined ? null : ifPresent(join(node.root, path));
      return { node: node.node, superseded: ifPresent(supersededOf(node, segment)), repaired };
    });
  }

  /** Frees the space of a batch. A segment's directory remains only if it exists on the node. */
  unload(segments: readonly string[]): void {
    const disk = this.#plainDisk;
    this.#originals.clear();
    this.#tails.clear();
    for (const node of this.nodes) {
      for (const [segment, path] of this.locate(node, segments)) {
        unlessMissing(() => removeTree(disk, join(node.root, path)));
        if (node.copies.has(segment)) this.#unloaded.add(join(node.root, path));
      }
      for (const path of [linkedCopiesOf(node), supersededOf(node)])
        unlessMissing(() => removeTree(disk, path));
    }
  }

  /** Replaces the staging paths in a text with the paths on the hosts. */
  withHostPaths(text: string): string {
    return this.nodes.reduce(
      (result, { root, listing }) => result.replaceAll(root, () => listing.root),
      text,
    );
  }

  /** A copy that must not be changed becomes a symlink, which the engine only reads. */
  #makeCopy(node: StagedNode, { path, access }: ListedCopy): string {
    const directory = join(node.root, path);
    this.#unloaded.delete(directory);
    makeDirectories(this.disk, directory);
    if (access === 'writable') return directory;
    const target = join(linkedCopiesOf(node), basename(path));
    this.disk.removeDirectory(directory);
    this.disk.symbolicLink(target, directory);
    // The link of an unreadable copy dangles, so the engine cannot read it either.
    if (access === 'linked') makeDirectories(this.disk, target);
    return target;
  }

  async #fetch(
    host: Host,
    blocks: readonly WantedBlock[],
    store: (sha256: string, bytes: Uint8Array) => void,
  ): Promise<void> {
    const { progress } = this.#controller;
    const files = [...Map.groupBy(blocks, ({ path, name }) => join(path, name)).values()].flatMap(
      (group) => {
        const { path, name, holes } = itemAt(group, 0);
        const ranges = group.flatMap((block) => readableParts(block, holes));
        return ranges.length > 0 ? { path, name, ranges } : [];
      },
    );
    function* storeBlocks(): Generator<void, void, Uint8Array> {
      for (const block of blocks) {
        const bytes = yield* receiveBlock(block, block.holes);
        if (bytes.length !== block.bytes || digestOf(bytes) !== block.sha256)
          throw new RefusedError(
            'EOUTDATED',
            `${join(host.target.root, block.path, block.name)} changed while it was read: ${RETRY_IF_CHANGED}`,
          );
        store(block.sha256, bytes);
        progress?.advance(bytes.length);
      }
    }
    let writer = storeBlocks();
    let state = writer.next();
    const restart = (): void => {
      writer = storeBlocks();
      state = writer.next();
    };
    const receive = (bytes: Uint8Array): void => {
      if (state.done === true) throw protocolError('more blocks than were requested');
      state = writer.next(bytes);
    };
    await host.call(readProcedure, { files }, { receive, restart });
    if (state.done !== true) throw protocolError('fewer blocks than were requested');
  }

  #withFile(path: string, mode: 'create' | 'write', use: (fd: number) => void): void {
    const fd = this.#plainDisk.open(path, mode);
    try {
      use(fd);
    } finally {
      this.disk.close(fd);
    }
  }
}

/** The end of the last block that has a nonzero byte. */
function blankTailStart(contents: FileContents): number {
  const blocks = blocksOf(contents);
  const last = blocks.findLast(({ sha256, bytes }) => sha256 !== blankDigest(bytes));
  return last ? last.position + last.bytes : 0;
}

function linkedCopiesOf({ root }: NodeRoot): string {
  return join(dirname(root), 'linked');
}

function supersededOf({ root }: NodeRoot, segment = ''): string {
  return join(dirname(root), 'superseded', segment);
}

/** The copy has the full size, because the last record can end in zeros. */
function copySparse(disk: Disk, tails: SparseTails, from: string, to: string): void {
  withFile(disk, from, (source) => {
    const tailStart = tails.startOf(source.opened);
    writeAndClose(disk, disk.open(to, 'create'), (fd) => {
      let position = 0;
      for (const chunk of readInChunks(source, 0, tailStart)) {
        writeFully(disk, fd, chunk, position);
        position += chunk.length;
      }
      disk.truncate(fd, source.size);
    });
    tails.add(to, tailStart);
  });
}

/** Saves each loaded log file when it is first replaced, truncated or removed. */
class OriginalFiles {
  readonly disk: Disk;
  /** By path, the directory in which to save the file. */
  readonly #unchanged = new Map<string, string>();

  constructor(disk: Disk, tails: SparseTails) {
    const save = (path: string, keepsFile = false): boolean => {
      const directory = this.#unchanged.get(path);
      if (directory === undefined) return false;
      this.#unchanged.delete(path);
      makeDirectories(disk, directory);
      const saved = join(directory, basename(path));
      if (keepsFile) copySparse(disk, tails, path, saved);
      else disk.rename(path, saved);
      return true;
    };
    this.disk = overlay(disk, {
      unlink: (path) => {
        if (!save(path)) disk.unlink(path);
      },
      rename: (from, to) => {
        save(to);
        disk.rename(from, to);
      },
      open: (path, mode, permissions) => {
        if (mode === 'write') save(path, true);
        return disk.open(path, mode, permissions);
      },
    });
  }

  add(path: string, directory: string): void {
    this.#unchanged.set(path, directory);
  }

  clear(): void {
    this.#unchanged.clear();
  }
}
