import {
  segmentVerdictOf,
  passes,
  sealedRecordsIn,
  type CompareVerdict,
} from '../model/compare-verdict.js';
import { isMeasured, readableRangesOf, type CopyHolding } from '../model/copy-holding.js';
import type { RepairPreview } from './repair-preview.js';
import { hasLogFile, stateOf, type ComparedFacts, isOrphanedFence } from './copy-state.js';
import { needOfStray } from './stray-copies.js';

/** Whether no copy of the segment needs any action. */
export function isHealthy(facts: ComparedFacts, preview: RepairPreview): boolean {
  const { copies, notSupplied, offSeal, seal, unlisted } = facts;
  if (preview.endBeforeCommit !== undefined) return false;
  if (facts.primary !== null && isOrphanedFence(facts, facts.primary)) return false;
  const needsRepair = [...preview.copies.values()].some(({ outcome }) => outcome === 'mended');
  if (facts.control?.state === 'active' && needsRepair) return false;
  if (mayReplacePlaceholder(facts, preview)) return false;
  return (
    (passes(verdictOnceRestarted(facts)) || hasNoRecords(facts)) &&
    !unlisted &&
    notSupplied.length === 0 &&
    offSeal.length === 0 &&
    facts.unfinished.size === 0 &&
    areStraysHarmless(facts, preview) &&
    [...copies].every(([node, { gaps }]) => gaps.length === 0 && isGood(facts, node)) &&
    (seal === null || seal.good.length === seal.copies.size || hasNoRecords(facts))
  );
}

/**
 * Whether a stray copy has a record where a replica has a placeholder. Digests cannot compare such copies, so
 * only a repair shows whether that record is the original, or belongs to an old segment of the same name.
 */
function mayReplacePlaceholder({ copies, strays }: ComparedFacts, preview: RepairPreview): boolean {
  return [...copies].some(([node, { filled = [] }]) => {
    const repair = preview.copies.get(node);
    return (
      filled.length > 0 &&
      repair?.outcome === 'mended' &&
      repair.from.some((source) => strays.has(source))
    );
  });
}

/** Ignores an interrupted write at the tail of an unsealed log: it was never acknowledged. */
function verdictOnceRestarted(facts: ComparedFacts): CompareVerdict {
  if (facts.seal || facts.verdict !== 'damaged') return facts.verdict;
  const copies = [...facts.copies].map(([node, copy]): [string, CopyHolding] => {
    return [
      node,
      isMeasured(copy) && copy.unfinishedWrite ? { ...copy, status: 'ok', trailing: 0 } : copy,
    ];
  });
  return segmentVerdictOf({ ...facts, copies: new Map(copies) }).verdict;
}

function isGood(facts: ComparedFacts, node: string): boolean {
  return hasNoRecords(facts) || stateOf(facts, node) === 'good';
}

/** Whether the metadata expects no records and no copy has any. A missing copy is then harmless. */
function hasNoRecords({ control, copies }: ComparedFacts): boolean {
  const expectsRecords = control?.state === 'sealed' && sealedRecordsIn(control) !== 0n;
  const isBlank = ({ status, records, unfinishedWrite }: CopyHolding): boolean =>
    control?.state === 'active' && records === 0 && (status === 'ok' || unfinishedWrite === true);
  return (
    !expectsRecords && [...copies.values()].every((copy) => !hasLogFile(copy) || isBlank(copy))
  );
}

/** The replicas of an active segment that take no write, because their copies end in an empty sealed file. */
export function blockedCopies(
  { control, copies }: ComparedFacts,
  preview: RepairPreview,
): string[] {
  if (control?.state !== 'active') return [];
  return [...copies].flatMap(([node, { fenced }]) =>
    !fenced && preview.copies.get(node)?.blocksAppends ? node : [],
  );
}

/** Whether no copy outside the replica set needs any action. */
export function areStraysHarmless(facts: ComparedFacts, preview: RepairPreview): boolean {
  return [...facts.strays].every((stray) => {
    const offsets = [...facts.copies.values()].flatMap(readableRangesOf);
    return needOfStray(stray, facts, offsets, preview) === 'nothing';
  });
}
