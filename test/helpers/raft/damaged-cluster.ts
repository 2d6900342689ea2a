/* Damages the Raft state of whole nodes, and repairs it with a plan. */
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import { UnpackedCluster } from '../advice/unpacked-cluster.js';
import { confirmVolumes } from '../cli/confirm-volumes.js';
import { schemaViolations } from '../cli/schema.js';

export class DamagedCluster extends UnpackedCluster {
  /** A volume without Raft state does not show the name of its node. */
  readonly nodes = this.hosts
    .map((host) => `--node malachi@malachi${host.slice(1)}=v/${host}`)
    .join(' ');

  /** @param pattern relative to `v/`. */
  paths(pattern: string): string[] {
    return globSync(this.at(`v/${pattern}`)).sort();
  }

  remove(pattern: string): void {
    for (const path of this.paths(pattern)) rmSync(path, { recursive: true });
  }

  loseRaft(hosts: readonly string[] = this.hosts): void {
    for (const host of hosts) {
      this.remove(`${host}/ra`);
      mkdirSync(this.at(`v/${host}/ra`));
    }
  }

  /** Corrupts the first entry that contains the text, in each Raft log file that has one. */
  corruptEntry(text: string): void {
    const files = this.paths('*/ra/*/{*.wal,*/*.segment}');
    const hits = files.filter((path) => readFileSync(path).includes(text));
    expect(hits, text).not.toEqual([]);
    for (const path of hits) {
      const bytes = readFileSync(path);
      const at = bytes.indexOf(text);
      writeFileSync(path, bytes.fill('?', at, at + 1));
    }
  }

  /** Plans and applies. Returns the review of the plan on one line. */
  repair(options: string): string {
    const planning = this.run(`diagnose ${this.nodes} --plan-out plan.json ${options}`);
    expect(this.has('plan.json'), planning.stderr).toBe(true);
    const review = this.run(`apply plan.json ${this.nodes}`).stdout;
    expect(schemaViolations(this.run(`apply plan.json ${this.nodes} --json`).stdout)).toEqual([]);

    const confirmation = confirmVolumes(this.at('plan.json'));
    const applied = this.run(
      [`apply plan.json ${this.nodes} --apply --yes`, ...confirmation].join(' '),
    );
    expect(applied.status, applied.stdout + applied.stderr).toBe(0);
    return review.replace(/\s+/g, ' ');
  }
}
