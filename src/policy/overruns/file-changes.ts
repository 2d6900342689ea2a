/* Turns the decision about one copy into file changes. Every change by which a settle discards records is listed here. */
import { renderSettled, type SettledMarker } from '../../format/layout/markers.js';
import {
  FENCE_MARKER,
  MANIFEST_SUFFIX,
  SEALED_SUFFIX,
  SETTLED_MARKER,
  SIDECAR_SUFFIX,
  fileStem,
  type CopyFileName,
} from '../../format/layout/names.js';
import {
  manifestToLeave,
  parseManifest,
  type FileSummary,
} from '../../format/sidecar/file-manifest.js';
import type { FileChange } from '../changes/copy-change.js';
import { recordCount, type Seal } from '../../control-plane/seal.js';
import type { ScannedLogFile, SealDecision } from './seal-decision.js';

/** Indexes, manifests and `SETTLED` include their contents, or `null` if the file is too large to be valid. */
export type PresentName = CopyFileName & { readonly bytes?: Uint8Array | null };

/** A copy's files by name. */
export type PresentNames = ReadonlyMap<string, PresentName>;

export interface ExpectedSidecars {
  readonly index: Uint8Array;
  /** `null` if the file should have no manifest: it had none, has no records, or has bytes after them. */
  readonly summary: FileSummary | null;
}

const EMPTY = new Uint8Array(0);

/** Returns the expected sidecars for the log file at index `at`, if it has the given size. */
type SidecarsOf = (at: number, sizeBytes: number) => ExpectedSidecars;

/** The contents that a file must have; `null` if it must not exist. */
interface WantedFile {
  readonly name: string;
  readonly bytes: Uint8Array | null;
}

/**
 * Returns the file changes that implement a decision. Empty if the copy already matches it.
 *
 * @param plannedFiles the files that an interrupted settle was going to leave. Releases up to 0.6.0 sealed an
 *   empty file, and their backup can only be restored if the resumed change does so too.
 */
export function listFileChanges(
  decision: SealDecision,
  seal: Seal,
  presentFiles: PresentNames,
  sidecarsOf: SidecarsOf,
  plannedFiles: readonly string[] = [],
): FileChange[] {
  const { outcome, fence, keep } = decision;
  const changes: FileChange[] = [];

  // A confirmed copy keeps its rot until `--drop-rot`, and a damaged copy keeps all of its bytes for a repair.
  const keepsAllBytes = outcome === 'confirmed' || outcome === 'damaged';
  const removesOverrun = fence && !keepsAllBytes;

  // Truncate the log files that stay. A batch that is encoded again with fewer records can have the same size.
  for (const { file, sizeBytes } of keep) {
    const isResized = sizeBytes !== file.sizeBytes;
    const losesRecords = removesOverrun && file.recordsBelowEnd < file.records;
    if (isResized || losesRecords) {
      changes.push({ kind: 'cut', name: file.name, keepBytes: sizeBytes, sizeBytes });
    }
  }

  // Delete the log files after the sealed end, and their sidecars.
  if (removesOverrun) {
    for (const name of namesPastEnd(decision, presentFiles)) changes.push({ kind: 'remove', name });
  }

  // A copy that is not fenced may belong to another segment, so it gets no sidecars or markers either.
  if (!fence) return changes;

  const wantedFiles = [
    ...wantedSidecars(decision, seal, presentFiles, sidecarsOf, plannedFiles),
    ...wantedMarkers(decision, seal, presentFiles),
  ];
  for (const { name, bytes } of wantedFiles) {
    const present = presentFiles.get(name);
    if (bytes === null) {
      if (present) changes.push({ kind: 'remove', name });
    } else if (!hasContents(present, bytes)) {
      changes.push({ kind: 'write', name, bytes });
    }
  }

  return changes;
}

