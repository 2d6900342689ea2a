import type { ByteSource } from '../format/scan/byte-source.js';
import type { SettledClaim, SettledMarker } from '../format/layout/markers.js';
import { readInventoryHead, readProblems, type InventoryProblem } from './inventory-head.js';
import type { CopyText } from './inventory-scan.js';
import { nodeAt, type JsonNode } from '../json/json-node.js';
import { decodeUtf8 } from '../json/document-text.js';
import { parseJsonText } from '../json/json-text.js';
import type { ListedSegment } from '../control-plane/listed-segment.js';
import type { Snapshot } from '../control-plane/snapshot.js';

/** Why a batch file fails a node's verification, and so counts as 0 bytes. */
export const FILE_FAULTS = ['torn', 'rot', 'bad_index', 'bad_manifest'] as const;

export type FileFault = (typeof FILE_FAULTS)[number];

/** Explains a `storedBytes` that is not the size of the files. */
export interface SizeDetails {
  /** The size of the log files on disk. Absent if it equals `storedBytes`. */
  readonly fileBytes?: bigint;
  /** The fault of the first batch file that counts as 0 bytes. */
  readonly fileFault?: FileFault;
}

/** What a node's size probe finds out about a copy. */
export interface MeasuredCopy extends SettledClaim, SizeDetails {
  /** The logical size: a file of records counts in full, and a batch file as its records with one frame each. */
  readonly storedBytes: bigint;
  /** The offset after the last intact batch file that had to be read for its size. Inventories omit it. */
  readonly verifiedEndOffset?: bigint;
  /** Whether it has a `SEALED` marker. */
  readonly fenced: boolean;
  /** The command that was interrupted while modifying this copy, if any. */
  readonly unfinished?: string;
  /** Only from an inventory with `--records`, for a sealed copy whose size differs from the sealed size. */
  readonly recordsEnd?: RecordsEnd;
}

/** These facts are defined in `COPY_FACTS`. They are `null` if the copy has no log file, or is unreadable. */
export interface RecordsEnd {
  readonly endOffset: bigint | null;
  readonly framesEndOffset: bigint | null;
  /** See `writtenBytesOf`. */
  readonly writtenBytes: bigint | null;
}

export interface InventoryContext {
  /** Its names and sizes are reused to save memory: there may be a million copies. */
  readonly snapshot: Pick<Snapshot, 'byName'>;
  readonly readRecordsEnd: (log: JsonNode) => RecordsEnd;
}

/** The copies in one node's log directory. */
export interface NodeCopies {
  readonly node: string;
  /** Keyed by directory name. The value is `null` if the copy exists but could not be measured. */
  readonly copies: ReadonlyMap<string, MeasuredCopy | null>;
  /** Whether every directory was listed. Only then is an unlisted copy known to be missing. */
  readonly complete: boolean;
  /** Set for an inventory or another host, if the log directory has neither a copy nor a format marker. */
  readonly looksUnmounted?: boolean;
  /** The segments of which this node is no replica, but has an overrun copy. Derived from the metadata, and never stored. */
  readonly strayOverruns?: ReadonlySet<string>;
}

export interface Inventory {
  /** Milliseconds since the Unix epoch. */
  readonly takenAt: bigint;
  /** Cluster name from the log directories; `null` if none records it. */
  readonly cluster: string | null;
  readonly nodes: readonly NodeCopies[];
  readonly problems: readonly InventoryProblem[];
}

/**
 * Reads the sizes of copies from the output of `malachi inventory`.
 *
 * @param name the document's name, for error messages.
 * @throws {InvalidInputError} naming the JSON pointer, what was expected and what was found.
 */
