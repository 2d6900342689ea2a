import { basename, join } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import { shardOf } from '../../format/layout/names.js';
import {
  callWords,
  isPipePath,
  optionsOf,
  type CommandCall,
  type GivenOption,
} from '../common/command-call.js';
import type { Piece } from '../model/piece.js';

export type SegmentPiece = Piece & { readonly segment: string };

/** Pieces, and what names the files for them. */
export interface NamedPieces {
  readonly pieces: readonly SegmentPiece[];
  /** That no other answer has given: nothing is overwritten, and what was got out before may be another version. */
  readonly run: string;
}

/** A copy on another host, and the pieces that were made for it. */
export interface CopyToMend extends NamedPieces {
  readonly node: string;
  /** The node's log root, on its own host; `null` where that is not known. */
  readonly root: string | null;
  readonly segment: string;
}

export const UNKNOWN_ROOT = 'LOG_ROOT';
const PIECES = 'malachi-pieces';

/** A place on a node's host for what no node may read or delete: outside of its log root, wherever commands run. */
function besideRoot(root: string | null, name: string): string {
  return join(root ?? UNKNOWN_ROOT, '..', name);
}

/** The directory on a node's host for all that its commands name: pieces, and the metadata. */
export function piecesDirectory(root: string | null): string {
  return besideRoot(root, PIECES);
}

/** Whether a path leads to what was brought from another host. */
export function isCarried(path: string): boolean {
  return path.split('/').includes(PIECES);
}

/** A name that no node reads, and that tells what is in the file, and from whom: others may have other versions. */
function fileOf({ segment, firstOffset, lastOffset, from }: SegmentPiece, run: string): string {
  return `${segment}.${firstOffset}-${lastOffset}.${fileWord(from)}.${run}.log`;
}

/** A node's name as a part of a file's. */
export function fileWord(node: string): string {
  return node.replaceAll(/[^\w.@-]/g, '_');
}

function salvagedFile(piece: SegmentPiece, run: string): string {
  return join(piecesDirectory(piece.fromRoot), fileOf(piece, run));
}

/** The command lines that get pieces out of one node's copies, on its host: one for those that several nodes lack. */
export function salvagingWords({ pieces, run }: NamedPieces): string[][] {
  const byFile = new Map(pieces.map((piece) => [salvagedFile(piece, run), piece]));
  return [...byFile].map(([out, { directory, firstOffset, lastOffset }]) => {
    const options = [
      { flag: '--from-offset', value: firstOffset.toString() },
      { flag: '--to-offset', value: lastOffset.toString() },
      { flag: '--out', value: out },
    ];
    return callWords({ name: 'salvage', operands: [directory], options });
  });
}

/** What has to be in a node's `piecesDirectory` before its commands run: files of this host, and `NODE:PATH`. */
export function filesToCopy(
  { pieces, run }: NamedPieces,
  sharedOptions: readonly GivenOption[],
): string[] {
  const paths = pieces.map((piece) => `${piece.from}:${salvagedFile(piece, run)}`);
  return [...metadataToCopy(sharedOptions), ...new Set(paths)];
}

/** The files of this host among them. */
export function metadataToCopy(sharedOptions: readonly GivenOption[]): string[] {
  const metadata = metadataIn(sharedOptions);
  return namesThere(metadata).map((name, at) => {
    const path = itemAt(metadata, at);
    return name === basename(path) ? path : `${path} as ${name}`;
  });
}

function metadataIn(sharedOptions: readonly GivenOption[]): string[] {
  return sharedOptions.flatMap(({ flag, value = '' }) => (flag === '--metadata' ? value : []));
}

/** Names for files of several directories in one. */
function namesThere(paths: readonly string[]): string[] {
  // What a pipe gave has no name that says what it is.
  const names = paths.map((path) => (isPipePath(path) ? 'metadata.json' : basename(path)));
  return names.map((name, at) => (names.indexOf(name) === at ? name : `${at + 1}-${name}`));
}

/** Mends a copy on its own host, as a dry run. @param sharedOptions options beside its own, such as the metadata. */
export function mendingCall(
  { node, root, segment, pieces, run }: CopyToMend,
  sharedOptions: readonly GivenOption[],
): CommandCall {
  const placeOf = (piece: SegmentPiece): string => join(piecesDirectory(root), fileOf(piece, run));
  const donors = pieces.map((piece) => ({ flag: '--donor', value: placeOf(piece) }));
  const ending = pieces.findLast(({ reason }) => reason === 'damaged_end');
  if (ending) donors.push({ flag: '--prefer', value: placeOf(ending) });
  const options = [
    ...optionsThere(node, root, sharedOptions),
    { flag: '--segment', value: segment },
  ];
  return { name: 'repair', options: [...options, ...shardOptions(pieces), ...donors] };
}

/** What a command that changes a node's copies is given on the node's host, whatever directory it runs in. */
export function optionsThere(
  node: string,
  root: string | null,
  sharedOptions: readonly GivenOption[],
): GivenOption[] {
  const metadata = namesThere(metadataIn(sharedOptions)).map((name) => {
    return { flag: '--metadata', value: join(piecesDirectory(root), name) };
  });
  return [
    { flag: '--node', value: `${node}=${root ?? UNKNOWN_ROOT}` },
    ...metadata,
    ...sharedOptions.filter(({ flag }) => flag !== '--metadata'),
    { flag: '--quarantine', value: besideRoot(root, 'malachi-quarantine') },
  ];
}

/** A host that has lost a whole topic does not know its shard: other copies do. */
export function shardOptions(
  copies: readonly { readonly directory: string | null }[],
): GivenOption[] {
  const shards = copies.flatMap(
    ({ directory }) => (directory === null ? null : shardOf(directory)) ?? [],
  );
  return optionsOf('--shard', shards.slice(0, 1).map(String));
}
