/*
 * Builds one new file of a plan beside the old one, from the copy's own bytes and from received blocks.
 * The bytes then decide how it is installed. A log file that only gains or only loses its end is changed
 * in place, so that neither the write nor the backup depends on its size.
 */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { createForOwner, writeFully } from '../../disk/durable.js';
import { FileSource, withFile } from '../../disk/file-source.js';
import { PREPARED_SUFFIX } from '../../engine/commit/apply-file-changes.js';
import { copyRange } from '../../engine/quarantine/file-pieces.js';
import { StorageError } from '../../errors.js';
import { parseLogName } from '../../format/layout/names.js';
import { isAllZero, readInChunks, type ByteSource } from '../../format/scan/byte-source.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import { blocksOf, ownBlocks, retainedBytes } from '../../policy/advice/plan/copy-files.js';
import { BLOCK_BYTES, type FileContents } from '../../policy/advice/plan/plan.js';
import { readBlock } from '../../engine/reading/read-block.js';
import type { Agent } from './agent.js';
import type { PlannedCopy } from './planned-root.js';
import { canWriteInPlace } from '../../engine/commit/writable.js';

/** The start that a new file shares with the old one. */
interface SharedStart {
  readonly keepBytes: number;
  readonly keptSha256: string;
  /** The new file has only zeros after it. */
  readonly isRestBlank: boolean;
}

/** @throws StorageError `ECHANGED` if the result does not match the plan. */
export async function prepareFile(
  agent: Agent,
  copy: PlannedCopy,
  file: FileContents,
): Promise<FileChange> {
  const { disk } = agent;
  const { name, bytes, sha256 } = file;
  const path = join(copy.directory, name);
  const hasOldLog =
    parseLogName(name) !== null && copy.plan.before?.some((one) => one.name === name);
  const fd = createForOwner(disk, path + PREPARED_SUFFIX, path);
  let opened: FileSource | null = null;
  try {
    opened = hasOldLog ? FileSource.open(disk, path) : null;
    const old = opened && new TolerantSource(opened);
    const { keepBytes, keptSha256, isRestBlank } = await writeEnd(agent, copy, file, old, fd);
    // A file with a bad sector is worth replacing, and a read-only file has to be replaced.
    const mayStay =
      old !== null && keepBytes > 0 && old.holes.length === 0 && canWriteInPlace(disk, path);
    if (mayStay && isRestBlank) return { kind: 'cut', name, keepBytes, sizeBytes: bytes };
    const appends = mayStay && writtenEnd(old, keepBytes) === keepBytes;
    // Filler must not replace bytes that were readable when they were verified.
    const verified = opened && new TolerantSource(opened, old?.holes);
    if (verified && !appends) copyRange(disk, verified, 0, retainedBytes(copy.plan, file), fd, 0);
    disk.sync(fd);
    return appends
      ? { kind: 'append', name, keepBytes, keptSha256, bytes, sha256 }
      : { kind: 'replace', name, bytes, sha256 };
  } finally {
    opened?.close();
    disk.close(fd);
  }
}

/** Writes the new file at its final positions, except for the retained bytes, and verifies all of it. */
async function writeEnd(
  agent: Agent,
  copy: PlannedCopy,
  file: FileContents,
  old: ByteSource | null,
  fd: number,
): Promise<SharedStart> {
  const hash = createHash('sha256');
  let position = retainedBytes(copy.plan, file);
  if (old) for (const chunk of readInChunks(old, 0, position)) hash.update(chunk);
  let difference: Omit<SharedStart, 'isRestBlank'> | undefined;
  let isRestBlank = true;
  for await (const block of blocksAfter(agent, copy, file, position)) {
    const shared = old && !difference ? sharedBytes(block, readBlock(old, position)) : 0;
    const rest = block.subarray(shared);
    hash.update(block.subarray(0, shared));
    if (rest.length > 0)
      difference ??= { keepBytes: position + shared, keptSha256: hash.copy().digest('hex') };
    hash.update(rest);
    isRestBlank &&= isAllZero(rest);
    writeFully(agent.disk, fd, block, position);
    position += block.length;
  }
  if (position === file.bytes && hash.digest('hex') === file.sha256)
    return { keepBytes: file.bytes, keptSha256: file.sha256, ...difference, isRestBlank };
  const path = join(copy.directory, file.name);
  const message = `${path}: the new contents do not match the plan, so the copy was not changed`;
  throw new StorageError('ECHANGED', path, message);
}

async function* blocksAfter(
  agent: Agent,
  { plan, directory }: PlannedCopy,
  file: FileContents,
  start: number,
): AsyncGenerator<Uint8Array> {
  if (file.source) {
    for (let at = start; at < file.bytes; at += BLOCK_BYTES) yield await agent.receive();
    return;
  }
  const own = ownBlocks(plan);
  for (const { sha256 } of blocksOf(file).filter(({ position }) => position >= start)) {
    const local = own.get(sha256);
    yield local
      ? withFile(agent.disk, join(directory, local.name), (old) => readBlock(old, local.position))
      : await agent.receive();
  }
}

function sharedBytes(block: Uint8Array, other: Uint8Array): number {
  if (Buffer.compare(block, other) === 0) return block.length;
  const index = block.findIndex((byte, at) => byte !== other[at]);
  return index < 0 ? block.length : index;
}
