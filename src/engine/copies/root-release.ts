import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { replaceFile } from '../../disk/durable.js';
import { BATCH_ROOT, upgradeFormatMarker } from '../../format/layout/markers.js';
import { FORMAT_MARKER } from '../../format/layout/names.js';
import { readFormat } from './log-root.js';

/* Reads and raises the format of a log directory, which decides whether it may contain batches. */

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