export function readInventory(
  name: string,
  source: ByteSource,
  context?: InventoryContext,
): Inventory {
  const copies: Map<string, MeasuredCopy | null>[] = [];
  const problems: InventoryProblem[] = [];
  const head = readInventoryHead(name, source, (text) => {
    const copy = parseCopy(name, text);
    const ofNode = (copies[text.node] ??= new Map());
    const segment = segmentOf(copy, ofNode);
    const entry = context?.snapshot.byName.get(segment);
    ofNode.set(entry?.name ?? segment, readMeasured(copy, entry, context));
    if (copy.has('errors')) problems.push(...readProblems(copy));
  });
  const nodes = head.nodes.map(({ node, complete, isEmpty }, number): NodeCopies => {
    const ofNode = copies[number] ?? new Map<string, MeasuredCopy | null>();
    // The sizes from an earlier release do not say whether the format marker is there.
    const looksUnmounted = isEmpty ?? (!head.rule && complete && ofNode.size === 0);
    return { node, copies: ofNode, complete, ...(looksUnmounted && { looksUnmounted }) };
  });
  const ofNodes = head.nodes.flatMap((node) => node.problems);
  const { takenAt, cluster } = head;
  return { takenAt, cluster, nodes, problems: [...ofNodes, ...problems] };
}

/** Parses one copy, with its JSON pointer in the inventory for error messages. */
export function parseCopy(
  name: string,
  { node, number, text }: Pick<CopyText, 'node' | 'number' | 'text'>,
): JsonNode {
  const value = parseJsonText(name, decodeUtf8(name, text));
  return nodeAt(value, name, ['nodes', node, 'copies', number]);
}

/** Returns a copy's segment name. @throws {InvalidInputError} if the node lists it twice. */
export function segmentOf(
  copy: JsonNode,
  others: Pick<ReadonlyMap<string, unknown>, 'has'>,
): string {
  const segment = copy.field('segment').text("a directory's name");
  if (others.has(segment)) throw copy.error('each copy once', `${JSON.stringify(segment)} again`);
  return segment;
}

function readMeasured(
  copy: JsonNode,
  entry: ListedSegment | undefined,
  context: InventoryContext | undefined,
): MeasuredCopy | null {
  const recordedBytes = entry?.state === 'sealed' ? entry.byteSize : null;
  return copy.field('stored_bytes').nullable((node) => {
    const storedBytes = node.u64('a whole number of 0 or more, or null');
    const mayExceed = recordedBytes !== null && storedBytes !== recordedBytes;
    const recordsEnd = mayExceed && copy.has('log') && context?.readRecordsEnd(copy.field('log'));
    const measures = {
      storedBytes: storedBytes === recordedBytes ? recordedBytes : storedBytes,
      ...(storedBytes !== recordedBytes && readSizeDetails(copy)),
      fenced: copy.field('fenced').boolean(),
      ...readSettledClaim(copy),
      ...(recordsEnd && { recordsEnd }),
    };
    if (!copy.has('unfinished')) return measures;
    return { ...measures, unfinished: copy.field('unfinished').text('a command') };
  });
}

function readSizeDetails(copy: JsonNode): SizeDetails {
  // A later release may add a fault. The copy is then only short.
  const fault = copy.has('file_fault') && copy.field('file_fault').text('a fault');
  const fileFault = FILE_FAULTS.find((known) => known === fault);
  return {
    ...(copy.has('file_bytes') && { fileBytes: copy.field('file_bytes').u64() }),
    ...(fileFault && { fileFault }),
  };
}

/** Reads the state of the `SETTLED` marker from a copy's inventory entry. */
export function readSettledClaim(copy: JsonNode): SettledClaim {
  const settled = copy.field('settled').nullable(readMarker);
  const isByNode = copy.has('settled_by_node') && copy.field('settled_by_node').boolean();
  return isByNode ? { settled, settledByNode: true } : { settled };
}

function readMarker(marker: JsonNode): SettledMarker {
  marker.object('a SETTLED marker object or null');
  return {
    endOffset: marker.field('end_offset').u64(),
    records: marker.field('records').u64(),
    byteSize: marker.field('byte_size').u64(),
  };
}
