import { basename, dirname, relative } from 'node:path';
import type { SealedSegment, SegmentRecord } from '../../control-plane/segment-record.js';
import { endOffset } from '../../control-plane/segment-record.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk, FileStat } from '../../disk/disk.js';
import { isMissing } from '../../disk/durable.js';
import { copyKey, fileKey, shortDigest } from '../../policy/scrub/file-key.js';
import type { FileTable } from '../../policy/scrub/file-table.js';
import { COPY_BYTES } from '../../policy/scrub/file-table.js';
import type { DueEnd } from '../../policy/scrub/shortfall.js';
import { sealOf } from '../../policy/seal-decision.js';
import type { CopyFiles, LogFile } from '../copies/copy-files.js';
import { listCopyFiles } from '../copies/copy-files.js';
import type { NodeRoot } from '../nodes/nodes.js';
import type { FileIdentity } from './known-row.js';
import { knownRow } from './known-row.js';
import { SegmentNames } from './segment-names.js';

const TIE_AT = 8;

/** A sealed file of a node, as a listing shows it. */
export interface SealedFile extends FileIdentity {
  readonly path: string;
  readonly segment: string;
  readonly baseOffset: bigint;
  readonly indexed: boolean;
  readonly manifested: boolean;
  /** Its own `.sealed` marker is there: a node cuts off blank room before it makes that. */
  readonly marked: boolean;
  readonly sizeBytes: number;
  /** The next file of the log; `null` for the last one. */
  readonly next: { readonly path: string; readonly baseOffset: bigint } | null;
  /** By the next file, or by the metadata; `null` if neither tells. */
  readonly due: DueEnd | null;
  /** The same for all files of a copy, and another one on each node. */
  readonly tie: number;
}

/** A copy's sealed files, and its last one if that is none. */
export interface SealedCopy {
  readonly files: readonly SealedFile[];
  readonly unsealed: UnsealedFile | null;
}

export interface UnsealedFile {
  readonly sizeBytes: number;
  /** The metadata says that it is written to. Else it may well be sealed: followers seldom have a marker. */
  readonly isActive: boolean;
}

/** Tells which files of a node are sealed. */
export class SealedFiles {
  readonly node: NodeRoot;
  readonly snapshot: Snapshot | null;
  readonly #disk: Disk;
  readonly #table: FileTable;
  #names: SegmentNames | null = null;

  /** @param table what is remembered: a file that was sealed once is for good, whatever tells it today. */
  constructor(disk: Disk, node: NodeRoot, snapshot: Snapshot | null, table: FileTable) {
    this.#disk = disk;
    this.node = node;
    this.snapshot = snapshot;
    this.#table = table;
  }

  /** @throws StorageError if the log root cannot be listed. */
  get names(): SegmentNames {
    return (this.#names ??= new SegmentNames(this.#disk, this.node.root));
  }

  /** The files of a copy as its directory shows them now. @throws StorageError */
  ofDirectory(path: string): SealedCopy {
    return this.ofCopy(listCopyFiles(this.#disk, path));
  }

  /** @throws StorageError */
  ofCopy(copy: CopyFiles): SealedCopy {
    const { node, root } = this.node;
    const segment = basename(copy.path);
    const record: SegmentRecord | null = this.snapshot?.byName.get(segment) ?? null;
    const isSealed =
      copy.fenced ||
      copy.settledMarker ||
      record?.state === 'sealed' ||
      this.names.hasLater(segment);
    const directory = this.#disk.stat(copy.path);
    const relativeCopy = relative(root, copy.path);
    const keyOfCopy = copyKey(node, relativeCopy);
    const ofAll = {
      node,
      segment,
      copy: identityOf(directory),
      madeMs: Number(directory.birthNs / 1_000_000n),
      tie: keyOfCopy.readUInt32LE(TIE_AT),
    };
    const files: SealedFile[] = [];
    let unsealed: UnsealedFile | null = null;
    let bytesBefore = 0;
    for (const [at, log] of copy.logFiles.entries()) {
      const next = copy.logFiles[at + 1] ?? null;
      const { size } = this.#disk.stat(log.path);
      const file = {
        ...ofAll,
        ...factsOf(log),
        relativePath: `${relativeCopy}${log.path.slice(copy.path.length)}`,
        sizeBytes: size,
        next: next && { path: next.path, baseOffset: next.baseOffset },
        due: next
          ? { kind: 'bound' as const, endOffset: next.baseOffset }
          : dueOf(node, record, bytesBefore),
        key: fileKey(keyOfCopy, log.baseOffset),
      };
      bytesBefore += size;
      if (isSealed || log.sealed || next || knownRow(this.#table, file) !== null) files.push(file);
      else unsealed = { sizeBytes: size, isActive: record?.state === 'active' };
    }
    return { files, unsealed };
  }

  /** The same file as its directory shows it now; `null` if it has gone, or is no sealed one any more. @throws StorageError */
  lookAgain(file: Pick<SealedFile, 'path'>): SealedFile | null {
    try {
      const { files } = this.ofDirectory(dirname(file.path));
      return files.find(({ path }) => path === file.path) ?? null;
    } catch (error) {
      if (isMissing(error)) return null;
      throw error;
    }
  }
}

function factsOf({ path, baseOffset, indexed, manifested, sealed }: LogFile) {
  return { path, baseOffset, indexed, manifested, marked: sealed };
}

/** Stands for a directory as long as it is there: device numbers change with a reboot, inodes are used again. */
function identityOf({ identity, birthNs }: FileStat): Buffer {
  const inode = identity.slice(identity.indexOf(':') + 1);
  const text = birthNs > 0n ? `made ${birthNs}` : `inode ${inode}`;
  return shortDigest(text).subarray(0, COPY_BYTES);
}

export function isDueOn(node: string, segment: SegmentRecord): segment is SealedSegment {
  return segment.state === 'sealed' && segment.replicaSet.includes(node);
}

function dueOf(node: string, record: SegmentRecord | null, bytesBefore: number): DueEnd | null {
  if (record?.state !== 'sealed') return null;
  const end = endOffset(record);
  if (!isDueOn(node, record)) return { kind: 'bound', endOffset: end };
  return { kind: 'seal', endOffset: end, seal: sealOf(record), bytesBefore };
}
