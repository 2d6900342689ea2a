import { expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import type { Diagnosis } from '../../helpers/cli/diagnosing.js';
import { besideWriter } from '../../helpers/operations/busy-cluster.js';
import { seedCount } from '../../helpers/seeds.js';

const RUNS = seedCount(1);

test.each([
  ['local directories and the Raft state', '--cluster local.json'],
  ['local directories and a metadata file', '--cluster local.json --metadata metadata.json'],
  ['agents and the Raft state', '--cluster agents.json'],
  ['agents and a metadata file', '--cluster agents.json --metadata metadata.json'],
])(
  'finds nothing wrong in a cluster that appends and rolls, with %s',
  async (_, inputs) => {
    const falseFindings: string[] = [];
    for (let run = 0; run < RUNS; run++) {
      const { status, stdout, stderr } = await besideWriter((cwd) =>
        malachi(`diagnose --running --json ${inputs}`.split(' '), { cwd }),
      );
      if (status !== 0) falseFindings.push(stdout + stderr);
      else expect(parseResult<Diagnosis>(stdout)).not.toHaveProperty('assumed_running');
    }
    expect(falseFindings.length, falseFindings[0]).toBe(0);
  },
  RUNS * 30_000,
);
