import { dirname, join } from 'node:path';
import { documentText } from '../../json/document-text.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { RefusedError, unlessMissing } from '../../errors.js';
import {
  formatMarkerFault,
  parseFormatMarker,
  type FormatVerdict,
} from '../../format/layout/markers.js';
import { FORMAT_MARKER, mayHoldCopies } from '../../format/layout/names.js';
import type { Problem } from '../runtime/problem.js';
import { MARKER_LIMIT_BYTES, bootProblem } from './boot-markers.js';
import { isAboveLogRoot } from './find-volumes.js';
import { refuseNewerData } from '../../format/newer-data.js';

export { logRootOfCopy, withoutShard } from '../../format/layout/names.js';

export interface FormatMarker {
  readonly path: string;
  readonly text: string;
  readonly verdict: FormatVerdict;
  /** The file is UTF-8 without a byte-order mark. */
  readonly isPlain: boolean;
}

/**
 * Reads a log directory's `malachi.format`; `null` if there is none.
 *
 * @throws RefusedError `EFORMAT` for a dangling symlink.
 */
export function readFormat(disk: Disk, root: string): FormatMarker | null {
  const path = join(root, FORMAT_MARKER);
  const bytes = unlessMissing(() => readSmallFile(disk, path, MARKER_LIMIT_BYTES));
  if (!bytes) {
    if (!pathExists(disk, path)) return null;
    throw refusedFormat(root, `${FORMAT_MARKER} is a dangling symbolic link`);
  }
  const text = documentText(path, bytes);
  return { path, text, verdict: parseFormatMarker(text), isPlain: bytes.equals(Buffer.from(text)) };
}

/**
 * Validates a log directory's `malachi.format`, if it exists.
 *
 * @returns defects that prevent a node from starting but do not prevent reading.
 * @throws RefusedError `ENEWER` if the format is too new, `EFORMAT` if the marker has no format number.
 */
export function checkFormat(disk: Disk, root: string, marker = readFormat(disk, root)): Problem[] {
  if (!marker) return [];
  const { verdict } = marker;
  if (verdict.kind === 'no_marker') {
    throw refusedFormat(
      root,
      `${FORMAT_MARKER} is not a valid format marker, expected a line format=<number>`,
    );
  }
  if (verdict.kind === 'too_new') {
    const release = verdict.requires === null ? '' : ` of server release ${verdict.requires}`;
    throw refuseNewerData(
      join(root, FORMAT_MARKER),
      `the log directory has format ${verdict.format}${release}`,
    );
  }
  const fault = marker.isPlain
    ? formatMarkerFault(marker.text)
    : 'plain text, found a byte-order mark or UTF-16';
  return fault === null
    ? []
    : [bootProblem(marker.path, fault, 'Copy the file from another node of this cluster')];
}

/**
 * Finds the log directory at or above `directory`, or `null`. A log directory is one of `logRoots`
 * or any directory with a format marker.
 *
 * @param directory with symlinks resolved.
 */
export function enclosingLogRoot(
  disk: Disk,
  directory: string,
  logRoots: readonly string[],
): string | null {
  const roots = new Set(logRoots.map((root) => disk.stat(root).identity));
  for (let at = directory; ; at = dirname(at)) {
    const isMarked = pathExists(disk, join(at, FORMAT_MARKER)) && !isAboveLogRoot(disk, at);
    if (isMarked || roots.has(disk.stat(at).identity)) return at;
    if (dirname(at) === at) return null;
  }
}

/**
 * Returns the nearest directory at or above `directory` that is outside every log directory.
 *
 * @param directory with symlinks resolved.
 */
export function outsideLogRoots(
  disk: Disk,
  directory: string,
  logRoots: readonly string[],
): string {
  const root = enclosingLogRoot(disk, directory, logRoots);
  if (root === null || dirname(root) === root) return directory;
  return outsideLogRoots(disk, dirname(root), logRoots);
}

function refusedFormat(root: string, message: string): RefusedError {
  return new RefusedError('EFORMAT', `${root}: ${message}`);
}

/** Whether a log directory has any of a node's files, unlike a bare mount point. */
export function isMounted(disk: Disk, root: string): boolean {
  const children = unlessMissing(() => disk.readDirectory(root)) ?? [];
  return children.some(({ name }) => name === FORMAT_MARKER || mayHoldCopies(name));
}