/** The index, the `.sealed` marker and the manifest of each log file that stays. */
function wantedSidecars(
  { outcome, keep }: SealDecision,
  seal: Seal,
  presentFiles: PresentNames,
  sidecarsOf: SidecarsOf,
  plannedFiles: readonly string[],
): WantedFile[] {
  const wanted: WantedFile[] = [];
  for (const [at, { file, sizeBytes }] of keep.entries()) {
    const stem = fileStem(file.baseOffset);

    // A node refills a short copy in the file that is named after the copy's end. It must not be sealed.
    const isRefilled = outcome === 'short' && sizeBytes === 0 && at === keep.length - 1;
    const isSealed = !isRefilled || plannedFiles.includes(stem + SEALED_SUFFIX);

    const { index = null, summary = null } = isSealed ? sidecarsOf(at, sizeBytes) : {};
    const onDisk = presentFiles.get(stem + MANIFEST_SUFFIX)?.bytes ?? null;
    // A new manifest would describe the damage as the file's contents, so the old one stays until a repair.
    // Only a file that the node refills must have none.
    const hasMisplacedRecords =
      outcome === 'damaged' && file.firstOutOfSequencePosition !== undefined;
    const isEvidence =
      !isRefilled && (hasMisplacedRecords || countsMissingRecords(onDisk, file, seal));
    const manifest = isEvidence ? onDisk : manifestToLeave(onDisk, summary);
    wanted.push(
      { name: stem + SIDECAR_SUFFIX, bytes: index },
      { name: stem + SEALED_SUFFIX, bytes: isSealed ? EMPTY : null },
      { name: stem + MANIFEST_SUFFIX, bytes: manifest },
    );
  }
  return wanted;
}

/**
 * Whether a manifest counts sealed records that its file lacks.
 * Example: a file of 10 records is truncated after the eighth. With a new manifest, it would verify as complete.
 */
function countsMissingRecords(
  onDisk: Uint8Array | null,
  file: ScannedLogFile,
  seal: Seal,
): boolean {
  const manifest = parseManifest(onDisk);
  const records = BigInt(file.records);
  return (
    manifest !== null && manifest.records > records && file.baseOffset + records < seal.endOffset
  );
}

/** The fence, which blocks appends, and `SETTLED`, which says that a confirmed copy keeps bytes after its seal. */
function wantedMarkers(
  decision: SealDecision,
  seal: Seal,
  presentFiles: PresentNames,
): WantedFile[] {
  const fence = { name: FENCE_MARKER, bytes: EMPTY };
  if (decision.outcome !== 'confirmed') return [fence, { name: SETTLED_MARKER, bytes: null }];

  // The marker that a node writes is empty, and has the same meaning.
  const isSettledByNode = presentFiles.get(SETTLED_MARKER)?.bytes?.length === 0;
  if (isSettledByNode) return [fence];

  const text = renderSettled(settledMarker(decision, seal));
  return [fence, { name: SETTLED_MARKER, bytes: Buffer.from(text) }];
}

/** The log files to remove, and all sidecars and markers without a retained log file. */
function namesPastEnd(decision: SealDecision, presentFiles: PresentNames): string[] {
  const keptOffsets = new Set<bigint | null>(decision.keep.map(({ file }) => file.baseOffset));
  const names: string[] = [];
  for (const [name, { baseOffset }] of presentFiles) {
    if (baseOffset !== null && !keptOffsets.has(baseOffset)) names.push(name);
  }
  return names;
}

function settledMarker(decision: SealDecision, seal: Seal): SettledMarker {
  return {
    endOffset: seal.endOffset,
    records: recordCount(seal),
    byteSize: BigInt(decision.keptBytes),
  };
}

function hasContents(file: PresentName | undefined, bytes: Uint8Array): boolean {
  if (file === undefined) return false;

  // The contents of an empty marker are not loaded. It only has to exist.
  if (file.bytes === undefined) return true;
  return file.bytes !== null && Buffer.compare(file.bytes, bytes) === 0;
}
