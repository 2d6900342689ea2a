import { InvalidInputError } from '../errors.js';
import { readBytes, type ByteSource } from '../format/scan/byte-source.js';
import { isNodeName } from './copy-key.js';
import { InventoryScan, type CopyText } from './inventory-scan.js';
import { parseJson, type JsonNode } from './json-node.js';
import { MAX_DOCUMENT_BYTES, decodeUtf8, textSource } from './document-text.js';
import { OPEN_BRACE } from './json-bytes.js';

/** Of copies by their sizes. */
export const SIZES_SCHEMA = 'malachi.inventory/1';
/** Of copies by what their files hold, too. */
export const RECORDS_SCHEMA = 'malachi.inventory/2';

/** Something that could not be read while the inventory was taken. */
export interface InventoryProblem {
  readonly path: string;
  readonly code: string;
  readonly message: string;
  /** The exit code that it leads to. */
  readonly exitCode: 1 | 2 | 3 | 4;
}

/** How the records of an inventory were digested: only what was done in one way can be compared. */
export interface RecordsRule {
  readonly algorithm: string;
  readonly rangeRecords: bigint;
  readonly rangeBytes: bigint;
  /** Offsets around which each record has a digest of its own. */
  readonly exact?: readonly {
    readonly segment: string;
    readonly first: bigint;
    readonly last: bigint;
  }[];
}

export interface InventoryNode {
  readonly node: string;
  readonly root: string | null;
  readonly complete: boolean;
  /** Its log root had nothing in it that a node writes. Earlier builds do not tell. */
  readonly isEmpty: boolean;
  readonly problems: readonly InventoryProblem[];
}

/** All of an inventory but its copies. */
export interface InventoryHead {
  readonly name: string;
  /** Milliseconds since the Unix epoch. */
  readonly takenAt: bigint;
  /** Its name, as the log roots have it; `null` if none told it. */
  readonly cluster: string | null;
  /** Where it was taken; `null` if it does not tell. */
  readonly host: string | null;
  /** `null` if no records were read for it. */
  readonly rule: RecordsRule | null;
  readonly nodes: readonly InventoryNode[];
}

const PIECE_BYTES = 1024 * 1024;
const MOST_SHOWN_BYTES = 16 * PIECE_BYTES;

/**
 * Reads an inventory's file once, in memory that does not grow with it.
 *
 * @param onCopy hears of each copy, before it is known whether the document is what it was. Places are those in its text.
 * @throws {InvalidInputError} for another document, and for one that was cut short or changed on its way.
 */
export function readInventoryHead(
  name: string,
  file: ByteSource,
  onCopy: (copy: CopyText) => void,
): InventoryHead {
  const source = textSource(name, file);
  let refusal: InvalidInputError | null = null;
  const scan = new InventoryScan((copy) => {
    if (refusal) return;
    try {
      onCopy(copy);
    } catch (error) {
      // What is wrong with the whole document explains what is wrong with a copy.
      if (!(error instanceof InvalidInputError)) throw error;
      refusal = error;
    }
  });
  const piece = Buffer.allocUnsafe(Math.min(PIECE_BYTES, source.size));
  for (let at = 0; at < source.size; at += piece.length) {
    const part = piece.subarray(0, Math.min(piece.length, source.size - at));
    source.readInto(part, at);
    scan.push(part);
    // Near the end, reading on is cheap and gives a more precise error.
    if (source.size - at > MOST_SHOWN_BYTES) requirePlausible(name, scan, part);
  }
  if (!scan.isWhole && source.size > 0) throw damaged(name, 'it ends too early');
  if (scan.documents > 1) {
    throw new InvalidInputError(
      `${name}: expected one inventory in a file, found ${scan.documents}: give each a file and an --inventory of its own`,
    );
  }
  const root = readRest(name, source, scan.rest).object('an inventory, an object');
  const schema = root.field('schema');
  const hasRecords = schema.value === RECORDS_SCHEMA;
  if (!hasRecords && schema.value !== SIZES_SCHEMA) {
    throw schema.error(`"${SIZES_SCHEMA}" or "${RECORDS_SCHEMA}"`);
  }
  if (hasRecords && root.field('sha256').value !== scan.digestBeforeLastKey) {
    throw damaged(name, 'its digest is not that of what it says');
  }
  const nodes: InventoryNode[] = [];
  for (const element of root.field('nodes').elements('an array of nodes')) {
    const node = readNode(element);
    if (nodes.some((other) => other.node === node.node)) {
      throw element.field('node').error('each node once', `${JSON.stringify(node.node)} again`);
    }
    nodes.push(node);
  }
  if (refusal) throw refusal as InvalidInputError;
  const takenAt = root.field('taken_at').u64();
  const cluster = root.has('cluster')
    ? root.field('cluster').nullable((field) => field.text('the name of a cluster'))
    : null;
  const { value: hostName } = root.field('host');
  const host = typeof hostName === 'string' ? hostName : null;
  return { name, takenAt, cluster, host, rule: hasRecords ? readRule(root) : null, nodes };
}

