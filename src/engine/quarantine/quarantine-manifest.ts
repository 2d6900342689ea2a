import { basename, dirname, join, resolve } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import { parseJson, type JsonNode } from '../../control-plane/json-node.js';
import type { Disk } from '../../disk/disk.js';
import { isThere } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { logRootOfCopy } from '../copies/log-root.js';
import type { Digested } from './file-pieces.js';
import { isEntryName } from './quarantine-name.js';
import { InvalidInputError, unlessMissing } from '../../errors.js';
import { parseCopyFileName, copyFileOf } from '../../format/layout/names.js';
import type { Hole } from '../../format/scan/tolerant-source.js';

export const MANIFEST_NAME = 'manifest.json';
const MANIFEST_SCHEMA = 'malachi.quarantine/1';
const MANIFEST_LIMIT_BYTES = 64 * 1024 * 1024;

/** Bytes that were kept in a file of the entry. */
export interface KeptPiece extends Digested {
  /** Its name in the entry. */
  readonly file: string;
  /** Bad sectors of the original file. The piece has filler in their place. */
  readonly holes?: readonly Hole[];
}

/** A file of the copy as it was. */
export interface FileBefore {
  readonly bytes: number;
  /** Its first bytes that the change leaves in place. */
  readonly leftBytes: number;
  /** What followed them; `null` if that was nothing, or zeros alone. */
  readonly piece: KeptPiece | null;
  /** Zeros that followed, up to its end: recorded, not copied. */
  readonly blankBytes: number;
}

/** One file of the copy, before and after the change; `null` where it was, or is, not there. */
export interface ManifestFile {
  readonly name: string;
  readonly before: FileBefore | null;
  readonly after: Digested | null;
}

/** Whether the change left a file alone, so that nothing was kept of it. */
export function isUntouched({ before, after }: ManifestFile): boolean {
  return before?.leftBytes === before?.bytes && before?.bytes === after?.bytes;
}

/** How the log files among these were. */
export function logsBefore(files: readonly ManifestFile[]): FileBefore[] {
  return files.flatMap(({ name, before }) =>
    before && copyFileOf(name).kind === 'log' ? before : [],
  );
}

/** What a quarantine entry says of itself. */
export interface Manifest {
  /** The command that made it. */
  readonly operation: string;
  /** UTC, as ISO 8601. */
  readonly createdAt: string;
  readonly node: string | null;
  readonly segment: string;
  readonly logRoot: string;
  /** The copy's directory, links resolved. */
  readonly directory: string;
  /** The copy's bytes, its log files one after the other, of which these were cut. */
  readonly fromByte: number;
  readonly toByte: number;
  /** The copy's directory was not there before. */
  readonly directoryMade: boolean;
  /** Every file of the log that was there before or is there after. */
  readonly files: readonly ManifestFile[];
}

/** Whether the copy had no file before the change. */
export function wasEmpty({ files }: Manifest): boolean {
  return files.every(({ before }) => before === null);
}

