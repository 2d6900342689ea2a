/* Runs a test that is written for `log/` and `ra/` with the server's default names too. */
import { existsSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { HAS_CHOSEN_SEEDS } from '../seeds.js';
import { withVariants } from '../selection.js';

export interface Pair {
  readonly log: string;
  readonly ra: string;
  /** Replaces the two names in a path, a script or a message. */
  readonly named: (text: string) => string;
  /** Renames the directories of each volume in a directory. */
  readonly renameIn: (parent: string) => void;
}

export const PAIRS = ['', 'malachi_'].map((prefix): Pair => ({
  log: `${prefix}log`,
  ra: `${prefix}ra`,
  named: (text) => text.replace(/(?<![\w.-])(log|ra)(?![a-z])/g, `${prefix}$1`),
  renameIn(parent) {
    for (const volume of readdirSync(parent))
      for (const name of ['log', 'ra']) {
        const path = join(parent, volume, name);
        if (existsSync(path)) renameSync(path, join(parent, volume, prefix + name));
      }
  },
}));

/** Each case with each pair. */
export function withPairs<T>(cases: readonly T[]): [T, string, Pair][] {
  return PAIRS.flatMap((pair) => cases.map((item): [T, string, Pair] => [item, pair.log, pair]));
}

/** Like `withPairs`, but in the default run the cases alternate between the pairs, unless the caller chose the seeds. */
export function withEitherPair<T>(cases: readonly T[]): [T, string, Pair][] {
  if (HAS_CHOSEN_SEEDS) return withPairs(cases);
  return withVariants(cases, PAIRS).map(([item, pair]) => [item, pair.log, pair]);
}
