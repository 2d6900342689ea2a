// Repairs the README's example cluster in a temporary directory, with the real commands. Exits 0 only
// if the cluster ends healthy.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from './source.mjs';

const CLUSTER = 'demo --metadata demo/metadata.json';

/** Each step's purpose, its command, and the exit code that it must return. 1 means that work remains. */
const STEPS = [
  ['Generate three stopped nodes. n3 is damaged.', 'malachi fixture --example --out demo', 0],
  ['Verify every checksum on n3.', 'malachi inspect demo/n3', 1],
  ['Find the copies that exceed their sealed length.', `malachi plan-overrun ${CLUSTER}`, 1],
  ['Back up the overruns and truncate them.', `malachi settle ${CLUSTER} --apply --yes`, 0],
  ['Now n2 loses a copy.', 'rm -r demo/n2/orders-r0-s1', 0],
  ['Check every copy and plan the repair.', `malachi diagnose ${CLUSTER} --plan-out plan.json`, 1],
  ['Rebuild the copy from the other replicas.', 'malachi apply plan.json demo --apply --yes', 0],
];

const temporary = realpathSync(mkdtempSync(join(tmpdir(), 'malachi-demo-')));
const cwd = join(temporary, 'work');
mkdirSync(cwd);
// The user's settings, such as MALACHI_CLUSTER, may refer to a real cluster.
const env = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !name.startsWith('MALACHI_')),
);
// No node uses this directory. As in `malachi check`, the commands can change nothing else, and so they need no
// --assume-stopped where running nodes cannot be detected.
env.MALACHI_CHECK_DIRECTORY = temporary;
env.TMPDIR = temporary;

function runStep([purpose, line, expected]) {
  console.log(`\n# ${purpose}\n$ ${line}`);
  const [program, ...args] = line.split(' ');
  const options = { cwd, env, stdio: ['ignore', 'inherit', 'inherit'] };
  const { status } =
    program === 'malachi'
      ? spawnSync(process.execPath, [join(root, 'bin/malachi.js'), ...args], options)
      : spawnSync(program, args, options);
  return status === expected;
}

try {
  if (STEPS.every(runStep)) {
    console.log('\nThe demo is over, and its temporary cluster is deleted.');
    console.log('To use malachi in this shell, run this at the top of the checkout:');
    console.log('  export PATH="$PWD/bin:$PATH"');
  } else {
    console.error('The demo failed: the last command did not return the expected exit code.');
    process.exitCode = 1;
  }
} finally {
  rmSync(temporary, { recursive: true });
}
