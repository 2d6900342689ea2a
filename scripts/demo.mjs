// Damages a temporary three-node cluster and repairs it with the real commands. Exits 0 only if the
// cluster ends healthy.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from './source.mjs';

/** Each command, and the exit code that it must return. 1 means that work remains. */
const STEPS = [
  ['inspect n2/orders-r0-s1', 1],
  ['plan-overrun', 1],
  ['settle --segment orders-r0-s0 --apply --yes', 0],
  ['diagnose --plan-out plan.json', 1],
  ['apply plan.json --apply --yes', 0],
];

const cwd = mkdtempSync(join(tmpdir(), 'malachi-demo-'));

function malachi(args, stdout) {
  const env = { ...process.env, MALACHI_CLUSTER: 'cluster.json' };
  const program = join(root, 'bin/malachi.js');
  const stdio = ['ignore', stdout, 'inherit'];
  return spawnSync(process.execPath, [program, ...args, '--quiet'], { cwd, env, stdio }).status;
}

function runDemo() {
  if (malachi(['fixture', join(root, 'fixtures/specs/demo.json'), '--out', '.'], 'ignore') !== 0)
    return false;
  const nodes = { 'malachi@n1': 'n1', 'malachi@n2': 'n2', 'malachi@n3': 'n3' };
  writeFileSync(join(cwd, 'cluster.json'), JSON.stringify({ nodes, metadata: ['metadata.json'] }));
  console.log('Three stopped nodes have an overrun, a corrupt record and a short copy.');
  console.log('$ export MALACHI_CLUSTER=cluster.json');
  return STEPS.every(([line, expected]) => {
    console.log(`\n$ malachi ${line}`);
    return malachi(line.split(' '), 'inherit') === expected;
  });
}

try {
  if (runDemo()) console.log('\nThe demo is over, and its temporary cluster is deleted.');
  else {
    console.error('The demo failed: the last command did not return the expected exit code.');
    process.exitCode = 1;
  }
} finally {
  rmSync(cwd, { recursive: true });
}
