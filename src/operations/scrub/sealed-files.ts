import { basename, dirname, relative, join } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { SealedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk, FileStat } from '../../disk/disk.js';
import { unlessMissing } from '../../errors.js';
import type { ExpectedEnd } from '../../policy/segment/findings/sealed-facts.js';
import { copyKey, fileKey, shortDigest } from '../../policy/scrub/file-key.js';
import { COPY_BYTES, type FileTable } from '../../policy/scrub/file-table.js';
import { sealOf } from '../../control-plane/seal.js';
import { listCopyFiles, type CopyFiles } from '../../engine/copies/copy-files.js';
import type { FileTarget } from '../../engine/copies/file-targets.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { knownRow, type FileIdentity } from './known-row.js';
import { parseSegmentName, segmentName, type SegmentId } from '../../format/layout/names.js';
import { copiesBelow } from '../../engine/copies/root-listing.js';
import type { KnownLoss } from '../../policy/segment/findings/declared-loss.js';
import { rulesOfCopy } from '../../store/node-release.js';

const TIE_AT = 8;

/** A sealed file from a directory listing. */
export interface SealedFile extends FileTarget, FileIdentity {
  readonly sizeBytes: number;
  /** Derived from the next file or the metadata; `null` if neither is available. */
  readonly end: ExpectedEnd | null;
  /** Scheduling tiebreaker, shared by a copy's files but different on each node. */
  readonly tie: number;
}

/** A copy's sealed files, and its last file if that is unsealed. */
export interface SealedCopy {
  readonly files: readonly SealedFile[];
  readonly unsealed: UnsealedFile | null;
}

interface UnsealedFile {
  readonly sizeBytes: number;
  /**
   * The metadata lists the segment as active. Otherwise the file may be sealed, because followers
   * rarely have a seal marker.
   */
  readonly isActive: boolean;
}

/** Determines which of a node's files are sealed. */
export class SealedFiles {
  readonly node: NodeRoot;
  readonly snapshot: Snapshot | null;
  readonly #disk: Disk;
  readonly #table: FileTable;
  #names: SegmentNames | null = null;

  /** @param table the stored state. A file that was once seen as sealed always counts as sealed. */
  constructor(disk: Disk, node: NodeRoot, snapshot: Snapshot | null, table: FileTable) {
    this.#disk = disk;
    this.node = node;
    this.snapshot = snapshot;
    this.#table = table;
  }

