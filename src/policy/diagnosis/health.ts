import type { CompareVerdict } from '../compare-verdict.js';
import { judgeSegment, passes } from '../compare-verdict.js';
import type { ApartSegment } from '../holdings/apart.js';
import type { CopyHolding } from '../holdings/copy-holding.js';
import { isMeasured } from '../holdings/copy-holding.js';
import { minorityOf } from '../minority.js';
import { hasLogFile, stateOf } from './copy-state.js';
import type { ComparedFacts } from './diagnose-segment.js';
import { needOfStray, readIn } from './stray-copies.js';

/** Whether there is nothing to do for any copy of a segment, as far as comparing them tells. */
export function isHealthy(facts: ComparedFacts): boolean {
  const { copies, notSupplied, offSeal, seal, unlisted } = facts;
  return (
    (passes(verdictOnceRestarted(facts)) || hasNoRecords(facts)) &&
    !unlisted &&
    notSupplied.length === 0 &&
    offSeal.length === 0 &&
    facts.unfinished.size === 0 &&
    [...facts.strays.values()].every((stray) => {
      const held = [...copies.values()].flatMap(readIn);
      return needOfStray(stray, facts, held) === 'nothing';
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
  return judgeSegment({ ...facts, copies: new Map(copies) }).verdict;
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

/**
 * Whether the copies of an active segment differ in nothing but how far they reach, as those of running nodes do.
 *
 * @param apart where inventories tell of them: their ranges differ wherever their ends do.
 */
export function onlyLags(facts: ComparedFacts, apart: ApartSegment | undefined): boolean {
  const { control, copies, differs, notSupplied, unfinished } = facts;
  if (control?.state !== 'active' || notSupplied.length + unfinished.size > 0) return false;
  const states = [...copies.keys()].map((node) => stateOf(facts, node));
  if (!states.includes('behind') || states.some((state) => state !== 'good' && state !== 'behind'))
    return false;
  if (apart) return apart.pieces.every(({ reason }) => reason !== 'differs');
  const byReach = (offset: bigint): string => {
    const reaches = [...copies].map(
      ([node, { nextOffset: end }]) => [node, Number(end !== null && end > offset)] as const,
    );
    return minorityOf(new Map(reaches)).join();
  };
  return differs.every(({ first, last, nodes }) =>
    [first, last].every((offset) => byReach(offset) === nodes.join()),
  );
}
