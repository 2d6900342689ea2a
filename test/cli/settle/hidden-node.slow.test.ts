import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, readFileSync, statSync } from 'node:fs';
import { release } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test, type TestContext } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { bareEnvironment, bin, parseResult } from '../../helpers/cli/cli.js';
import { worldReadableBin } from '../../helpers/cli/other-user.js';
import { tempCopy } from '../../helpers/disk/temp.js';

/*
 * Covers nodes that are invisible in `/proc` because the CLI runs in a container, as another user,
 * or without `/proc` mounted.
 */

/** Builds a command prefix that runs `setup` in a private mount namespace. */
const withMount = (setup: string, ...how: string[]): string[] => [
  ...['unshare', '--mount', ...how, 'sh', '-c', `${setup} && exec "$@"`, 'sh'],
];
const AS_NOBODY = ['setpriv', '--reuid', 'nobody', '--regid', 'nogroup', '--clear-groups'];
const IN_CONTAINER = ['unshare', '--pid', '--fork', '--mount-proc'];

/** Command prefixes that hide the processes of this test from the CLI. */
const SANDBOXES: Record<string, readonly string[]> = {
  'a container': IN_CONTAINER,
  'another user, with hidepid': [
    ...withMount('mount -t proc -o hidepid=2 proc /proc'),
    ...AS_NOBODY,
  ],
  'no /proc': withMount('umount -l /proc'),
};
/** Mounts a `/proc` that lists processes but no system information. */
const PROCESSES_ALONE = withMount('mount -t proc -o subset=pid proc /proc');

function run(sandbox: readonly string[], args: readonly string[], environment = bareEnvironment) {
  const [program = '', ...before] = [...sandbox, process.execPath, worldReadableBin()];
  return spawnSync(program, [...before, ...args], {
    encoding: 'utf8',
    env: { ...environment, TEST_PROCESS: '' },
  });
}

/** Before Linux 5.8, `/proc` mount options are shared and would affect the entire machine. */
const hasOwnProc = Number.parseFloat(release()) >= 5.8 || Number.parseInt(release(), 10) > 5;

function requirePossible({ skip }: TestContext, sandbox: readonly string[]): void {
  skip(!hasOwnProc, 'the kernel shares /proc mount options');
  skip(run(sandbox, ['--version']).status !== 0, 'this user cannot hide processes');
  skip(nodeDisk.whoHolds([bin], 'writers').kind !== 'free', 'file leases are unavailable');
}

interface Settled {
  readonly results: readonly {
    readonly replica: string;
    readonly outcome: string;
    readonly error: { readonly code: string } | null;
  }[];
}

/** Copies the incident fixture for the user nobody and returns the arguments to settle it. */
function prepare(): { file: string; args: string[] } {
  const cluster = tempCopy('fixtures/incident');
  for (const path of [dirname(cluster), cluster]) chmodSync(path, 0o755);
  spawnSync('chown', ['-R', 'nobody', dirname(cluster)]);
  const nodes = ['n1', 'n2', 'n3'].flatMap((name) => [
    '--node',
    `malachi@${name}=${join(cluster, name)}`,
  ]);
  const metadata = ['--metadata', join(cluster, 'metadata.json')];
  const quarantine = ['--quarantine', `${cluster}-quarantine`];
  const args = ['settle', '--apply', '--all', '--json', ...nodes, ...metadata, ...quarantine];
  return { file: join(cluster, 'n3', 'orders-r0-s1', '00000000000000000040.log'), args };
}

function outcomes(stdout: string): string[] {
  const { results } = parseResult<Settled>(stdout);
  return results.map(({ replica, outcome, error }) =>
    [replica, outcome, error?.code ?? ''].join(' ').trim(),
  );
}

describe.each(Object.entries(SANDBOXES))('%s', (_, sandbox) => {
  test('refuses to modify a file that a hidden node has open', async (context) => {
    requirePossible(context, sandbox);
    const { file, args } = prepare();
    const { size } = statSync(file);
    const node = spawn('sh', ['-c', 'exec 3<>"$1"; echo; exec sleep 600', 'sh', file]);
    onTestFinished(() => void node.kill('SIGKILL'));
    await once(node.stdout, 'data');
    for (const more of [[], ['--yes', '--assume-stopped']]) {
      const { status, stdout } = run(sandbox, [...args, ...more]);
      expect(outcomes(stdout)).toContain('malachi@n3 refused EINUSE');
      expect(status).toBe(4);
      expect(statSync(file).size).toBe(size);
    }
  });

  test('settles without confirmation if no file is open', (context) => {
    requirePossible(context, sandbox);
    const { args } = prepare();
    expect(outcomes(run(sandbox, args).stdout)).toEqual([
      'malachi@n3 trimmed',
      'malachi@n1 fenced',
    ]);
  });

  test('requires --assume-stopped if open files cannot be checked', (context) => {
    requirePossible(context, sandbox);
    const { file, args } = prepare();
    const before = readFileSync(file);
    const wrapped = [...sandbox, 'env', 'PATH=/nowhere'];
    const refused = run(wrapped, [...args, '--yes']);
    expect(outcomes(refused.stdout)).toEqual([
      'malachi@n3 refused EUNCHECKED',
      'malachi@n1 refused EUNCHECKED',
    ]);
    expect(refused.status).toBe(4);
    expect(readFileSync(file).equals(before)).toBe(true);
    const { stdout } = run(wrapped, [...args, '--assume-stopped']);
    expect(outcomes(stdout)).toEqual(['malachi@n3 trimmed', 'malachi@n1 fenced']);
  });
});

test('settles when /proc is mounted with subset=pid', (context) => {
  requirePossible(context, PROCESSES_ALONE);
  const { args } = prepare();
  expect(outcomes(run(PROCESSES_ALONE, args).stdout)).toEqual([
    'malachi@n3 trimmed',
    'malachi@n1 fenced',
  ]);
});

test.for([
  ['TMPDIR=/nowhere', '/nowhere is unusable (ENOENT; set TMPDIR to a writable directory)'],
  ['PATH=/nowhere', 'mkfifo cannot be run'],
] as const)('reports why open files cannot be checked with %s', ([variable, cause], context) => {
  requirePossible(context, IN_CONTAINER);
  const { status, stdout } = run([...IN_CONTAINER, 'env', variable], prepare().args);
  expect(stdout).toContain(cause);
  expect(status).toBe(4);
});
