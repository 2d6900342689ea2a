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
import type { FileChange } from '../changes/copy-change.js';
import type { Seal, SealDecision } from './seal-decision.js';

/**
 * A copy's files by name. Indexes, manifests and `SETTLED` include their contents, or `null` if the
 * file is too large to be valid.
 */
export type PresentNames = ReadonlyMap<
  string,
  CopyFileName & { readonly bytes?: Uint8Array | null }
>;

export interface ExpectedSidecars {
  readonly index: Uint8Array;
  /** `null` if the file should have no manifest: it had none, has no records, or has bytes after them. */
  readonly manifest: Uint8Array | null;
}

const EMPTY = new Uint8Array(0);

/**
 * Returns the file changes that implement a decision. Empty if the copy already matches it.
 *
 * @param sidecarsOf returns the expected sidecars for the file at index `at` with the given size.
 * @param plannedFiles the files that an interrupted settle was going to leave. Releases up to 0.6.0 sealed an
 *   empty file, and their backup can only be restored if the resumed change does so too.
 */
export function sealChanges(
  decision: SealDecision,
  seal: Seal,
  presentFiles: PresentNames,
  sidecarsOf: (at: number, sizeBytes: number) => ExpectedSidecars,
  plannedFiles: readonly string[] = [],
): FileChange[] {
  const changes: FileChange[] = [];
  const write = (name: string, bytes: Uint8Array): void => {
    const file = presentFiles.get(name);
    const isRight = file && (file.bytes === undefined || isSame(file.bytes, bytes));
    if (!isRight) changes.push({ kind: 'write', name, bytes });
  };

  const truncates = decision.outcome !== 'confirmed' && decision.outcome !== 'damaged';
  for (const { file, sizeBytes } of decision.keep) {
    // A batch re-encoded with fewer records can have the same size.
    if (
      sizeBytes === file.sizeBytes &&
      !(truncates && decision.fence && file.recordsBelowEnd < file.records)
    )
      continue;
    changes.push({ kind: 'cut', name: file.name, keepBytes: sizeBytes, sizeBytes });
  }
  for (const name of truncates && decision.fence ? namesPastEnd(decision, presentFiles) : []) {
    changes.push({ kind: 'remove', name });
  }
  if (!decision.fence) return changes;

  for (const [at, { file, sizeBytes }] of decision.keep.entries()) {
    const stem = fileStem(file.baseOffset);
    // A node refills a short copy in the file that is named after the copy's end. It must not be sealed.
    const isRefilled =
      decision.outcome === 'short' && sizeBytes === 0 && at === decision.keep.length - 1;
    if (isRefilled && !plannedFiles.includes(stem + SEALED_SUFFIX)) {
      for (const name of [SIDECAR_SUFFIX, SEALED_SUFFIX, MANIFEST_SUFFIX].map(
        (suffix) => stem + suffix,
      ))
        if (presentFiles.has(name)) changes.push({ kind: 'remove', name });
      continue;
    }
    const { index, manifest } = sidecarsOf(at, sizeBytes);
    write(stem + SIDECAR_SUFFIX, index);
    write(stem + SEALED_SUFFIX, EMPTY);
    const name = stem + MANIFEST_SUFFIX;
    if (manifest) write(name, manifest);
    else if (presentFiles.has(name)) changes.push({ kind: 'remove', name });
  }
  write(FENCE_MARKER, EMPTY);
  if (decision.outcome === 'confirmed') {
    // A marker written by the node is empty and has the same meaning.
    if (presentFiles.get(SETTLED_MARKER)?.bytes?.length === 0) return changes;
    write(SETTLED_MARKER, Buffer.from(renderSettled(settledMarker(decision, seal))));
  } else if (presentFiles.has(SETTLED_MARKER)) {
    changes.push({ kind: 'remove', name: SETTLED_MARKER });
  }
  return changes;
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
    records: seal.endOffset - seal.startOffset,
    byteSize: BigInt(decision.keptBytes),
  };
}

function isSame(a: Uint8Array | null, b: Uint8Array): boolean {
  return a !== null && Buffer.compare(a, b) === 0;
}
