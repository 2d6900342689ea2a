import { dirname, join, basename } from 'node:path';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { documentText } from '../../control-plane/document-text.js';
import { isThere } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { RefusedError, unlessMissing } from '../../errors.js';
import {
  KNOWN_FORMAT,
  formatMarkerFault,
  judgeFormat,
  type FormatVerdict,
} from '../../format/layout/markers.js';
import {
  FENCE_MARKER,
  FORMAT_MARKER,
  isForeignName,
  isShardName,
  parseLogName,
  parseSegmentName,
} from '../../format/layout/names.js';
import type { Problem } from '../runtime/problem.js';
import { MARKER_LIMIT_BYTES, bootProblem } from './boot-markers.js';

/** Whether a directory of this name and content is one replica's copy of a segment. */
export function isCopyDirectory(name: string, entries: readonly DirectoryEntry[]): boolean {
  return (
    entries.some((entry) => parseLogName(entry.name) !== null || entry.name === FENCE_MARKER) ||
    parseSegmentName(name) !== null ||
    (isForeignName(name) && entries.length === 0)
  );
}

/** Whether these entries are a log root's: they hold the format marker. */
export function hasFormatMarker(entries: readonly DirectoryEntry[]): boolean {
  return entries.some((entry) => entry.name === FORMAT_MARKER);
}

export interface FormatMarker {
  readonly path: string;
  readonly text: string;
  readonly verdict: FormatVerdict;
  /** Its bytes are the text, without a mark in front, and not in UTF-16. */
  readonly isPlain: boolean;
}

/** Reads a log root's `malachi.format`; `null` if there is none. @throws RefusedError `EFORMAT` for a dangling link. */
export function readFormat(disk: Disk, root: string): FormatMarker | null {
  const path = join(root, FORMAT_MARKER);
  const bytes = unlessMissing(() => readSmallFile(disk, path, MARKER_LIMIT_BYTES));
  if (!bytes) {
    if (!isThere(disk, path)) return null;
    throw refusedFormat(root, `${FORMAT_MARKER} is a link to what is not there`);
  }
  const text = documentText(path, bytes);
  return { path, text, verdict: judgeFormat(text), isPlain: bytes.equals(Buffer.from(text)) };
}

/**
 * Reads a log root's `malachi.format`, if there is one.
 *
 * @returns what keeps a node from starting there, although all can be read.
 * @throws RefusedError `EFORMAT` if it is above the known format, or is no marker.
 */
export function checkFormat(disk: Disk, root: string, marker = readFormat(disk, root)): Problem[] {
  if (!marker) return [];
  const { verdict } = marker;
  if (verdict.kind === 'no_marker') {
    throw refusedFormat(
      root,
      `${FORMAT_MARKER} is no format marker, expected a line format=<number>`,
    );
  }
  if (verdict.kind === 'too_new') {
    const release = verdict.requires === null ? 'a newer release' : `release ${verdict.requires}`;
    throw refusedFormat(
      root,
      `${FORMAT_MARKER} has format ${verdict.format}, expected at most ${KNOWN_FORMAT}: it asks for ${release}`,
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
 * The log root that a copy's directory lies in: its parent, or the one above a `shard_<n>`; whether or
 * not that holds a format marker.
 */
export function logRootOfCopy(copyPath: string): string {
  const parent = dirname(copyPath);
  return isShardName(basename(parent)) ? dirname(parent) : parent;
}

/**
 * The log root that a directory is, or lies in: one of these, or another; `null` if there is none.
 *
 * @param directory with every link resolved.
 */
export function logRootAround(
  disk: Disk,
  directory: string,
  logRoots: readonly string[],
): string | null {
  const roots = new Set(logRoots.map((root) => disk.stat(root).identity));
  for (let at = directory; ; at = dirname(at)) {
    if (roots.has(disk.stat(at).identity) || isThere(disk, join(at, FORMAT_MARKER))) return at;
    if (dirname(at) === at) return null;
  }
}

/**
 * The nearest directory from this one upwards that is and lies in no log root, these or another.
 *
 * @param directory with every link resolved.
 */
export function outsideLogRoots(
  disk: Disk,
  directory: string,
  logRoots: readonly string[],
): string {
  const root = logRootAround(disk, directory, logRoots);
  if (root === null || dirname(root) === root) return directory;
  return outsideLogRoots(disk, dirname(root), logRoots);
}

function refusedFormat(root: string, message: string): RefusedError {
  return new RefusedError('EFORMAT', `${root}: ${message}`);
}
