import { basename, join } from 'node:path';
import { itemAt } from '../../../basics/lists.js';
import { shardOf } from '../../../format/layout/names.js';
import {
  isPipePath,
  optionsOf,
  type CommandCall,
  type GivenOption,
} from '../../commands/command-call.js';
import type { ExportedRange } from '../model/exported-range.js';
import { nodeValue } from '../../commands/node-value.js';

export type SegmentExport = ExportedRange & { readonly segment: string };

/** Exported ranges and the ID used in their file names. */
export interface ExportSet {
  readonly pieces: readonly SegmentExport[];
  /** Unique per run, so that earlier exports, which may differ, are not overwritten or reused. */
  readonly run: string;
}

/** A copy on another host and the ranges exported for it. */
export interface RemoteRepair extends ExportSet {
  readonly node: string;
  /** The node's log directory on its own host; `null` if unknown. */
  readonly root: string | null;
  readonly segment: string;
}

export const UNKNOWN_ROOT = 'LOG_DIR';
const STAGING_DIRECTORY = 'malachi-pieces';

/** A path next to the log directory, where the node neither reads nor deletes files. */
function besideRoot(root: string | null, name: string): string {
  return join(root ?? UNKNOWN_ROOT, '..', name);
}

/** The staging directory for exported ranges and metadata on a node's host. */
export function stagingDirectoryOf(root: string | null): string {
  return besideRoot(root, STAGING_DIRECTORY);
}

/** Whether a path is inside a staging directory. */
export function isStagedPath(path: string): boolean {
  return path.split('/').includes(STAGING_DIRECTORY);
}

/** A file name that nodes ignore. It includes the source node because versions may differ. */
function fileOf({ segment, firstOffset, lastOffset, from }: SegmentExport, run: string): string {
  return `${segment}.${firstOffset}-${lastOffset}.${safeNodeName(from)}.${run}.log`;
}

/** Makes a node name safe for use in a file name. */
export function safeNodeName(node: string): string {
  return node.replaceAll(/[^\w.@-]/g, '_');
}

function salvagedFile(piece: SegmentExport, run: string): string {
  return join(stagingDirectoryOf(piece.fromRoot), fileOf(piece, run));
}

/** The `salvage` commands for a source host. A range that several nodes need is exported once. */
export function salvageCommands({ pieces, run }: ExportSet): CommandCall[] {
  const byFile = new Map(pieces.map((piece) => [salvagedFile(piece, run), piece]));
  return [...byFile].map(([out, { directory, firstOffset, lastOffset }]) => {
    const options = [
      { flag: '--from-offset', value: firstOffset.toString() },
      { flag: '--to-offset', value: lastOffset.toString() },
      { flag: '--out', value: out },
    ];
    return { name: 'salvage', operands: [directory], options };
  });
}

export interface FileToCopy {
  /** The node on whose host the file is. A file without one is local. */
  readonly node?: string;
  readonly path: string;
  readonly newName?: string;
}

/** Formats a file as `PATH` or `NODE:PATH`, followed by `as NAME` if it gets a new name. */
export function fileToCopyText({ node, path, newName }: FileToCopy): string {
  const source = node === undefined ? path : `${node}:${path}`;
  return newName === undefined ? source : `${source} as ${newName}`;
}

/** The files to copy into a node's staging directory. */
export function filesToCopy(
  { pieces, run }: ExportSet,
  sharedOptions: readonly GivenOption[],
): FileToCopy[] {
  const files = pieces.map((piece) => ({ node: piece.from, path: salvagedFile(piece, run) }));
  const distinct = new Map(files.map((file) => [`${file.node}:${file.path}`, file]));
  return [...metadataToCopy(sharedOptions), ...distinct.values()];
}

/** The local metadata files to copy, with the new name where it differs. */
export function metadataToCopy(sharedOptions: readonly GivenOption[]): FileToCopy[] {
  const metadata = metadataIn(sharedOptions);
  return stagedNames(metadata).map((name, at) => {
    const path = itemAt(metadata, at);
    return name === basename(path) ? { path } : { path, newName: name };
  });
}

function metadataIn(sharedOptions: readonly GivenOption[]): string[] {
  return sharedOptions.flatMap(({ flag, value = '' }) => (flag === '--metadata' ? value : []));
}

/** Assigns unique names to files that are copied into one directory. */
function stagedNames(paths: readonly string[]): string[] {
  // A pipe has no meaningful name.
  const names = paths.map((path) => (isPipePath(path) ? 'metadata.json' : basename(path)));
  return names.map((name, at) => (names.indexOf(name) === at ? name : `${at + 1}-${name}`));
}

/**
 * Builds the dry-run `repair` command for a copy's host.
 *
 * @param sharedOptions options common to all hosts, such as `--metadata`.
 */
export function remoteRepairCall(
  { node, root, segment, pieces, run }: RemoteRepair,
  sharedOptions: readonly GivenOption[],
): CommandCall {
  const placeOf = (piece: SegmentExport): string =>
    join(stagingDirectoryOf(root), fileOf(piece, run));
  const donors = pieces.map((piece) => ({ flag: '--donor', value: placeOf(piece) }));
  const ending = pieces.findLast(({ reason }) => reason === 'damaged_end');
  if (ending) donors.push({ flag: '--prefer', value: placeOf(ending) });
  const options = [
    ...remoteOptions(node, root, sharedOptions),
    { flag: '--segment', value: segment },
  ];
  return { name: 'repair', options: [...options, ...shardOptions(pieces), ...donors] };
}

/** The options for a writing command on a node's host, independent of the working directory. */
export function remoteOptions(
  node: string,
  root: string | null,
  sharedOptions: readonly GivenOption[],
): GivenOption[] {
  const metadata = stagedNames(metadataIn(sharedOptions)).map((name) => {
    return { flag: '--metadata', value: join(stagingDirectoryOf(root), name) };
  });
  return [
    { flag: '--node', value: nodeValue({ node, root: root ?? UNKNOWN_ROOT }) },
    ...metadata,
    ...sharedOptions.filter(({ flag }) => flag !== '--metadata'),
    { flag: '--quarantine', value: besideRoot(root, 'malachi-quarantine') },
  ];
}

/** Takes the shard from another copy. A host that lost an entire topic cannot determine it. */
export function shardOptions(
  copies: readonly { readonly directory: string | null }[],
): GivenOption[] {
  const shards = copies.flatMap(
    ({ directory }) => (directory === null ? null : shardOf(directory)) ?? [],
  );
  return optionsOf('--shard', shards.slice(0, 1).map(String));
}