/** What was kept of the text has no lines: if it is no JSON, the text tells where. */
function readRest(name: string, source: ByteSource, rest: Uint8Array): JsonNode {
  try {
    return parseJson(name, decodeUtf8(name, rest));
  } catch (error) {
    if (source.size <= MOST_SHOWN_BYTES) {
      parseJson(name, decodeUtf8(name, readBytes(source, 0, source.size)));
    }
    throw error;
  }
}

/** Refuses a large file as soon as it cannot be an inventory. */
function requirePlausible(name: string, scan: InventoryScan, latest: Buffer): void {
  const refusal = (content: string) =>
    new InvalidInputError(
      `${name}: expected one uncompressed inventory, found ${content}: check the path`,
    );
  const [first = OPEN_BRACE] = scan.rest;
  if (first !== OPEN_BRACE || latest.includes(0)) throw refusal('data that is not a JSON object');
  if (scan.documents > 1) throw refusal('several JSON documents');
  if (scan.heldBytes > MAX_DOCUMENT_BYTES)
    throw refusal(`an entry of more than ${MAX_DOCUMENT_BYTES} bytes`);
}

function damaged(name: string, how: string): InvalidInputError {
  return new InvalidInputError(
    `${name}: expected an inventory as it was written, but ${how}: copy it again, byte for byte (sorting its keys changes it, too)`,
  );
}

function readRule(root: JsonNode): RecordsRule {
  return {
    algorithm: root.field('algorithm').text('the name of a digest'),
    rangeRecords: root.field('range_records').u64(),
    rangeBytes: root.field('range_bytes').u64(),
    ...(root.has('exact') && {
      exact: [...root.field('exact').elements('an array of offsets')].map((stretch) => ({
        segment: stretch.object('offsets, an object').field('segment').text("a segment's name"),
        first: stretch.field('first').u64(),
        last: stretch.field('last').u64(),
      })),
    }),
  };
}

function readNode(element: JsonNode): InventoryNode {
  const nameNode = element.object('a node, an object').field('node');
  const expectation = 'the name of a node, without a slash';
  const node = nameNode.text(expectation);
  if (!isNodeName(node)) throw nameNode.error(expectation);
  const complete = element.field('complete').boolean();
  const others = element.field('copies').elements('an array of copies');
  for (const other of others) other.object('a copy, an object');
  const root = element.field('root').value;
  const problems = readProblems(element);
  return {
    node,
    root: typeof root === 'string' ? root : null,
    complete,
    isEmpty: element.field('empty').value === true,
    problems,
  };
}

/** The errors of a node, or of one copy. */
export function readProblems(holder: JsonNode): InventoryProblem[] {
  return [...holder.field('errors').elements('an array of errors')].map((problem) => {
    problem.object('an error, an object');
    const { value: exitCode } = problem.field('exit_code');
    return {
      path: problem.field('path').text('a path'),
      code: problem.field('code').text("an error's code"),
      message: problem.field('message').text('a message'),
      exitCode: exitCode === 1 || exitCode === 2 || exitCode === 4 ? exitCode : 3,
    };
  });
}
