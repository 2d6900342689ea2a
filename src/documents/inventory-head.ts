import { InvalidInputError } from '../errors.js';
import { readBytes, type ByteSource } from '../format/scan/byte-source.js';
import { isNodeName } from '../control-plane/copy-key.js';
import { InventoryScan, type CopyText } from './inventory-scan.js';
import { parseJson, type JsonNode } from '../json/json-node.js';
import { MAX_DOCUMENT_BYTES, decodeUtf8, textSource } from '../json/document-text.js';
import { OPEN_BRACE } from '../json/json-bytes.js';

/** An inventory with only the sizes of copies. */
const SIZES_SCHEMA = 'malachi.inventory/1';
/** An inventory that also describes the records in each copy. */
export const RECORDS_SCHEMA = 'malachi.inventory/2';

/** A read error that occurred while the inventory was taken. */
export interface InventoryProblem {
  readonly path: string;
  readonly code: string;
  readonly message: string;
  readonly exitCode: 1 | 2 | 3 | 4;
}

/** Digest parameters. Inventories are comparable only if they used the same parameters. */
interface RecordsRule {
  readonly algorithm: string;
  readonly rangeRecords: bigint;
  readonly rangeBytes: bigint;
  /** Offset ranges around which records are digested individually. */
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
  /** The log directory contained no Malachi files. `null` if the inventory does not say. */
  readonly isEmpty: boolean | null;
  readonly problems: readonly InventoryProblem[];
}

/** An inventory without its list of copies. */
export interface InventoryHead {
  readonly name: string;
  /** Milliseconds since the Unix epoch. */
  readonly takenAt: bigint;
  /** Cluster name from the log directories; `null` if none records it. */
  readonly cluster: string | null;
  /** Host on which the inventory was taken, if recorded. */
  readonly host: string | null;
  /** `null` for a sizes-only inventory. */
  readonly rule: RecordsRule | null;
  readonly nodes: readonly InventoryNode[];
}

const PIECE_BYTES = 1024 * 1024;
const MAX_REPARSE_BYTES = 16 * PIECE_BYTES;

/**
 * Reads an inventory in one pass, in bounded memory.
 * @param onCopy called for each copy, before the document's checksum has been verified. Positions
 *   refer to the UTF-8 text.
 * @throws {InvalidInputError} if the file is not an inventory, or was truncated or modified.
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
      // Defer the error: a problem with the document as a whole is the more likely root cause.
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
    if (source.size - at > MAX_REPARSE_BYTES) requirePlausible(name, scan, part);
  }
  if (!scan.isComplete && source.size > 0) throw corruptInventoryError(name, 'a truncated file');
  if (scan.documents > 1) {
    throw new InvalidInputError(
      `${name}: expected one inventory in a file, found ${scan.documents}: save each to a separate file and repeat --inventory`,
    );
  }
  const root = readRest(name, source, scan.rest).object('an inventory, an object');
  const schema = root.field('schema');
  const hasRecords = schema.value === RECORDS_SCHEMA;
  if (!hasRecords && schema.value !== SIZES_SCHEMA) {
    throw schema.error(`"${SIZES_SCHEMA}" or "${RECORDS_SCHEMA}"`);
  }
  if (hasRecords && root.field('sha256').value !== scan.digestBeforeLastKey) {
    throw corruptInventoryError(name, 'a checksum mismatch');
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

/** `rest` has no line breaks, so on a syntax error reparse the original to get the line number. */
function readRest(name: string, source: ByteSource, rest: Uint8Array): JsonNode {
  try {
    return parseJson(name, decodeUtf8(name, rest));
  } catch (error) {
    if (source.size <= MAX_REPARSE_BYTES) {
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

function corruptInventoryError(name: string, problem: string): InvalidInputError {
  return new InvalidInputError(
    `${name}: expected an unmodified inventory, found ${problem}: copy it again, byte for byte (do not reorder its keys)`,
  );
}

function readRule(root: JsonNode): RecordsRule {
  return {
    algorithm: root.field('algorithm').text('the name of a digest'),
    rangeRecords: root.field('range_records').u64(),
    rangeBytes: root.field('range_bytes').u64(),
    ...(root.has('exact') && {
      exact: [...root.field('exact').elements('an array of offsets')].map((range) => ({
        segment: range.object('offsets, an object').field('segment').text("a segment's name"),
        first: range.field('first').u64(),
        last: range.field('last').u64(),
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
  for (const other of others) other.object('an object describing a copy');
  const root = element.field('root').value;
  const problems = readProblems(element);
  return {
    node,
    root: typeof root === 'string' ? root : null,
    complete,
    isEmpty: element.has('empty') ? element.field('empty').value === true : null,
    problems,
  };
}

/** Reads the `errors` array of a node or copy. */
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
