import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { fixtures } from '../clusters/golden.js';
import { tempCopy } from '../disk/temp.js';
import { readTree } from '../disk/tree.js';
import { runInProcess } from './in-process.js';
import { schemaViolations } from './schema.js';
import { NODES } from './small-cluster.js';

interface RunList {
  readonly runs: { id: string; started_at: string; operation: string; command: string | null }[];
  readonly unfinished: string[];
}

export type Incident = ReturnType<typeof incident>;

/** A copy of the incident fixture with the quarantine `kept`. Commands run in this process. */
export function incident() {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const quarantine = join(cwd, 'kept');
  return {
    cwd,
    quarantine,
    inputs: [
      ...['--metadata', join(cwd, 'metadata.json')],
      ...NODES.flatMap((node) => ['--node', `malachi@${node}=${join(cwd, node)}`]),
    ],
    write: ['--quarantine', quarantine, '--apply', '--yes'],
    run: (...argv: string[]) => runInProcess(argv),
    runOn: (disk: Disk, ...argv: string[]) => runInProcess(argv, disk),
    logs: () => NODES.map((node) => readTree(join(cwd, node))),
    entries: () => readdirSync(quarantine).map((name) => join(quarantine, name)),
    list: async (): Promise<RunList> => {
      const { stdout, stderr } = await runInProcess(['quarantine', 'list', quarantine, '--json']);
      expect(schemaViolations(stdout), stderr).toEqual([]);
      return JSON.parse(stdout) as RunList;
    },
  };
}
