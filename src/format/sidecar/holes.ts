/*
 * Since 0.30, the server can seal a corrupt file as it is, and declare the unreadable offsets lost. The file's manifest
 * then has version 2, and lists each hole with the position at which the readable frames resume.
 */

/** Consecutive lost offsets of one log file. */
export interface DeclaredHole {
  /** The first lost offset. */
  readonly from: bigint;
  readonly count: bigint;
  /** An `upper_bound` counts skipped offsets, which need not have had records. */
  readonly bound: 'exact' | 'upper_bound';
  /** The position of the next readable frame, or the file's size if none follows. */
  readonly resume: number;
}

/** A hole that a scan has reached. */
export interface CrossedHole extends DeclaredHole {
  /** The end of the last readable frame before the hole. */
  readonly position: number;
}

/** The part of a manifest that only version 2 has. */
export interface HoleDeclaration {
  /** The name of the segment's directory. */
  readonly segment: string;
  readonly baseOffset: bigint;
  readonly holes: readonly DeclaredHole[];
}

/** What a declaration must match. */
export interface DeclaringFile {
  /** The name of the file's directory. */
  readonly segment: string;
  readonly baseOffset: bigint;
  readonly fileBytes: number;
}

export const NO_HOLES: readonly never[] = Object.freeze([]);

/** The total size of the holes, in bytes. */
export function bytesInHoles(holes: readonly CrossedHole[]): number {
  return holes.reduce((bytes, { position, resume }) => bytes + resume - position, 0);
}

/**
 * Returns the holes that the manifest of a sealed file declares. Like the server, accepts all of them or none.
 *
 * Example: a manifest that was copied from another segment declares nothing, so it cannot hide corruption there.
 */
export function validHoles(
  manifest: { readonly storedBytes: number; readonly declaration?: HoleDeclaration } | null,
  { segment, baseOffset, fileBytes }: DeclaringFile,
): readonly DeclaredHole[] {
  const declaration = manifest?.declaration;
  if (!declaration || manifest.storedBytes !== fileBytes) return NO_HOLES;
  if (declaration.segment !== segment || declaration.baseOffset !== baseOffset) return NO_HOLES;

  let lowestFrom = baseOffset;
  let lastResume = 0;
  for (const { from, count, resume } of declaration.holes) {
    if (from < lowestFrom || count === 0n) return NO_HOLES;
    if (resume <= lastResume || resume > fileBytes) return NO_HOLES;

    // Two holes never touch: at least one readable offset separates them.
    lowestFrom = from + count + 1n;
    lastResume = resume;
  }
  return declaration.holes;
}
