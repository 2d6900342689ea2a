/* Gives the copies of `compare` the states of a diagnosis, as far as a comparison alone shows them. */
import { mismatchedNodes, type ComparedSegment } from '../model/compare-verdict.js';
import { isMeasured } from '../model/copy-holding.js';
import { diagnoseSegment, type CopyDiagnosis } from './diagnose-segment.js';
import { EMPTY_REPAIR_PREVIEW } from './repair-preview.js';

/**
 * Returns the replicas, most severe first.
 *
 * @param isUncertain the Raft state does not prove the seal, so no command acts on it.
 */
export function comparedCopies(compared: ComparedSegment, isUncertain: boolean): CopyDiagnosis[] {
  const facts = { ...compared, primary: null, strays: new Map(), unowned: null };
  const mismatched = mismatchedNodes(compared);
  return diagnoseSegment(facts, EMPTY_REPAIR_PREVIEW).copies.map((copy) => {
    const stored = compared.copies.get(copy.node);
    if (stored && isMeasured(stored) && mismatched.includes(copy.node))
      return { ...copy, mismatch: true, need: 'retake', records: BigInt(stored.records) };

    const isInDoubt = isUncertain && (copy.state === 'good_after_settle' || copy.state === 'short');
    return isInDoubt ? { ...copy, need: 'retake' } : copy;
  });
}
