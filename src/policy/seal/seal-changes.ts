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
 * What stands in the copy, by name; of sidecars, manifests and `SETTLED` the bytes too, `null` if they are more than can be
 * right.
 */
export type PresentNames = ReadonlyMap<
  string,
  CopyFileName & { readonly bytes?: Uint8Array | null }
>;

export interface DueSidecars {
  readonly index: Uint8Array;
  /** `null` if the file had none, or holds more than its records: then it is to have none. */
  readonly manifest: Uint8Array | null;
}

const EMPTY = new Uint8Array(0);

/**
 * The changes that carry out a decision; none where the copy already is as it should be.
 *
 * @param sidecarsOf what the file with this number is due once it has this size.
 */
export function sealChanges(
  decision: SealDecision,
  seal: Seal,
  presentFiles: PresentNames,
  sidecarsOf: (at: number, sizeBytes: number) => DueSidecars,
): FileChange[] {
  const changes: FileChange[] = [];
  const write = (name: string, bytes: Uint8Array): void => {
    const file = presentFiles.get(name);
    const isRight = file && (file.bytes === undefined || isSame(file.bytes, bytes));
    if (!isRight) changes.push({ kind: 'write', name, bytes });
  };

  const isCut = decision.outcome !== 'confirmed' && decision.outcome !== 'damaged';
  for (const { file, sizeBytes } of decision.keep) {
    // A batch that is made anew of fewer records can take as many bytes.
    if (
      sizeBytes === file.sizeBytes &&
      !(isCut && decision.fence && file.recordsBelowEnd < file.records)
    )
      continue;
    changes.push({ kind: 'cut', name: file.name, keepBytes: sizeBytes, sizeBytes });
  }
  for (const name of isCut && decision.fence ? namesPastEnd(decision, presentFiles) : []) {
    changes.push({ kind: 'remove', name });
  }
  if (!decision.fence) return changes;

  for (const [at, { file, sizeBytes }] of decision.keep.entries()) {
    const stem = fileStem(file.baseOffset);
    const { index, manifest } = sidecarsOf(at, sizeBytes);
    write(stem + SIDECAR_SUFFIX, index);
    write(stem + SEALED_SUFFIX, EMPTY);
    const name = stem + MANIFEST_SUFFIX;
    if (manifest) write(name, manifest);
    else if (presentFiles.has(name)) changes.push({ kind: 'remove', name });
  }
  write(FENCE_MARKER, EMPTY);
  if (decision.outcome === 'confirmed') {
    // A node's own is empty, and says the same.
    if (presentFiles.get(SETTLED_MARKER)?.bytes?.length === 0) return changes;
    write(SETTLED_MARKER, Buffer.from(renderSettled(settledMarker(decision, seal))));
  } else if (presentFiles.has(SETTLED_MARKER)) {
    changes.push({ kind: 'remove', name: SETTLED_MARKER });
  }
  return changes;
}

/** The files that go, and sidecars and markers that no file that stays has. */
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
