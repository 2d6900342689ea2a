import { dirname, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { replaceFile } from '../../disk/durable.js';
import type { Rules } from '../../format/frame-format.js';
import { BATCH_ROOT, raisedFormat } from '../../format/layout/markers.js';
import { FORMAT_MARKER, parseCopyFileName, parseSegmentName } from '../../format/layout/names.js';
import { orProblem } from '../runtime/problem.js';
import { logRootOfCopy, readFormat } from './log-root.js';

/*
 * What a log root gives away of the release of its node.
 */

/** So many copies beside a file's own are looked into for a manifest. */
const MOST_NEIGHBOURS = 64;

/** Whether batches may stand in a log root: a node says so in its marker before it writes the first. */
export function takesBatches(disk: Disk, root: string, marker = readFormat(disk, root)): boolean {
  if (!marker) return false;
  const { verdict } = marker;
  return (
    verdict.kind === 'too_new' || (verdict.kind === 'known' && verdict.format >= BATCH_ROOT.format)
  );
}

/** Does as a node does before its first batch. Durable when it returns. */
export function allowBatches(disk: Disk, root: string): void {
  const marker = readFormat(disk, root);
  if (takesBatches(disk, root, marker)) return;
  replaceFile(disk, join(root, FORMAT_MARKER), Buffer.from(raisedFormat(marker?.text)));
}

/** The newest rules that the log root of a copy gives away, by its format or by a manifest. */
export function rulesAround(disk: Disk, directory: string): Rules {
  const root = logRootOfCopy(resolve(directory));
  const parent = dirname(resolve(directory));
  const hasManifest = (path: string): boolean =>
    orProblem(path, [], () =>
      disk.readDirectory(path).some(({ name }) => parseCopyFileName(name)?.kind === 'manifest'),
    ) === true;
  const isNewer = (): boolean =>
    takesBatches(disk, root) ||
    disk
      .someNames(parent, MOST_NEIGHBOURS)
      .some((name) => parseSegmentName(name) !== null && hasManifest(join(parent, name)));
  return hasManifest(directory) || orProblem(root, [], isNewer) === true ? 'newer' : 'older';
}