  /** @throws StorageError if the log directory cannot be listed. */
  get names(): SegmentNames {
    return (this.#names ??= new SegmentNames(this.#disk, this.node.root));
  }

  /** Lists a copy's current files. @throws StorageError */
  ofDirectory(path: string): SealedCopy {
    return this.ofCopy(listCopyFiles(this.#disk, path));
  }

  /** @throws StorageError */
  ofCopy(copy: CopyFiles): SealedCopy {
    const { node, root } = this.node;
    const segment = basename(copy.path);
    const metadata = this.snapshot?.byName.get(segment);
    const sealedSegment = metadata?.state === 'sealed' ? metadata : null;
    const seal = sealedSegment && sealOf(sealedSegment);
    const isSealed =
      copy.fenced || copy.settledMarker || sealedSegment !== null || this.names.hasLater(segment);
    const directory = this.#disk.stat(copy.path);
    const relativeCopy = relative(root, copy.path);
    const keyOfCopy = copyKey(node, relativeCopy);
    const shared = {
      node,
      segment,
      fenced: copy.fenced,
      copy: identityOf(directory),
      formerCopy: () => formerIdentityOf(directory),
      madeMs: Number(directory.birthNs / 1_000_000n),
      tie: keyOfCopy.readUInt32LE(TIE_AT),
    };
    const files: SealedFile[] = [];
    let unsealedFile: UnsealedFile | null = null;
    let bytesBefore = 0;
    for (const [at, log] of copy.logFiles.entries()) {
      const next = copy.logFiles[at + 1] ?? null;
      const { size } = this.#disk.stat(log.path);
      const file: SealedFile = {
        ...shared,
        ...log,
        relativePath: `${relativeCopy}${log.path.slice(copy.path.length)}`,
        sizeBytes: size,
        end: next
          ? { kind: 'next_file', path: next.path, endOffset: next.baseOffset }
          : sealedSegment && endBySeal(node, sealedSegment, copy, bytesBefore),
        ...(seal &&
          seal.lost.length > 0 && { loss: { seal, nextBaseOffset: next?.baseOffset ?? null } }),
        key: fileKey(keyOfCopy, log.baseOffset),
      };
      bytesBefore += size;
      if (isSealed || log.sealed || next || knownRow(this.#table, file) !== null) files.push(file);
      else unsealedFile = { sizeBytes: size, isActive: metadata?.state === 'active' };
    }
    return { files, unsealed: unsealedFile };
  }

  /** What the metadata says about the lost offsets of a file's segment. */
  lossOf({ path, segment, loss }: SealedFile): KnownLoss {
    if (loss) return loss.seal;
    if (this.snapshot?.byName.has(segment)) return 'none';
    return rulesOfCopy(this.#disk, dirname(path))().listsFormatAndLoss ? 'unknown' : 'none';
  }

  /** Lists the file again; `null` if it was deleted or is no longer sealed. @throws StorageError */
  refresh(file: Pick<SealedFile, 'path'>): SealedFile | null {
    const copy = unlessMissing(() => this.ofDirectory(dirname(file.path)));
    return copy?.files.find(({ path }) => path === file.path) ?? null;
  }
}

/**
 * A stable directory identity. Prefers the birth time, because device numbers change on reboot and
 * inode numbers are reused.
 */
function identityOf(directory: FileStat): Buffer {
  return directory.birthNs > 0n ? identityByTime(directory.birthNs) : identityByInode(directory);
}

/**
 * An earlier run may have had no birth times, as in a container. On a system without them, releases up to 0.13.0
 * used the change time.
 */
function formerIdentityOf(directory: FileStat): Buffer {
  const { birthNs, ctimeNs } = directory;
  return birthNs === 0n ? identityByTime(ctimeNs) : identityByInode(directory);
}

function identityByTime(timeNs: bigint): Buffer {
  return shortDigest(`made ${timeNs}`).subarray(0, COPY_BYTES);
}

function identityByInode({ identity }: FileStat): Buffer {
  const inode = identity.slice(identity.indexOf(':') + 1);
  return shortDigest(`inode ${inode}`).subarray(0, COPY_BYTES);
}

function endBySeal(
  node: string,
  segment: SealedSegment,
  { logFiles }: CopyFiles,
  bytesBefore: number,
): ExpectedEnd {
  const seal = sealOf(segment);
  const { endOffset } = seal;
  if (!segment.replicaSet.includes(node)) return { kind: 'stray', endOffset };
  return {
    kind: 'seal',
    endOffset,
    seal,
    firstOffset: itemAt(logFiles, 0).baseOffset,
    bytesBefore,
  };
}

/**
 * Infers seals from segment names when there is no metadata. The control plane opens a segment only
 * after sealing its predecessor, and starts it at the predecessor's end offset.
 */
class SegmentNames {
  readonly #disk: Disk;
  /** The log directory or its shard directories. */
  readonly #places = new Set<string>();
  /** The last segment of each range. */
  readonly #last = new Map<string, bigint>();

  /** @throws StorageError */
  constructor(disk: Disk, root: string) {
    this.#disk = disk;
    // Listing errors are ignored here because `listSealed` reports them.
    for (const { parent, name } of copiesBelow(disk, root, [])) {
      this.#places.add(parent);
      const id = parseSegmentName(name);
      if (id && !this.#hasLater(id)) this.#last.set(rangeOf(id), id.segment);
    }
  }

  /** Whether the node has a later segment of the same range. */
  hasLater(segment: string): boolean {
    const id = parseSegmentName(segment);
    return id !== null && this.#hasLater(id);
  }

  /** The next segment's start offset; `null` if the node has no copy of it. @throws StorageError */
  endOf(segment: string): ExpectedEnd | null {
    const id = parseSegmentName(segment);
    if (!id || !this.#hasLater(id)) return null;
    const name = segmentName({ ...id, segment: id.segment + 1n });
    for (const place of this.#places) {
      const first = unlessMissing(() => listCopyFiles(this.#disk, join(place, name)))?.logFiles[0];
      if (first) return { kind: 'next_segment', endOffset: first.baseOffset };
    }
    return null;
  }

  #hasLater(id: SegmentId): boolean {
    const last = this.#last.get(rangeOf(id));
    return last !== undefined && last > id.segment;
  }
}

function rangeOf({ topic, range }: SegmentId): string {
  return `${topic} ${range}`;
}
