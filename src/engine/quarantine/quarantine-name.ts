import { basename, dirname, resolve } from 'node:path';
import { QUARANTINE_ENTRY_SUFFIX } from '../../format/layout/names.js';
import { digestOf } from './file-pieces.js';

const PART_BYTES = 80;

/**
 * Builds the entry name `NODE.SEGMENT.FROM-TO.UTC` from file-name-safe characters. A shortened or
 * sanitised part gets a hash suffix. The manifest has the full values.
 */
export function entryName(of: {
  readonly node: string | null;
  readonly segment: string;
  readonly fromByte: number;
  readonly toByte: number;
  readonly now: Date;
}): string {
  const time = stampOf(of.now);
  const parts = [namePart(of.segment), `${of.fromByte}-${of.toByte}`, time];
  return (of.node === null ? parts : [namePart(of.node), ...parts]).join('.');
}

/** Formats a UTC timestamp with milliseconds for use in a file name. */
export function stampOf(time: Date): string {
  return time.toISOString().replaceAll(/[-:]/g, '');
}

/** Whether a name has the form produced by `entryName`, with an optional numeric suffix. */
export function isEntryName(name: string): boolean {
  return QUARANTINE_ENTRY_SUFFIX.test(name);
}

/** The part of an entry's name that identifies the copy. */
export function entryPrefix({ node, segment }: Record<'node' | 'segment', string>): string {
  return `${namePart(node)}.${namePart(segment)}`;
}

/** Returns the `entryPrefix` in a name, or `null` if it is not the name of an entry. */
export function copyOfEntry(name: string): string | null {
  return isEntryName(name) ? name.replace(QUARANTINE_ENTRY_SUFFIX, '') : null;
}

/**
 * Names the piece in which an undo keeps a range of a log file. The leading zero distinguishes it from the
 * change's own backup of the same range: `….log.0-1443` has the corrupt file, and `….log.00-1443` the repaired one.
 */
export function keptPieceName(range: {
  readonly name: string;
  readonly fromByte: number;
  readonly toByte: number;
}): string {
  return `${range.name}.0${range.fromByte}-${range.toByte}`;
}

/** As a donor, an entry supplies the records that its undo removed under its own path with this suffix. */
export const REMOVED_RECORDS_SUFFIX = ':removed';

export function isKeptPieceName(name: string): boolean {
  return /\.log\.0\d+-\d+$/.test(name);
}

/** Whether a subdirectory of a quarantine is named after a plan. */
export function isPlanDirectory(name: string): boolean {
  return /^[\da-f]{16}$/.test(name);
}

/** The absolute path of the quarantine that has an entry. */
export function quarantineOfEntry(entry: string): string {
  const parent = dirname(resolve(entry));
  return isPlanDirectory(basename(parent)) ? dirname(parent) : parent;
}

export function namePart(text: string): string {
  const safe = text.replaceAll(/[^A-Za-z0-9@_.-]/g, '_').replace(/^[.-]/, '_');
  if (safe === text && safe.length <= PART_BYTES) return safe;
  return `${safe.slice(0, PART_BYTES)}~${digestOf(Buffer.from(text)).slice(0, 12)}`;
}
