/* Builds surviving Raft members in memory, for direct tests of the merge rules. */
import { SurvivingLog, lastOf, type Run } from '../../../src/control-plane/raft/surviving-log.js';
import { HashCache } from '../../../src/format/raft/entry-hash.js';
import type { Survivor, SurvivingSnapshot } from '../../../src/policy/raft/merge/histories.js';

export const VOTERS = ['n1', 'n2', 'n3'];

export interface SurvivorSpec extends Partial<Omit<Survivor, 'log'>> {
  /**
   * One letter for each entry: `A` is the election of term 1, `a` a command of that term, `B` and `b`
   * those of term 2. `.` is a corrupt entry, and `_` an absent one. `!` is corruption between two
   * entries, and `|` starts a new file.
   */
  readonly log?: string;
  /** Members with different origins have no equal entry. */
  readonly origin?: number;
  /** The indexes of entries that differ from those of the other members. */
  readonly altered?: readonly number[];
  /** The entries that change the members, by index. A list stands for voters without uids. */
  readonly changes?: Readonly<Record<number, Run['change'] | string[]>>;
  readonly startedAt?: bigint;
  readonly isTorn?: boolean;
}

function logOf(spec: SurvivorSpec): SurvivingLog {
  const { log: text = '', origin = 0, altered = [], changes = {} } = spec;
  const log = new SurvivingLog(0, new HashCache());
  let [index, epoch, file] = [0, 0, 0];
  for (const symbol of text) {
    if (symbol === '|') file++;
    else if (symbol !== '!') index++;
    if ('.!'.includes(symbol)) {
      log.hole();
      epoch++;
    }
    const term = parseInt(symbol, 36) - 9;
    if (Number.isNaN(term)) continue;
    const [isElection, given, path] = [symbol < 'a', changes[index] ?? null, `${file}.segment`];
    const change = Array.isArray(given) ? { voters: given, admitted: new Map() } : given;
    const commands = isElection || change ? 0 : 1;
    const hash = altered.includes(index) ? -1 : (origin * 100 + term) * 1000 + index;
    const run = log.runs.at(-1);
    const isAdjacent = run?.term === term && lastOf(run) === index - 1 && run.epoch === epoch;
    if (isAdjacent && commands > 0 && run.path === path) {
      run.hashes = Int32Array.of(...run.hashes, hash);
      run.length++;
      run.commands++;
    } else {
      const start = { first: index, term, path, epoch, isElection, version: 0, change };
      log.runs.push({ ...start, length: 1, commands, hashes: Int32Array.of(hash) });
    }
  }
  log.startedAt = spec.startedAt ?? null;
  log.isTorn = spec.isTorn ?? false;
  return log;
}

export function configOf(voters: readonly string[] = VOTERS, settings = 'usual') {
  return { bytes: Buffer.from(settings), voters, settings };
}

export function snapshotAt(index: number, term = 1, voters = VOTERS): SurvivingSnapshot {
  return { index, term, voters, directory: `snapshots/${term}_${index}` };
}

/** A registered member of the metadata group `log`, with term 1 in `meta.dets` and nothing applied. */
export function survivor(given: SurvivorSpec | string, at = 0): Survivor {
  const spec = typeof given === 'string' ? { log: given } : given;
  const { node = `n${at + 1}`, uid = `U${at + 1}`, group = 'log', isRegistered = true } = spec;
  const { snapshot = null, term = 1, applied = 0, config = configOf() } = spec;
  const log = logOf(spec);
  return { node, uid, nodeUids: [uid], group, isRegistered, log, snapshot, term, applied, config };
}

/** Members on the nodes `n1`, `n2` and so on, with the uids `U1`, `U2` and so on. */
export function survivors(specs: readonly (SurvivorSpec | string)[]): Survivor[] {
  return specs.map(survivor);
}