export function renderManifest(manifest: Manifest): string {
  const { files, ...head } = manifest;
  const document = {
    schema: MANIFEST_SCHEMA,
    operation: head.operation,
    created_at: head.createdAt,
    node: head.node,
    segment: head.segment,
    log_root: head.logRoot,
    directory: head.directory,
    from_byte: head.fromByte,
    to_byte: head.toByte,
    ...(head.directoryMade && { directory_made: true }),
    files: files.map(({ name, before, after }) => ({
      name,
      before: before && {
        bytes: before.bytes,
        left_bytes: before.leftBytes,
        piece: before.piece,
        blank_bytes: before.blankBytes,
      },
      after,
    })),
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}

/**
 * Reads the manifest of an entry.
 *
 * @throws InvalidInputError if there is none, or it is not one that this toolkit wrote.
 */
export function readManifest(disk: Disk, entry: string): Manifest {
  const path = join(entry, MANIFEST_NAME);
  const bytes = unlessMissing(() => readSmallFile(disk, path, MANIFEST_LIMIT_BYTES));
  if (!bytes) throw noManifest(disk, entry);
  return parseManifest(path, bytes.toString('utf8'));
}

function noManifest(disk: Disk, entry: string): InvalidInputError {
  const expectation = `${entry}: expected a quarantine entry, a directory with a ${MANIFEST_NAME}`;
  if (!isThere(disk, entry))
    return new InvalidInputError(`${expectation}, found nothing`, 'ENOENT');
  if (isEntryName(basename(resolve(entry)))) {
    const reason =
      'a run was killed before its cut, or the manifest was lost since. Keep it until the copy is known to be whole: ' +
      'repair takes the records in it with --donor';
    return new InvalidInputError(
      `${entry}: an entry without a ${MANIFEST_NAME}: ${reason}`,
      'EUNKEPT',
    );
  }
  return new InvalidInputError(`${expectation}, found none in it`, 'ENOENT');
}

/** The entries that a path stands for: itself, or all that a quarantine holds. */
export function entriesAt(disk: Disk, path: string): string[] {
  const isEntry = (at: string): boolean =>
    isEntryName(basename(resolve(at))) || isThere(disk, join(at, MANIFEST_NAME));
  if (isEntry(path) || !isThere(disk, path) || disk.stat(path).kind !== 'directory') return [path];
  const names = disk.readDirectory(path).filter(({ utf8 }) => utf8);
  const entries = names.map(({ name }) => join(path, name)).filter(isEntry);
  return entries.length > 0 ? entries : [path];
}

function parseManifest(path: string, text: string): Manifest {
  const root = parseJson(path, text).object('a manifest, an object');
  const schema = root.field('schema');
  if (schema.value !== MANIFEST_SCHEMA) throw schema.error(`"${MANIFEST_SCHEMA}"`);
  const manifest = {
    operation: root.field('operation').text('the name of a command'),
    createdAt: root.field('created_at').text('a time'),
    node: root.field('node').nullable((node) => node.text('the name of a node')),
    segment: root.field('segment').text("a segment's name"),
    logRoot: root.field('log_root').text('a path'),
    directory: root.field('directory').text('a path'),
    fromByte: size(root.field('from_byte')),
    toByte: size(root.field('to_byte')),
    directoryMade: root.field('directory_made').value === true,
    files: [...root.field('files').elements('an array of files')].map(parseFile),
  };
  requirePlace(root, manifest);
  requireFilesOnce(root, manifest);
  if (manifest.directoryMade && !wasEmpty(manifest)) {
    throw root.field('directory_made').error('false beside files that were there before');
  }
  return manifest;
}

/** The paths agree with each other and with the segment's name: nobody is led to another place by one of them. */
function requirePlace(root: JsonNode, { segment, logRoot, directory }: Manifest): void {
  if (segment === '' || resolve(directory) !== directory || basename(directory) !== segment) {
    throw root.field('directory').error(`the absolute path of a directory named ${segment}`);
  }
  if (logRoot !== dirname(directory) && logRoot !== logRootOfCopy(directory)) {
    throw root.field('log_root').error(`the log root that ${directory} lies in`);
  }
}

function requireFilesOnce(root: JsonNode, { files, toByte, fromByte }: Manifest): void {
  if (new Set(files.map(({ name }) => name)).size < files.length) {
    throw root.field('files').error('each file once');
  }
  const logBytes = sumOf(logsBefore(files), ({ bytes }) => bytes);
  if (toByte !== logBytes) throw root.field('to_byte').error(`the log files' ${logBytes} bytes`);
  if (fromByte > toByte) throw root.field('from_byte').error(`at most ${toByte}`);
}

function parseFile(file: JsonNode): ManifestFile {
  const nameNode = file.object('a file, an object').field('name');
  const name = nameNode.text('a name');
  const kind = parseCopyFileName(name)?.kind;
  if (!kind) throw nameNode.error('the name of a file of a log');
  const before = file.field('before').nullable((node) => parseBefore(node, name));
  const after = file.field('after').nullable((node) => ({
    bytes: size(node.field('bytes')),
    sha256: node.field('sha256').text('a checksum'),
  }));
  if (!before && !after) throw file.error('a file that was there before or is there after');
  if (!before || before.leftBytes === 0) return { name, before, after };
  const { leftBytes } = before;
  if (!after || leftBytes > after.bytes) {
    throw file.field('after').error(`a file with the ${leftBytes} bytes that were left in place`);
  }
  if (kind !== 'log' && leftBytes !== before.bytes) {
    throw file.field('before').error('all of the file or nothing of it left in place');
  }
  return { name, before, after };
}

/** A size is the sum of what the entry says of its parts, and a piece is named by where it belongs. */
function parseBefore(node: JsonNode, name: string): FileBefore {
  const leftBytes = size(node.field('left_bytes'));
  const piece = node.field('piece').nullable((value) => parsePiece(value, name, leftBytes));
  const blankBytes = size(node.field('blank_bytes'));
  const bytes = size(node.field('bytes'));
  const keptEnd = piece ? leftBytes + piece.bytes : leftBytes;
  const sum = keptEnd + blankBytes;
  if (bytes !== sum) throw node.field('bytes').error(`the ${sum} bytes of its parts`);
  return { bytes, leftBytes, piece, blankBytes };
}

function parsePiece(piece: JsonNode, name: string, leftBytes: number): KeptPiece {
  const file = piece.field('file');
  const bytes = size(piece.field('bytes'));
  const expectation = pieceName(name, leftBytes, leftBytes + bytes);
  if (file.text('a name') !== expectation) throw file.error(`the name ${expectation}`);
  return {
    file: expectation,
    bytes,
    sha256: piece.field('sha256').text('a checksum'),
    ...(piece.has('holes') && { holes: parseHoles(piece.field('holes')) }),
  };
}

function parseHoles(holes: JsonNode): Hole[] {
  return [...holes.elements('an array of byte ranges')].map((hole) => ({
    position: size(hole.field('position')),
    bytes: size(hole.field('bytes')),
  }));
}

/** Name of the entry's file with these bytes of a file. */
export function pieceName(name: string, fromByte: number, toByte: number): string {
  return `${name}.${fromByte}-${toByte}`;
}

function size(node: JsonNode): number {
  const bytes = Number(node.u64('a number of bytes'));
  if (!Number.isSafeInteger(bytes)) throw node.error('a number of bytes');
  return bytes;
}

/** An entry and what it says of itself. */
export interface FoundEntry {
  readonly entry: string;
  readonly manifest: Manifest;
}

/** The order in which several entries of one copy can be put back. */
export function latestFirst(a: FoundEntry, b: FoundEntry): number {
  const [first, second] = [a.manifest.createdAt, b.manifest.createdAt];
  if (first !== second) return first < second ? 1 : -1;
  return a.entry < b.entry ? 1 : a.entry > b.entry ? -1 : 0;
}
