/*
 * A repair leaves a sound file as it is, even if it spans lost offsets. Example: offsets 3 to 7 are lost, and only the
 * index is corrupt. Writing the readable stretch to a new file would remove the intact frames inside the hole.
 */
import { itemAt } from '../../../basics/lists.js';
import { intersectRanges, skipRanges } from '../../../basics/offset-ranges.js';
import { isDamage } from '../../../format/scan/tail.js';
import { declaresHoles } from '../../../format/sidecar/file-manifest.js';
import { nextOffsetOf } from '../../common/file-offsets.js';
import { filesInRange, type CopyRange } from '../assess/copy-range.js';
import type { Catalogue, CatalogueFile } from '../frame-runs/catalogue.js';
import type { Version } from '../frame-runs/span.js';
import type { KnownSpan } from '../model/choice.js';
import type { NamedFile } from '../model/outline.js';
import type { FileRebuild } from '../model/rebuild.js';

type OwnFile = NamedFile<CatalogueFile>;

/** The copy's files that span a hole, and have the chosen version of every other offset that they span. */
export function soundFilesAcrossHoles(
  { files }: Catalogue,
  copy: CopyRange,
  spans: readonly KnownSpan<Version>[],
): OwnFile[] {
  if (copy.holes.length === 0) return [];

  const ownFiles = filesInRange(files, copy);
  return ownFiles.filter((file, at) => {
    const { baseOffset } = file;
    const end = nextOffsetOf(file);
    const limit = ownFiles[at + 1]?.baseOffset ?? skipRanges(copy.holes, copy.end);
    const spansHole = intersectRanges(copy.holes, { first: baseOffset, last: end - 1n }).length > 0;
    if (!spansHole || end > limit || isDamage(file.verdict) || !declaresItsHoles(file))
      return false;

    return spans
      .filter(({ first }) => baseOffset <= first && first < end)
      .every(({ version }) =>
        version.holders.some(({ run }) => run.chain && files[run.file] === file),
      );
  });
}

/** A file whose hole was filled from a backup has nothing to declare. */
function declaresItsHoles({ holes, manifest, storedBytes }: OwnFile): boolean {
  if (!holes) return true;
  return (
    manifest !== undefined &&
    declaresHoles(manifest) &&
    Number(manifest.storedBytes) === storedBytes &&
    !manifest.isChanged
  );
}

/** The part of a file's plan that keeps such a file. */
export function keptAcrossHoles({
  holes = [],
  resumes = [],
}: OwnFile): Pick<FileRebuild, 'kept' | 'holes'> {
  return {
    kept: true,
    holes: holes.map((hole, at) => ({ ...hole, resume: itemAt(resumes, at).position })),
  };
}
