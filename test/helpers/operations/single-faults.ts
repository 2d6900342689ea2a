import { MISHAPS, type MishapName } from '../clusters/mishaps.js';
import { select } from '../selection.js';
import type { FaultScenario } from './both-ways.js';

const NAMES = Object.keys(MISHAPS) as MishapName[];
const ALL = 'n1 n2 n3';

function faultsIn(
  state: 'sealed' | 'active',
  nodes: string,
  distinct: readonly MishapName[],
): FaultScenario[] {
  return select(NAMES, (name) => distinct.includes(name)).map((name) => [state, [name, nodes]]);
}

/**
 * Each mishap in a sealed and an active segment, on one node and on all. The default run has each mishap in one sealed
 * copy, and elsewhere those that reach other branches of `src`.
 */
export const SINGLE_FAULTS = [
  ...faultsIn('sealed', 'n1', NAMES),
  ...faultsIn('sealed', ALL, [
    'more records',
    'a torn write',
    'a first file truncated',
    'another history',
    'an emptied first file',
    'a lost directory',
    'a file not named by an offset',
  ]),
  ...faultsIn('active', 'n1', [
    'more records',
    'a torn write',
    'a first file truncated',
    'rot in the first record',
    'a foreign record at the end',
    'a lost last file',
    'a lost directory',
    'an empty file far past the end',
    'a file named far too high',
    'a file not named by an offset',
  ]),
  ...faultsIn('active', ALL, [
    'rot in the first record',
    'rot in the last two records',
    'a lost first file',
    'a lost directory',
    "a node's mark of settling",
  ]),
];
