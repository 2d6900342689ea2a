import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { RESTORING_MARKER } from '../../format/layout/names.js';
import type { SegmentDiagnosis } from '../../policy/assess/diagnose-segment.js';
import type { InterruptedRestore, StepInputs } from '../../policy/runbook/step-inputs.js';
import { copiesWhere } from '../../policy/runbook/step.js';
import { entryInMarker } from '../../engine/commit/intent-markers.js';
import { toProblem } from '../../engine/runtime/problem.js';

/** Looks up the quarantine entry of each interrupted restore. */
export function interruptedRestores(
  disk: Disk,
  segments: readonly SegmentDiagnosis[],
): StepInputs['restoring'] {
  return new Map(
    copiesWhere(segments, ({ unfinished }) => unfinished === 'restore').flatMap(({ copy }) => {
      const restore = copy.directory !== null && readInterruptedRestore(disk, copy.directory);
      return restore ? [[copy, restore]] : [];
    }),
  );
}

function readInterruptedRestore(disk: Disk, directory: string): InterruptedRestore | null {
  const markerPath = join(directory, RESTORING_MARKER);
  try {
    const entry = entryInMarker(disk, directory, 'restore');
    if (entry === null) return null;
    return pathExists(disk, entry)
      ? { kind: 'there', entry }
      : { kind: 'gone', entry, note: markerPath };
  } catch (error) {
    return { kind: 'unreadable', reason: toProblem(markerPath, error).message };
  }
}
