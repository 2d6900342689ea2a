import { createHash } from 'node:crypto';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { formatOf } from '../../format/frame-format.js';
import { readInChunks } from '../../format/scan/byte-source.js';
import type { ByteRange } from '../../policy/segment/model/digested-range.js';
import { listCopyFiles } from '../copies/copy-files.js';
import { orProblem } from '../runtime/problem.js';

/** Hashes a part of a copy. Returns `null` if the range is empty, or the copy is shorter or cannot be read. */
export function digestBytes(disk: Disk, directory: string, { from, to }: ByteRange): string | null {
  if (to <= from) return null;
  return orProblem(directory, [], () => {
    const hash = createHash('sha256');
    let start = 0;
    for (const { path, baseOffset } of listCopyFiles(disk, directory).logFiles) {
      start += withFile(disk, path, (file) => {
        const records = formatOf(file).view(file, baseOffset);
        const [first, end] = [Math.max(0, from - start), Math.min(records.size, to - start)];
        if (first < end) for (const chunk of readInChunks(records, first, end)) hash.update(chunk);
        return records.size;
      });
      if (start >= to) return hash.digest('hex');
    }
    return null;
  });
}
