import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { formatOf, type FormatName } from '../../format/frame-format.js';
import { segmentName } from '../../format/layout/names.js';
import { isAllZero, readBytes } from '../../format/scan/byte-source.js';
import { listCopyFiles } from '../../engine/copies/copy-files.js';
import type { RootListing } from '../../engine/copies/root-listing.js';
import { orProblem } from '../../engine/runtime/problem.js';

const MAX_DISTANCE = 64n;

/**
 * The format of the nearest segment of the same range. The metadata does not record formats, so
 * this is the best guess for a segment that has no data left.
 */
export function neighbourFormat(
  disk: Disk,
  entry: ListedSegment,
  listings: readonly RootListing[],
): FormatName | undefined {
  for (let distance = 1n; distance <= MAX_DISTANCE; distance++) {
    for (const segment of [entry.segment - distance, entry.segment + distance]) {
      const name = segmentName({ ...entry, segment });
      for (const listing of listings.filter((one) => one.has(name))) {
        const directory = listing.directoryOf(name);
        const format = directory && orProblem(directory, [], () => formatOfCopy(disk, directory));
        if (format) return format;
      }
    }
  }
  return undefined;
}

function formatOfCopy(disk: Disk, directory: string): FormatName | null {
  const [file] = listCopyFiles(disk, directory).logFiles;
  if (!file) return null;
  return withFile(disk, file.path, (source) =>
    isAllZero(readBytes(source, 0, Math.min(2, source.size))) ? null : formatOf(source).name,
  );
}
