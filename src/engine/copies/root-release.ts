import { dirname, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { replaceFile } from '../../disk/durable.js';
import { BATCH_ROOT, upgradeFormatMarker } from '../../format/layout/markers.js';
import { FORMAT_MARKER, parseCopyFileName, parseSegmentName } from '../../format/layout/names.js';
import { DEFAULT_RULES, rulesOf, type ServerRules } from '../../format/server-rules.js';
import { orProblem } from '../runtime/problem.js';
import { logRootOfCopy, readFormat } from './log-root.js';

/* Infers the Malachi server's version from the contents of its log directory. */

/** How many sibling copies are searched for a manifest. */
const MAX_NEIGHBOURS = 64;

/** Whether the format marker allows batch frames. A node updates it before writing any. */
export function supportsBatches(
  disk: Disk,
  root: string,
  marker = readFormat(disk, root),
): boolean {
  if (!marker) return false;
  const { verdict } = marker;
  return (
    verdict.kind === 'too_new' || (verdict.kind === 'known' && verdict.format >= BATCH_ROOT.format)
  );
}

/** Durably upgrades the format marker, as a node does before its first batch frame. */
export function allowBatches(disk: Disk, root: string): void {
  const marker = readFormat(disk, root);
  if (supportsBatches(disk, root, marker)) return;
  replaceFile(disk, join(root, FORMAT_MARKER), Buffer.from(upgradeFormatMarker(marker?.text)));
}

/** Chooses the newer recovery rules if the log directory allows batches or has a manifest. */
export function inferRecoveryRules(disk: Disk, directory: string): ServerRules {
  const root = logRootOfCopy(resolve(directory));
  const parent = dirname(resolve(directory));
  // An unreadable neighbor gives no hint about the release, and must not fail the read of this copy.
  const hasManifest = (path: string): boolean =>
    orProblem(path, [], () =>
      disk.readDirectory(path).some(({ name }) => parseCopyFileName(name)?.kind === 'manifest'),
    ) === true;
  const isNewer = (): boolean =>
    supportsBatches(disk, root) ||
    disk
      .someNames(parent, MAX_NEIGHBOURS)
      .some((name) => parseSegmentName(name) !== null && hasManifest(join(parent, name)));
  return hasManifest(directory) || orProblem(root, [], isNewer) === true
    ? rulesOf(BATCH_ROOT.requires)
    : DEFAULT_RULES;
}
