/* Predicts what the server discards if it has to seal a corrupt copy that has no replica. */
import type { Disk } from '../../disk/disk.js';
import { measureLoss, type AbandonedOffsets } from '../../format/scan/measure-loss.js';
import { isDamage } from '../../format/scan/tail.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { runToEnd } from '../../format/scan/walk.js';
import { rulesOfCopy } from '../../store/node-release.js';
import { orProblem } from '../runtime/problem.js';
import type { ReadCopy } from './read-copies.js';
import { withLogFile } from './scan-log-file.js';

/** Empty unless the copy is open for writes, a node of 0.30 or later has it, and that node keeps its corrupt tail. */
export function lossIfSealed(disk: Disk, { path, listing, files }: ReadCopy): AbandonedOffsets[] {
  const last = files.at(-1);
  if (!last || listing?.fenced !== false) return [];

  const { classification } = last.scanned;
  const keepsTail = classification === 'rot' || (classification === 'torn' && last.file.sealed);
  if (!keepsTail || !rulesOfCopy(disk, path)().listsFormatAndLoss) return [];

  return files.flatMap(({ file, scanned }, at) => {
    if (!isDamage(scanned.classification)) return [];

    const steps = withLogFile(disk, file.path, (source, kernel) =>
      measureLoss(new TolerantSource(source), kernel, scanned.baseOffset),
    );
    // The scan has already reported any read error.
    const lost = orProblem(file.path, [], () => runToEnd(steps)) ?? [];

    // The rest of an earlier file ends where the next file starts.
    const nextBase = files[at + 1]?.scanned.baseOffset;
    if (nextBase === undefined) return lost;
    return lost
      .filter(({ first }) => first < nextBase)
      .map(({ first, last: end }) => ({ first, last: end ?? nextBase - 1n }));
  });
}
