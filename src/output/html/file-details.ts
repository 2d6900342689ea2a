import { basename } from 'node:path';
import type { DamagedFile } from '../../engine/reading/damaged-file.js';
import { fileStem } from '../../format/layout/names.js';
import { damageIn, faultsOf } from '../../operations/report/file-faults.js';
import type { ReportedCopyDetails } from '../../operations/report/reported-segment.js';
import { displayName } from '../../policy/segment/findings/finding.js';
import type { ComparedFile } from '../../policy/segment/model/copy-holding.js';
import type { DamageDetails, FileDetails } from '../../report-viewer/data/file-model.js';
import { findExplanation } from '../explanations/index.js';

/** Describes each log file of a copy, with its corruption map if it has one. */
export function fileDetails(details: ReportedCopyDetails): FileDetails[] {
  return details.files.map((file): FileDetails => {
    const damaged = damageIn(details, file);
    const faults = faultsOf(file, damaged);
    const { state, tone } = tailOf(file, damaged, details);
    const faultNames = faults.map(({ finding }) => displayName(finding));
    // "clean" only means that the file has no tail. Beside a fault, it would read as "intact".
    const states = state === 'clean' && faults.length > 0 ? faultNames : [state, ...faultNames];
    return {
      name: damaged ? basename(damaged.path) : `${fileStem(file.baseOffset)}.log`,
      bytes: file.size,
      records: (damaged ?? file).records,
      state: states.join(', '),
      tone: faults.length > 0 ? 'bad' : tone,
      faults: faults.map(({ finding, position }) => ({ position, reason: finding.summary })),
      damage: damaged ? damageOf(damaged) : null,
    };
  });
}

function tailOf(
  { size, valid, holes }: ComparedFile,
  damaged: DamagedFile | undefined,
  { mapped, need }: ReportedCopyDetails,
): Pick<FileDetails, 'state' | 'tone'> {
  if (damaged) return { state: damaged.classification, tone: need === 'nothing' ? 'work' : 'bad' };
  if (holes) return { state: 'declared holes', tone: 'good' };
  if (valid === size) return { state: 'clean', tone: 'good' };
  return mapped
    ? { state: 'blank tail', tone: 'good' }
    : { state: 'trailing bytes (not analyzed)', tone: 'unknown' };
}

function damageOf({
  classification,
  integrity,
  beyond,
  map,
  hex,
}: DamagedFile): DamageDetails | null {
  if (!integrity) return null;
  const { reason, position } = integrity;
  const { goodBytes, damagedBytes, recoverableBytes, blankBytes, picture } = map;
  const bytes = { goodBytes, damagedBytes, recoverableBytes, blankBytes };
  return {
    // Nothing follows an interrupted write, so later records prove corruption.
    kind: classification === 'torn' && beyond?.newFrames === 0 ? 'torn' : 'corrupt',
    position,
    reason: findExplanation(reason)?.summary ?? reason,
    ...bytes,
    picture,
    hex,
  };
}
