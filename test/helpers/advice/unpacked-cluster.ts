/* Runs commands on one of the clusters of `fixtures/golden-current`, and reads its files without `src`. */
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CliResult } from '../cli/standby.js';
import { readTree } from '../disk/tree.js';
import { runInOneProcess } from '../gate/site.js';
import { storedRecords, type StoredRecord } from '../ledger/stored-records.js';
import { holdOpen } from '../operations/running-nodes.js';
import { findFile } from '../raft/volumes.js';
import { unpackCurrent } from './current-volumes.js';

export type Access = 'local' | 'remote';

/** The keys are copies, such as `n1/orders-r0-s0`. */
export type RecordsByCopy = ReadonlyMap<string, readonly StoredRecord[]>;

export class UnpackedCluster {
  readonly cwd: string;
  readonly hosts: readonly string[];
  /** The volumes as operands. */
  readonly targets: string;

  constructor(name: string, access: Access = 'local') {
    this.cwd = unpackCurrent(name);
    this.hosts = readdirSync(this.at('v')).sort();
    const remote = this.hosts.map((host) => `${host}:${this.at(`v/${host}`)}`);
    this.targets = access === 'local' ? 'v' : remote.join(' ');
  }

  at(path: string): string {
    return join(this.cwd, path);
  }

  has(path: string): boolean {
    return existsSync(this.at(path));
  }

  write(path: string, contents: string | Uint8Array): void {
    writeFileSync(this.at(path), contents);
  }

  readJson<T>(path: string): T {
    return JSON.parse(readFileSync(this.at(path), 'utf8')) as T;
  }

  /** Makes these nodes look running until the test ends. */
  start(hosts: readonly string[]): void {
    const wals = hosts.map((host) => findFile(this.at(`v/${host}/ra`), '.wal'));
    if (wals.length > 0) holdOpen(this, wals);
  }

  /** Runs a command line whose words need no quoting. */
  run(line: string): CliResult {
    return runInOneProcess(line.split(' '), this.cwd);
  }

  /** Returns the exit code and the output on one line. Adds `--running` if every node runs, as the runbook does. */
  diagnose(running: readonly string[]): { status: number; text: string } {
    const flag = running.length === this.hosts.length ? ' --running' : '';
    const { status, stdout } = this.run(`diagnose ${this.targets}${flag}`);
    return { status, text: stdout.replace(/\s+/g, ' ') };
  }

  /** Everything in the log and Raft directories, by its path in `v/`. Omits the quarantines of remote runs. */
  files(): Map<string, string> {
    const tree = [...readTree(this.at('v'), 'latin1')];
    return new Map(tree.filter(([path]) => /^n\d\/(log|ra)\//.test(path)));
  }

  records(): RecordsByCopy {
    const copies = new Map<string, StoredRecord[]>();
    for (const host of this.hosts) {
      for (const name of readdirSync(this.at(`v/${host}/log`))) {
        const topic = /^(.+)-r\d+-s\d+$/.exec(name)?.[1];
        if (topic === undefined) continue;
        copies.set(`${host}/${name}`, storedRecords(this.at(`v/${host}/log/${name}`), topic));
      }
    }
    return copies;
  }
}

/** The paths whose contents differ, or that only one tree has. */
export function differingPaths(
  one: ReadonlyMap<string, string>,
  other: ReadonlyMap<string, string>,
): string[] {
  const paths = new Set([...one.keys(), ...other.keys()]);
  return [...paths].filter((path) => one.get(path) !== other.get(path)).sort();
}
