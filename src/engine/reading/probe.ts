import { dirname } from 'node:path';
import { isBytes } from '../../basics/realms.js';
import type { FileFault } from '../../documents/inventory.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { probedFormat } from '../../format/frame-format.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import { classOfTail } from '../../format/scan/judge-tail.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import { isDamage } from '../../format/scan/tail.js';
import { runToEnd } from '../../format/scan/walk.js';
import { FileContent } from '../../format/sidecar/file-content.js';
import { parseManifest } from '../../format/sidecar/file-manifest.js';
import { verifySidecar } from '../../format/sidecar/sidecar.js';
import { rulesOfCopy } from '../../store/node-release.js';
import type { LogFile } from '../copies/copy-files.js';
import { findIndex } from './check-index.js';
import { findManifest, isBadManifest } from './check-manifest.js';
import { newerManifestOf, requireKnownBatches } from './newer-files.js';

export interface ProbedFile {
  /** The logical size. It is 0 with a fault. */
  readonly bytes: number;
  readonly fault?: FileFault;
  /** The offset after the last record, if the file was read in full and has no fault. */
  readonly endOffset?: bigint;
}

/** Computes a file's logical size the way a node does when checking it against the sealed size. */
export function probeFile(disk: Disk, file: LogFile): number {
  return probeFileInDetail(disk, file).bytes;
}

/** Like `probeFile`, and keeps what else the probe has found out. */
export function probeFileInDetail(
  disk: Disk,
  { path, baseOffset, sealed, indexed, manifested }: LogFile,
): ProbedFile {
  // A node trusts the manifest even if the file is not sealed.
  const manifest = findManifest(disk, { path, manifested, sealed: true });
  const recorded = parseManifest(manifest);
  if (recorded && recorded.storedBytes === disk.stat(path).size)
    return { bytes: Number(recorded.logicalBytes) };
  const rules = rulesOfCopy(disk, dirname(path));
  return withFile(disk, path, (source): ProbedFile => {
    const format = probedFormat(source, rules);
    if (format.countsBySize) return { bytes: source.size };
    const isCompared = sealed && manifest && !newerManifestOf(disk, { path, manifested }, manifest);
    const content = isCompared ? new FileContent() : undefined;
    const options = { baseOffset, format, parse: false, content };
    const reading = runToEnd(withKernel((kernel) => readLogFile(source, kernel, options)));
    runToEnd(requireKnownBatches(path, source, reading));
    const index = indexed ? findIndex(disk, path, source.size) : null;
    const { validBytes, logicalBytes, state } = reading;

    // Verification classifies a tail as the recovery of a sealed file does.
    const classification = classOfTail(source, reading, { rules, sealed: true });

    // A node counts a file that fails verification as zero bytes.
    if (isDamage(classification)) return { bytes: 0, fault: classification };
    if (content && isBadManifest(manifest, content.summary(validBytes)))
      return { bytes: 0, fault: 'bad_manifest' };
    if (isBytes(index) && verifySidecar(index, source, validBytes).status === 'bad')
      return { bytes: 0, fault: 'bad_index' };
    return { bytes: logicalBytes, endOffset: state.nextOffset };
  });
}
