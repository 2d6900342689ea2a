import { expect, test } from 'vitest';
import { parseResult } from '../../helpers/cli/cli.js';
import { realVolumes } from '../../helpers/raft/real-volumes.js';

const failed = [{ segment: 'orders-r0-s5', offsets: [{ first: 172, last: 176 }] }];

test.each([
  ['without placeholders', '', failed],
  ['with placeholders', ' --fill-lost orders-r0-s5', failed],
  ['without an attempt', ' --fill-lost orders-r0-s5 --no-reconstruct', []],
])('a plan %s lists exactly the failed reconstructions', (_, options, expected) => {
  const { stdout } = realVolumes('group-tail').run(`diagnose v --plan-out p.json --json${options}`);
  expect(parseResult(stdout)).toMatchObject({ plan: { not_reconstructed: expected } });
});
