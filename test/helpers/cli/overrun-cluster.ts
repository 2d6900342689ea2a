import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { tempDirectory } from '../disk/temp.js';
import { runInProcess } from './in-process.js';
import { schemaViolations } from './schema.js';

export const REPLICAS = ['malachi@n1', 'malachi@n2', 'malachi@n3'] as const;
const LENGTH = 5;

const COPIES = {
  intact: { count: LENGTH },
  overrun: { count: LENGTH + 2 },
  /** Overrun, and corrupt before the sealed end, so that `settle` cannot truncate it. */
  corrupt: { count: LENGTH + 2, damage: [{ step: 'flip', at: { frame: 2, part: 'crc' }, bit: 1 }] },
  /** Exactly the sealed records, followed by rot. */
  rotten: { count: LENGTH, damage: [{ step: 'garbage', bytes: 'these bytes are not a frame' }] },
};
export type CopyKind = keyof typeof COPIES;
export const COPY_KINDS = Object.keys(COPIES) as CopyKind[];

interface Copy {
  readonly segment: string;
  readonly replica: string;
}

/** The keys that `plan-overrun` and `settle` print. */
export interface Batch {
  readonly next_after: string | null;
  readonly is_last?: boolean;
  readonly actions?: readonly Copy[];
  readonly results?: readonly (Copy & { readonly outcome: string })[];
  readonly skipped_by_reason: Readonly<Record<string, number>>;
  readonly skipped_overruns: number;
}

export function copiesOf({ actions, results }: Batch): string[] {
  return (actions ?? results ?? []).map(({ segment, replica }) => `${segment}/${replica}`);
}

/** Log directories and a snapshot, without Raft state. */
export class OverrunCluster {
  readonly home = tempDirectory();
  readonly target = join(this.home, 'cluster');
  readonly snapshot = join(this.target, 'metadata.json');
  readonly inputs = [this.target, '--metadata', this.snapshot];
  readonly apply = ['--apply', '--yes', '--quarantine', join(this.home, 'quarantine')];

  /** @param segments for each sealed segment `t-r0-sN`, the copies of the three nodes. */
  static async create(segments: readonly (readonly CopyKind[])[]): Promise<OverrunCluster> {
    const cluster = new OverrunCluster();
    const spec = {
      name: 'test',
      nodes: REPLICAS.map((name) => ({ name, path: name.slice(-2), incarnation: 1 })),
      segments: segments.map((kinds, segment) => ({
        topic: 't',
        range: 0,
        segment,
        state: 'sealed',
        start_offset: segment * LENGTH,
        length: LENGTH,
        replica_set: REPLICAS,
        records: [{ count: LENGTH + 2, value: 'paid' }],
        copies: Object.fromEntries(
          REPLICAS.map((name, at) => [name, COPIES[kinds[at] ?? 'intact']]),
        ),
      })),
    };
    const path = cluster.save('spec.json', JSON.stringify({ cluster: spec }));
    expect((await runInProcess(['fixture', path, '--out', cluster.target])).stderr).toBe('');
    return cluster;
  }

  node(name: string): string[] {
    return ['--node', `${name}=${join(this.target, name.slice(-2))}`];
  }

  save(name: string, text: string): string {
    writeFileSync(join(this.home, name), text);
    return join(this.home, name);
  }
}

/** Runs a command with `--json`, and checks the output against its schema. */
export async function runBatch(args: readonly string[]) {
  const result = await runInProcess([...args, '--json']);
  expect(schemaViolations(result.stdout), result.stderr).toEqual([]);
  return { ...result, batch: JSON.parse(result.stdout) as Batch };
}
