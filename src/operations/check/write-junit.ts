import { dirname } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists, removeIfExists, replaceFile } from '../../disk/durable.js';
import { makeDirectories } from '../../disk/tree.js';
import { withFile } from '../../disk/file-source.js';
import { RefusedError, unlessMissing } from '../../errors.js';

const XML_START = '<?xml';

/**
 * Writes a JUnit report, and creates its directory. The report may replace an empty file or an
 * earlier XML report, as CI jobs expect, but no other file.
 *
 * @throws RefusedError `EEXIST` if the path exists and is not an XML file.
 * @throws StorageError
 */
export function writeJunit(disk: Disk, path: string, xml: string): void {
  if (!isReplaceable(disk, path)) {
    throw new RefusedError(
      'EEXIST',
      `${path} already exists and is not an XML report: choose another path`,
    );
  }
  const directory = dirname(path);
  if (!pathExists(disk, directory)) makeDirectories(disk, directory);
  disk.checkWritable?.(`${directory}/`);
  // Remove the earlier report first, so that it does not survive a failed write.
  removeIfExists(disk, path);
  replaceFile(disk, path, Buffer.from(xml, 'utf8'));
}

function isReplaceable(disk: Disk, path: string): boolean {
  const stat = unlessMissing(() => disk.lstat(path));
  if (stat?.kind !== 'file') return stat === null;
  return withFile(disk, path, (source) => {
    const front = Buffer.alloc(Math.min(source.size, XML_START.length));
    source.readInto(front, 0);
    return source.size === 0 || front.toString('latin1') === XML_START;
  });
}
