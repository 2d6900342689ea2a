import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { encodePlaceholders } from '../../../src/format/healing/placeholder.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { resolveDonors } from '../../../src/engine/donors/donors.js';
import type { SegmentRebuild } from '../../../src/engine/repair/segment-rebuild.js';
import { readAndAssessSteps } from '../../../src/engine/repair/assess-segment.js';
import type { CopyRebuild } from '../../../src/policy/segment/model/rebuild.js';
import { NO_RECONSTRUCTION } from '../../../src/policy/segment/model/reconstructed-record.js';
import type { Seal } from '../../../src/control-plane/seal.js';
import type { DamagedCluster } from '../clusters/damaged-cluster.js';
import { SegmentReader } from '../../../src/store/segment-reader.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { listCopyFiles } from '../../../src/engine/copies/copy-files.js';
import { segmentFiles } from '../../../src/store/segment-files.js';

/** Assesses the only segment of a cluster. */
export function assessCluster(
  cluster: DamagedCluster,
  seal: Seal | null,
  prefer: string | null = null,
  disk: Disk = nodeDisk,
  reconstruction = NO_RECONSTRUCTION,
): SegmentRebuild {
  const { segment, roots, donors } = cluster;
  const copies = [...roots]
    .map(([node, logRoot]) => {
      const directory = join(logRoot, segment);
      const exists = existsSync(directory);
      const place = { node, logRoot, directory, exists, cachedListing: null };
      return { ...place, skipped: null, readError: null, writeError: null, begun: null };
    })
    .filter(({ exists }) => exists || seal !== null);
  const task = {
    segment,
    seal,
    copies,
    donors: donors.flatMap((path) => resolveDonors(disk, path, new Set([segment]))),
    activeFrom: null,
    absent: [],
    without: [],
    prefer,
    reconstruction,
    out: null,
  };
  return runToEnd(readAndAssessSteps(disk, task));
}

/** Applies repair plans naively, reading all source bytes before changing any copy. */
export function applyPlans(mends: readonly CopyRebuild[]): void {
  const files = mends.flatMap(({ directory, files }) =>
    files.map(({ name, pieces }) => {
      const bytes = pieces.map((piece) =>
        piece.kind === 'range'
          ? readFileSync(piece.path).subarray(piece.position, piece.position + piece.bytes)
          : piece.kind === 'filled'
            ? Buffer.concat([...encodePlaceholders(piece)])
            : piece.bytes,
      );
      return { path: join(directory, name), bytes: Buffer.concat(bytes) };
    }),
  );
  for (const { directory, removes, fence } of mends) {
    mkdirSync(directory, { recursive: true });
    for (const name of readdirSync(directory)) {
      if (removes.includes(name) || name.endsWith('.idx')) rmSync(join(directory, name));
    }
    if (fence) writeFileSync(join(directory, 'SEALED'), '');
  }
  for (const { path, bytes } of files) writeFileSync(path, bytes);
}

/** The concatenated log files of a copy. */
export function storedBytes(directory: string): Buffer {
  const names = readdirSync(directory).filter((name) => name.endsWith('.log'));
  return Buffer.concat(names.sort().map((name) => readFileSync(join(directory, name))));
}

/** Every log file of the nodes' copies and the donors. */
export function allFiles({ segment, roots, donors }: DamagedCluster): string[] {
  const places = [...[...roots.values()].map((root) => join(root, segment)), ...donors];
  return places.flatMap((place) => {
    if (place.endsWith('.log')) return [place];
    if (!existsSync(place)) return [];
    return readdirSync(place)
      .filter((name) => name.endsWith('.log'))
      .map((name) => join(place, name));
  });
}

/** The frames of the records that a reader gets. */
export function readableFrames(directory: string): Buffer[] {
  return listCopyFiles(nodeDisk, directory).logFiles.flatMap(({ baseOffset }) => {
    const reader = SegmentReader.open(segmentFiles(directory, baseOffset));
    const { records } = reader.read(baseOffset);
    reader.close();
    return records.map((record) => Buffer.from(encodeFrame(record)));
  });
}
