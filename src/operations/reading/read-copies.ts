import type { Disk } from '../../disk/disk.js';
import { FileSource } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import type { Md5 } from '../../format/digest/md5.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import type { LogFile } from '../copies/copy-files.js';
import { toProblem } from '../work/problem.js';
import type { FoundIndex } from './check-index.js';
import { findManifest, isBadManifest } from './check-manifest.js';
import { findIndex } from './check-index.js';
import { CopyInReading } from './copy-in-reading.js';
import type { CopiesRead } from './copy-reading.js';
import { InStepSource } from './in-step-source.js';
import { asItStood } from './live-file.js';
import type { CopyFileReading, CopyFileToRead, FrameListener } from './read-copy-file.js';
import { readCopyFile } from './read-copy-file.js';

export interface CopiesToRead {
  /** Their directories. */
  readonly paths: readonly string[];
  /** The recorded end of their segment, if there is one. */
  readonly endOffset: bigint | null;
  /** Their node may be running: a file that it writes to meanwhile is taken as it stood. */
  readonly live?: boolean;
  /** Sees the good frames of the first copy's files on the way. */
  readonly onFrames?: FrameListener;
}

/**
 * Reads the copies of a segment as verification does, and takes the digests of their records and files. Copies
 * are read in step: as long as they are the same, one is checked and hashed for all. Yields how many bytes were
 * read, now and then. What cannot be read makes a copy `unreadable`, and stops no other.
 */
export function* readCopiesSteps(
  disk: Disk,
  { paths, endOffset, live = false, onFrames }: CopiesToRead,
): Generator<number, CopiesRead> {
  const copies = paths.map((path) => new CopyInReading(disk, path));
  refuseSameDirectory(copies);
  const filePaths: string[] = [];
  let doneBytes = 0;
  for (let at = 0; copies.some((copy) => copy.fileAt(at)); at++) {
    for (const group of alike(disk, copies, at)) {
      let waiting = group;
      while (waiting.length > 0) {
        const number = filePaths.length;
        const isFirst = copies[0] !== undefined && waiting.includes(copies[0]);
        const seeing = (isFirst && onFrames) || null;
        const options = { endOffset, live, number, onFrames: seeing };
        const steps = readInStep(disk, waiting, at, options);
        const alone = waiting.length;
        let step = steps.next();
        for (; step.done !== true; step = steps.next()) yield doneBytes + step.value * alone;
        const { served, leadPath, bytes } = step.value;
        filePaths.push(leadPath);
        doneBytes += bytes * served.size;
        waiting = waiting.filter((copy) => !served.has(copy));
      }
    }
  }
  return {
    readings: copies.map((copy) => copy.reading()),
    runs: copies.map(({ runs }) => runs),
    paths: filePaths,
  };
}

/** A link to another node's copy keeps no record that the other one loses. */
function refuseSameDirectory(copies: readonly CopyInReading[]): void {
  const seen = new Map<string, string>();
  for (const copy of copies) {
    const { identity } = copy;
    if (identity === null) continue;
    const other = seen.get(identity);
    if (other === undefined) seen.set(identity, copy.path);
    else if (other !== copy.path) copy.fail(toProblem(copy.path, sameDirectory(copy.path, other)));
  }
}

function sameDirectory(path: string, other: string): StorageError {
  const message = `${path}: expected a copy of its own, found the directory of ${other} behind a link`;
  return new StorageError('EDUPLICATE', path, message);
}

/** The copies that have a file at a place, in groups: those whose files may be the same after the same files. */
function alike(disk: Disk, copies: readonly CopyInReading[], at: number): CopyInReading[][] {
  const groups: { readonly digest: Md5 | null; key: string; copies: CopyInReading[] }[] = [];
  for (const copy of copies) {
    const file = copy.fileAt(at);
    if (!file) continue;
    const key = `${file.baseOffset} ${sizeOf(disk, file)}`;
    const same = groups.find((group) => group.key === key && group.digest === copy.digest);
    if (same) same.copies.push(copy);
    else groups.push({ digest: copy.digest, key, copies: [copy] });
  }
  // The sidecar of the first one is judged; those without one can go with it.
  return groups.map((group) =>
    group.copies.sort((a, b) => Number(b.fileAt(at)?.indexed) - Number(a.fileAt(at)?.indexed)),
  );
}

