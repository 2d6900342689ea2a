import { basename } from 'node:path';
import type { DamagedFile } from '../../engine/reading/damaged-file.js';
import { fileStem } from '../../format/layout/names.js';
import type { ReportedCopyDetails } from '../../operations/report/reported-segment.js';
import type { DamageDetails, FileDetails } from '../../report-viewer/data/file-model.js';
import { findExplanation } from '../explanations/index.js';

/** Describes each log file of a copy, with its corruption map if it has one. */
export function fileDetails(details: ReportedCopyDetails): FileDetails[] {
  return details.files.map(({ baseOffset, size, records, valid }): FileDetails => {
    const damagedFile = details.damaged.find((file) => file.baseOffset === baseOffset);
    const isKnown = details.mapped || valid === size;
    const tail = isKnown ? 'blank tail' : 'trailing bytes (not analyzed)';
    return {
      name: damagedFile ? basename(damagedFile.path) : `${fileStem(baseOffset)}.log`,
      bytes: size,
      records,
      state: damagedFile?.classification ?? (valid < size ? tail : 'clean'),
      tone: damagedFile ? 'bad' : isKnown ? 'good' : 'unknown',
      damage: damagedFile ? damageOf(damagedFile) : null,
    };
  });
}

function damageOf({ integrity, map, hex }: DamagedFile): DamageDetails | null {
  if (!integrity || !map) return null;
  const { reason, position } = integrity;
  const { goodBytes, damagedBytes, recoverableBytes, blankBytes, picture } = map;
  const bytes = { goodBytes, damagedBytes, recoverableBytes, blankBytes };
  return {
    position,
    reason: findExplanation(reason)?.summary ?? reason,
    ...bytes,
    picture,
    hex: hex ?? null,
  };
}
