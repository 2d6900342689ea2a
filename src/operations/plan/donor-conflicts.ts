/* The finding for a donor whose records a plan cannot add to a healthy segment. */
import { count } from '../../basics/counting.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { RepairedSegment } from '../repair/repair-result.js';

export function donorConflictProblems(repaired: RepairedSegment): Problem[] {
  const { segment, conflicts, conflictRecords, copies } = repaired;
  const [first] = conflicts;
  if (!first) return [];

  const records = count(conflictRecords, 'record');
  const prefer = `--prefer ${segment}=${copies[0]?.replica ?? 'NODE'}`;
  const finding =
    first.cause === 'expired'
      ? `a donor has ${records} from offset ${first.offset} that may have expired. Review them with malachi dump. If they are live, plan again with ${prefer}. Otherwise omit that --donor`
      : `a donor conflicts with the replicas in ${records} from offset ${first.offset}, so the plan takes nothing from it. Review them with malachi dump. To keep the replicas as they are, omit that --donor`;
  return [{ path: segment, code: 'EDONOR', message: `${segment}: ${finding}`, exitCode: 1 }];
}
