/* A manifest of version 2 shows, without any metadata, that its segment was sealed with lost offsets. */
import { basename, join } from 'node:path';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import {
  declaresHoles,
  mayDeclareHoles,
  parseManifest,
} from '../../format/sidecar/file-manifest.js';
import {
  LOST_OFFSETS,
  lostOffsetsError,
  lostOffsetsText,
} from '../../policy/metadata/lost-offsets.js';
import type { Problem } from '../runtime/problem.js';
import type { PresentFile } from './copy-directory.js';

/** The finding of a command that cannot check such a segment. */
export function lostOffsetsProblem(segment: string, entry?: ListedSegment | null): Problem {
  return {
    path: segment,
    code: LOST_OFFSETS,
    message: lostOffsetsText(segment, entry),
    exitCode: 1,
  };
}

/**
 * Refuses a change to a copy with declared holes. Reads no manifest of an ordinary size.
 *
 * @throws RefusedError `ELOSTOFFSETS`; StorageError.
 */
export function requireNoDeclaredHoles(
  disk: Disk,
  directory: string,
  presentFiles: readonly PresentFile[],
): void {
  for (const { kind, name, sizeBytes } of presentFiles) {
    if (kind !== 'manifest' || !mayDeclareHoles(sizeBytes)) continue;
    const manifest = parseManifest(readSmallFile(disk, join(directory, name), sizeBytes));
    if (declaresHoles(manifest)) throw lostOffsetsError(basename(directory));
  }
}
