import { isBytes } from '../../basics/realms.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { formatOf } from '../../format/frame-format.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import { isDamage } from '../../format/scan/tail.js';
import { runToEnd } from '../../format/scan/walk.js';
import { FileContent, trustedLogicalBytes } from '../../format/sidecar/file-manifest.js';
import { verifySidecar } from '../../format/sidecar/sidecar.js';
import type { LogFile } from '../copies/copy-files.js';
import { findIndex } from './check-index.js';
import { findManifest, isBadManifest } from './check-manifest.js';

/** Computes a file's logical size the way a node does when checking it against the sealed size. */
export function probeFile(
  disk: Disk,
  { path, baseOffset, sealed, indexed, manifested }: LogFile,
): number {
  // A node trusts the manifest even if the file is not sealed.
  const manifest = findManifest(disk, { path, manifested, sealed: true });
  const bytes = manifest && trustedLogicalBytes(Buffer.from(manifest), disk.stat(path).size);
  if (bytes !== null) return bytes;
  return withFile(disk, path, (source) => {
    const format = formatOf(source);
    if (format.countsBySize) return source.size;
    const content = sealed && manifest ? new FileContent() : undefined;
    const options = { baseOffset, format, parse: false, content };
    const reading = runToEnd(withKernel((kernel) => readLogFile(source, kernel, options)));
    const index = indexed ? findIndex(disk, path, source.size) : null;
    // A node counts a file that fails verification as zero bytes.
    const isWrong =
      isDamage(reading.classification) ||
      (content && isBadManifest(manifest, content.manifest(reading.validBytes))) ||
      (isBytes(index) && verifySidecar(index, source, reading.validBytes).status === 'bad');
    return isWrong ? 0 : reading.logicalBytes;
  });
}
