import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { unlessMissing } from '../../errors.js';
import { isValidClusterMarker } from '../../format/layout/markers.js';
import { CLUSTER_MARKER, INCARNATION_MARKER } from '../../format/layout/names.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import { interruptedPlanOn } from './plan-traces.js';

export const MARKER_LIMIT_BYTES = 65536;
/** The code of a problem that prevents a node from starting. */
export const NO_START = 'ENOSTART';

const IDENTITY_MARKERS = [
  {
    name: CLUSTER_MARKER,
    isValid: isValidClusterMarker,
    expected: 'exactly cluster=<name> and one newline, without a carriage return or padding',
    advice: 'Move the file out of the log directory: the node writes it again when it starts',
  },
  {
    name: INCARNATION_MARKER,
    isValid: (text: string) => /^\s*\+?\d+\s*$/.test(text),
    expected: 'one non-negative integer',
    advice: 'Move the file out of the log directory. Do not copy it from another node',
  },
];

export function bootProblem(path: string, expected: string, advice: string): Problem {
  const message = `${path}: expected ${expected}. The node will not start. ${advice}`;
  return { path, code: NO_START, message, exitCode: 1 };
}

/** Checks the cluster and incarnation markers as a booting node does, and looks for an interrupted plan. */
export function checkRootMarkers(disk: Disk, root: string): Problem[] {
  const interrupted = interruptedPlanOn(disk, { root });
  const problems: Problem[] = interrupted ? [interrupted] : [];
  for (const { name, isValid, expected, advice } of IDENTITY_MARKERS) {
    const path = join(root, name);
    const bytes = orProblem(path, problems, () =>
      unlessMissing(() => readSmallFile(disk, path, MARKER_LIMIT_BYTES)),
    );
    if (bytes && !isValid(bytes.toString('latin1')))
      problems.push(bootProblem(path, expected, advice));
  }
  return problems;
}
