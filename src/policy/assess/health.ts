import { compareHoldings, passes, type CompareVerdict } from '../model/compare-verdict.js';
import { isMeasured, readIn, type CopyHolding } from '../model/copy-holding.js';
import type { Mending } from './mending.js';
import { hasLogFile, stateOf, type ComparedFacts } from './copy-state.js';
import { needOfStray } from './stray-copies.js';

/** Whether there is nothing to do for any copy of a segment. */
export function isHealthy(facts: ComparedFacts, mending: Mending): boolean {
  const { copies, notSupplied, offSeal, seal, unlisted } = facts;
  const mends = [...mending.copies.values()].some(({ outcome }) => outcome === 'mended');
  if (facts.control?.state === 'active' && mends) return false;
  return (
    (passes(verdictOnceRestarted(facts)) || hasNoRecords(facts)) &&
    !unlisted &&
    notSupplied.length === 0 &&
    offSeal.length === 0 &&
    facts.unfinished.size === 0 &&
    [...facts.strays.values()].every((stray) => {
      const offsets = [...copies.values()].flatMap(readIn);
      return needOfStray(stray, facts, offsets) === 'nothing';
    }) &&
    [...copies].every(([node, { gaps }]) => gaps.length === 0 && isGood(facts, node)) &&
    (seal === null || seal.good.length === seal.copies.size || hasNoRecords(facts))
  );
}

/** A write that did not finish, at the end of a log that goes on, is no damage: nobody was promised it. */
function verdictOnceRestarted(facts: ComparedFacts): CompareVerdict {
  if (facts.seal || facts.verdict !== 'damaged') return facts.verdict;
  const copies = [...facts.copies].map(([node, copy]): [string, CopyHolding] => {
    return [
      node,
      isMeasured(copy) && copy.unfinishedWrite ? { ...copy, status: 'ok', trailing: 0 } : copy,
    ];
  });
  return compareHoldings({ ...facts, copies: new Map(copies) }).verdict;
}

function isGood(facts: ComparedFacts, node: string): boolean {
  return hasNoRecords(facts) || stateOf(facts, node) === 'good';
}

/** Nothing is recorded and nobody holds any: a directory that is not there is no loss. */
function hasNoRecords({ control, copies }: ComparedFacts): boolean {
  const isDue = control?.state === 'sealed' && control.length > 0n;
  const isBlank = ({ status, records, unfinishedWrite }: CopyHolding): boolean =>
    control?.state === 'active' && records === 0 && (status === 'ok' || unfinishedWrite === true);
  return !isDue && [...copies.values()].every((copy) => !hasLogFile(copy) || isBlank(copy));
}

/** Whether the copies of an active segment differ in nothing but how far they reach, as those of running nodes do. */
export function onlyLags(facts: ComparedFacts, mending: Mending): boolean {
  const { control, copies, notSupplied, unfinished } = facts;
  if (control?.state !== 'active' || notSupplied.length + unfinished.size > 0) return false;
  const outcomes = [...copies.keys()].map((node) => mending.copies.get(node)?.outcome);
  const states = [...copies.keys()].map((node) => stateOf(facts, node));
  return (
    outcomes.every((outcome) => outcome === 'whole' || outcome === 'mended') &&
    states.includes('behind') &&
    // A fenced copy takes no more writes.
    [...copies].every(
      ([node, { fenced }]) => fenced !== true || stateOf(facts, node) !== 'behind',
    ) &&
    states.every((state) => state === 'good' || state === 'behind')
  );
}
