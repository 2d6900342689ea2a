import type { Catalogue } from '../../policy/repair/catalogue.js';
import { holds } from '../../policy/repair/catalogue.js';
import { reachOf } from '../../policy/repair/copy-range.js';
import type { CopyToRepair } from '../../policy/repair/judge-copy.js';
import { rangeOf } from '../../policy/repair/judge-copy.js';
import type { CopyRange } from '../../policy/repair/layout.js';
import { levelEnd, levelRange } from '../../policy/repair/level.js';
import type { FileBytes } from '../../policy/repair/run-cursor.js';
import { damageAtEnd, fillDamage } from './damage-at-end.js';
import type { JudgedCopy } from './judged-segment.js';
import type { SourceCopy } from './gather-sources.js';
import type { RepairTask } from './repair-task.js';

export interface Target extends Pick<JudgedCopy, 'replica' | 'directory' | 'problem'> {
  readonly target: CopyToRepair | null;
}

/** A copy, and what it should hold. */
export interface RangedTarget extends Target {
  readonly range: CopyRange | null;
  /** Bytes of damage behind its end, where no metadata tells that. */
  readonly damage: number;
}

interface ReadFacts {
  readonly catalogue: Catalogue;
  readonly copies: readonly SourceCopy[];
  /** By `absentNodes`. */
  readonly absent: readonly string[];
  readonly bytesOf: FileBytes;
  /** The same, also where some of them cannot be read. */
  readonly damagedBytesOf: FileBytes;
}

/** The replicas whose copies are not at hand, and may have what no other has; without those that were given up. */
export function absentNodes(
  { absent, without }: RepairTask,
  copies: readonly SourceCopy[],
): string[] {
  const unread = copies.filter(({ copy, isUnread }) => isUnread && copy.skipped === null);
  const nodes = [...absent, ...unread.map(({ copy }) => copy.node)];
  return nodes.filter((node) => !without.includes(node));
}

/** Tells what each copy should hold. */
export function withRanges(
  { activeFrom, seal, prefer }: RepairTask,
  targets: readonly Target[],
  { catalogue, copies, absent, bytesOf, damagedBytesOf }: ReadFacts,
): RangedTarget[] {
  if (activeFrom !== null) {
    const replicas = copies.flatMap(({ copy, source }) => (copy.skipped === null ? source : []));
    const sources = replicas.filter((source) => source !== null);
    const end = levelEnd(catalogue, activeFrom, sources);
    return targets.map((one): RangedTarget => {
      if (!one.target) return { ...one, range: null, damage: 0 };
      const { source } = one.target;
      const range = levelRange(catalogue, source, activeFrom, end, absent.length > 0);
      // What stood in the damage of a shorter copy is known.
      const isLongest = source !== null && reachOf(catalogue, [source]) === end;
      return {
        ...one,
        range,
        damage: isLongest ? damageAtEnd(catalogue, range, damagedBytesOf) : 0,
      };
    });
  }
  return targets.map((one): RangedTarget => {
    const known = one.target && rangeOf(catalogue, one.target, seal);
    if (!known) return { ...one, range: null, damage: 0 };
    const isKnown = catalogue.runs.some((run) => holds(run, known.end));
    const leavesUnfinished = !known.isSeal && !isKnown;
    const range = { ...known, leavesUnfinished };
    const damage = damageAtEnd(catalogue, range, damagedBytesOf);
    const filled = fillDamage(catalogue, range.end, damage, prefer, bytesOf);
    return { ...one, range: { ...range, end: filled.end }, damage: filled.damage };
  });
}