function sizeOf(disk: Disk, { path }: LogFile): number {
  try {
    return disk.stat(path).size;
  } catch {
    return -1;
  }
}

interface Opened {
  readonly copy: CopyInReading;
  readonly source: FileSource;
  readonly index: FoundIndex | null;
  readonly manifest: Uint8Array | null;
}

interface ReadInStep {
  /** The copies that were read: the first one, and those whose files turned out to be the same; none: look again. */
  readonly served: ReadonlySet<CopyInReading>;
  readonly leadPath: string;
  readonly bytes: number;
}

interface FileOptions extends Pick<CopyFileToRead, 'endOffset' | 'onFrames'> {
  readonly live: boolean;
  /** That the file is to have in runs. */
  readonly number: number;
}

/** Reads a file of the first of the copies, and of the others for as long as they are the same. */
function* readInStep(
  disk: Disk,
  [lead, ...others]: readonly CopyInReading[],
  at: number,
  { endOffset, live, number, onFrames }: FileOptions,
): Generator<number, ReadInStep> {
  const file = lead?.fileAt(at);
  if (!lead || !file) throw new RangeError('no copy to read');
  const served = new Set([lead]);
  const opened: Opened[] = [];
  try {
    const first = open(disk, lead, file);
    opened.push(first);
    for (const copy of others) {
      const other = copy.fileAt(at);
      const follower = other && openFollower(disk, copy, other, first);
      if (follower) opened.push(follower);
    }
    const { source, index } = first;
    const inStep = new InStepSource(
      source,
      opened.slice(1).map((other) => other.source),
    );
    const { path, baseOffset } = file;
    const before = lead.digest;
    let read: CopyFileReading | null = yield* withKernel((kernel) =>
      readCopyFile(kernel, inStep, {
        path,
        baseOffset,
        number,
        index,
        manifested: opened.some(({ manifest }) => manifest !== null),
        endOffset,
        before,
        onFrames,
      }),
    );
    if (source.changed()) read = live ? yield* asItStood(disk, path, read) : null;
    if (!read) throw changed(path);
    for (const { copy, source: other, index: found, manifest } of opened) {
      if (copy !== lead && (!inStep.inStep.has(other) || other.changed())) continue;
      served.add(copy);
      const badIndex = (found !== null && read.badIndex) || isBadManifest(manifest, read.manifest);
      copy.add(at, { ...read, badIndex, namedEnd: found === null ? null : read.namedEnd });
    }
    return { served, leadPath: path, bytes: source.size };
  } catch (error) {
    if (live && opened[0]?.source.changed() === true && lead.isLookedAtAgain()) served.clear();
    else lead.fail(toProblem(lead.path, error));
    return { served, leadPath: file.path, bytes: 0 };
  } finally {
    for (const { source } of opened) source.close();
  }
}

function open(disk: Disk, copy: CopyInReading, file: LogFile): Opened {
  const { path, indexed } = file;
  const manifest = findManifest(disk, file);
  const source = FileSource.open(disk, path);
  return { copy, source, index: indexed ? findIndex(disk, path, source.size) : null, manifest };
}

/** Opens a file that may be the same as the first one; one that cannot be opened is told when it is its turn. */
function openFollower(
  disk: Disk,
  copy: CopyInReading,
  file: LogFile,
  first: Opened,
): Opened | null {
  try {
    const opened = open(disk, copy, file);
    const isAlike =
      opened.source.size === first.source.size &&
      (opened.index === null || isSameIndex(opened.index, first.index));
    if (isAlike) return opened;
    opened.source.close();
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
  }
  return null;
}

function isSameIndex(a: FoundIndex, b: FoundIndex | null): boolean {
  return a instanceof Uint8Array && b instanceof Uint8Array && Buffer.compare(a, b) === 0;
}

function changed(path: string): StorageError {
  const message = `${path} was written to while it was read: stop the node, or compare copies of the files`;
  return new StorageError('ECHANGED', path, message);
}
